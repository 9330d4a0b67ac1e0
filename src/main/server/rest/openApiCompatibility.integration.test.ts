// Compares the REST API with every release. If this test fails, restore the API. Only a release adds a
// baseline, with `npm run api:baseline`.
import { readdirSync, readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import { expect, it } from 'vitest'
import { getPath, type Json, recordOf, withPath } from '#shared/util/json.ts'
import { findApiBreaks } from '#testing/server/findApiBreaks.ts'
import { buildOpenApi } from './openApi.ts'
import { routes } from './routes.ts'

const baselines = new URL('../../../testing/data/releasedOpenApi/', import.meta.url)
const current = buildOpenApi(routes, '1.2.3')

it.each(readdirSync(baselines))('keeps the API of %s working', (name) => {
  const released = recordOf(JSON.parse(gunzipSync(readFileSync(new URL(name, baselines))).toString()))
  expect(findApiBreaks(released, current)).toEqual([])
})

it('avoids the forms for which openapi-python-client omits an operation', () => {
  const text = JSON.stringify(current)
  expect(text.match(/"default":\{(?!"\$ref").{0,40}/g)).toBeNull()
  expect(text).toContain('"default":false')
  for (const [, name = ''] of text.matchAll(/"allOf":\[\{"\$ref":"#\/components\/schemas\/(.+?)"/g))
    expect(getPath(current, 'components', 'schemas', name, 'type')).toBe('object')
})

/** A route to compare, and the part of the document to change. */
const route = (path: string, method: string) => ({ path, part: ['paths', path, method] })
const component = (name: string, path: string) => ({ path, part: ['components', 'schemas', name] })
const listPeople = route('/api/people', 'get')
const addPerson = route('/api/people', 'post')
const addConnection = route('/api/connections', 'post')
const scale = component('Action.service.scale', '/api/actions')

/** Replaces the first match in the JSON of one part of the current document. */
function findBreaksAfter({ path, part }: typeof scale, pattern: string | RegExp, replacement: string) {
  const text = JSON.stringify(getPath(current, ...part))
  expect(text).toMatch(pattern)
  const oneRoute: Json = { ...current, paths: { [path]: current.paths[path] } }
  return findApiBreaks(oneRoute, withPath(oneRoute, part, JSON.parse(text.replace(pattern, replacement))))
}

it.each([
  ['GET /api/people was removed', { ...listPeople, part: ['paths', '/api/people'] }, '"get"', '"put"'],
  ['GET /api/people query limit was removed', listPeople, '"limit"', '"max"'],
  ['GET /api/people query limit is now required', listPeople, '"required":false', '"required":true'],
  [
    'GET /api/people query all is now required',
    listPeople,
    '"parameters":[',
    '$&{"name":"all","in":"query","required":true},',
  ],
  [
    'GET /api/people response 200.data[].rules[].connectionId was removed',
    listPeople,
    '"connectionId"',
    '"x"',
  ],
  [
    'GET /api/people response 200.count no longer allows every integer',
    listPeople,
    /("count".*?)integer/,
    '$1string',
  ],
  ['POST /api/people response 201 (application/json) was removed', addPerson, '"201"', '"200"'],
  ['POST /api/people body was removed', addPerson, '"requestBody"', '"x"'],
  ['POST /api/people body.expiresAt was removed', addPerson, '"expiresAt"', '"x"'],
  ['POST /api/people body.stacks is now required', addPerson, '"required":["name"', '$&,"stacks"'],
  ['POST /api/people body.role no longer allows "viewer"', addPerson, '"viewer",', ''],
  ['POST /api/people body.name no longer allows every string', addPerson, '"name":{', '$&"enum":["a"],'],
  ['POST /api/people body.clusters no longer allows every null', addPerson, ',{"type":"null"}', ''],
  [
    'POST /api/swarm/images/prune body is now required',
    route('/api/swarm/images/prune', 'post'),
    '"requestBody":{"required":false',
    '"requestBody":{"required":true',
  ],
  [
    'POST /api/connections body.endpoint[kind=ssh].auth[kind=key].passphrase was removed',
    addConnection,
    '"passphrase"',
    '"x"',
  ],
  ['POST /api/actions body[kind=service.scale] was removed', scale, 'service.scale', 'service.resize'],
  ['POST /api/actions body[kind=service.scale].why is now required', scale, '"required":[', '$&"why",'],
  [
    'Task.exitCode was removed',
    component('Task', '/api/swarm/services/{service}/tasks'),
    '"exitCode"',
    '"x"',
  ],
  ['ErrorCode no longer allows "internal"', component('ErrorCode', '/api/people'), '"internal",', ''],
])('detects that %s', (message, target, pattern, replacement) => {
  expect(findBreaksAfter(target, pattern, replacement)).toContain(message)
})

it.each([
  ['a new optional input', addPerson, '"properties":{', '$&"team":{"type":"string"},'],
  ['a new value of an input', addPerson, '"viewer",', '$&"auditor",'],
  ['a required input that becomes optional', addPerson, '"required":["name",', '"required":['],
  ['a wider input type', listPeople, '"integer"', '"number"'],
  ['a new response field', listPeople, '"required":["success"', '$&,"total"'],
  ['a value that is no longer returned', listPeople, '"viewer",', ''],
])('accepts %s', (_, target, pattern, replacement) => {
  expect(findBreaksAfter(target, pattern, replacement)).toEqual([])
})
