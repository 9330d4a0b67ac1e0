// Checks that the REST responses for the demo swarm match the OpenAPI document.
import { afterAll, beforeAll, expect, it } from 'vitest'
import { z } from 'zod'
import { getPath, isRecord, recordOf, type Json } from '#shared/util/json.ts'
import { testApp, type TestApp } from '#testing/appFixture.ts'
import { sendRequest, startTestHost } from '#testing/server/webHostFixture.ts'
import type { WebHost } from '../webServer.ts'
import { routes } from './routes.ts'

const TIMEOUT_MS = 120_000

let app: TestApp
let host: WebHost
let document: unknown

beforeAll(async () => {
  app = await testApp()
  host = await startTestHost(app.handlers, { people: app.people })
  await app.handlers.connections.openDemo(undefined, app.context)
  // Create and run an automation rule, because the demo has none and the rule routes need data to return.
  const actions = [{ kind: 'service.scale', service: 'shop_web', replicas: 4 }]
  await sendRequest(host, 'POST', '/api/automation', { name: 'Scale', schedule: 'weekdays at 8', actions })
  await sendRequest(host, 'POST', await fillPath('/api/automation/:id/run'))
  const { text } = await sendRequest(host, 'GET', '/api/openapi.json')
  // Rewrite the references, because Zod resolves them only in `$defs`. Also forbid additional properties, so
  // that an undocumented field fails the test.
  document = JSON.parse(text.replaceAll('#/components/schemas/', '#/$defs/'), (_, value: unknown) =>
    isRecord(value) && value['type'] === 'object' && 'properties' in value
      ? { additionalProperties: false, ...value }
      : value,
  )
}, TIMEOUT_MS)
afterAll(async () => {
  await host.close()
  await app.close()
}, TIMEOUT_MS)

function findMismatches(value: unknown, description: unknown, type = 'application/json') {
  const schema = getPath(description, 'content', type, 'schema')
  expect(schema).toBeDefined()
  const root: Json = { ...recordOf(schema), $defs: getPath(document, 'components', 'schemas') }
  return z.fromJSONSchema(root).safeParse(value).error?.issues ?? []
}

/** Fills in each path parameter. For example, `/nodes/:node` uses the first item that `/nodes` returns. */
async function fillPath(path: string): Promise<string> {
  const [, list, rest] = /^(.*?)\/:\w+(.*)$/.exec(path) ?? []
  if (list === undefined) return path
  if (list.endsWith('/join-token')) return `${list}/worker${rest}`
  if (list === '/api/operations') {
    const { json } = await sendRequest(host, 'POST', '/api/swarm/services/shop_web/scale', { replicas: 3 })
    return `${list}/${String(getPath(json, 'data', 'id'))}`
  }
  const data = (await sendRequest(host, 'GET', list.replace(/\/builds$/, ''))).json?.['data']
  const [first] = z
    .array(z.unknown())
    .min(1)
    .parse(getPath(data, 'builds') ?? data)
  const { id, name } = recordOf(first)
  return fillPath(`${list}/${String(id ?? name)}${rest}`)
}

async function checkRoute(method: string, path: string, body?: object) {
  const { status, headers, json, text } = await sendRequest(host, method, await fillPath(path), body)
  if (status >= 400) throw new Error(text)
  const operation = getPath(document, 'paths', path.replaceAll(/:(\w+)/g, '{$1}'), method.toLowerCase())
  const type = headers.get('content-type')?.split(';')[0]
  return findMismatches(
    type === 'text/plain' ? text : json,
    getPath(operation, 'responses', String(status)),
    type,
  )
}

it('has the version of Swarmdeck', () => {
  expect(getPath(document, 'info', 'version')).toBe('1.2.3')
})

/** These need restic on a real node. */
const LAB_ROUTES = new Set(['/api/backups/files', '/api/backups/download'])

it.for(routes.flatMap(({ method, path }) => (method === 'GET' && !LAB_ROUTES.has(path) ? path : [])))(
  'describes GET %s',
  { timeout: TIMEOUT_MS },
  async (path) => {
    expect(await checkRoute('GET', path)).toEqual([])
  },
)

it.for<[string, object]>([
  ['/api/people', { name: 'ci', role: 'viewer' }],
  ['/api/actions', { kind: 'service.scale', service: 'shop_web', replicas: 5, dryRun: true }],
  ['/api/swarm/images/prune', { dryRun: true }],
  [
    '/api/swarm/deploy-stack',
    { name: 'test', compose: { services: { web: { image: 'nginx' } } }, resolveImage: 'never', dryRun: true },
  ],
  ['/api/swarm/secrets', { name: 'test', generate: true }],
  ['/api/swarm/join-token/:role/rotate', {}],
])('describes POST %s', { timeout: TIMEOUT_MS }, async ([path, body]) => {
  expect(await checkRoute('POST', path, body)).toEqual([])
})

it('describes errors and their codes', { timeout: TIMEOUT_MS }, async () => {
  const { json } = await sendRequest(host, 'GET', '/api/swarm/services/missing')
  const description = getPath(document, 'components', 'responses', 'Error')
  expect(findMismatches(json, description)).toEqual([])
  expect(findMismatches({ ...json, code: 'unknown' }, description)).toHaveLength(1)
})
