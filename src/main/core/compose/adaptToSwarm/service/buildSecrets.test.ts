import { expect, test } from 'vitest'
import { sourceOf } from '#testing/compose/swarmAdaptationFixture.ts'
import { loadStack } from '../../loadStack.ts'
import { resolveBuilds } from '../../resolveBuilds.ts'
import { adaptStack } from '../adaptStack.ts'

function translate(files: Record<string, string>, env: Record<string, string> = {}) {
  const { source } = adaptStack({ ...sourceOf(files), env }, { stack: 'shop' })
  return { ...loadStack(source), source, secrets: resolveBuilds(source).get('web')?.secrets }
}

test('a build gets its secrets, and only those that a service mounts become secrets of the swarm', () => {
  const text = `services:
  web: { build: { secrets: [npmrc, { source: token, target: other }, shared, unset] }, secrets: [{ source: shared }] }
  tools: { build: { secrets: [unused] }, profiles: [tools] }
secrets:
  npmrc: { file: ~/.npmrc }
  token: { environment: NPM }
  unset: { environment: UNSET }
  shared: { file: shared.txt }
  unused: { file: missing.txt }
`
  const { file, problems, secrets, source } = translate(
    { 'compose.yml': text, 'shared.txt': 'x' },
    { NPM: 's3cret' },
  )
  expect(problems).toEqual([])
  expect(secrets).toEqual([
    { id: 'npmrc', file: '~/.npmrc' },
    { id: 'other', value: 's3cret' },
    { id: 'shared', file: 'shared.txt' },
    { id: 'unset' },
  ])
  expect(Object.keys(file?.secrets ?? {})).toEqual(['shared'])
  expect(file?.read.variables).toContain('NPM')
  expect(JSON.stringify(source.files)).not.toContain('s3cret')
})

test('the file of an included secret is relative to its Compose file', () => {
  const { secrets, problems } = translate({
    'compose.yml': 'include: [web/compose.yml]\nservices: { db: { image: db } }',
    'web/compose.yml': 'services: { web: { build: { secrets: [a] } } }\nsecrets: { a: { file: a.txt } }',
  })
  expect({ secrets, problems }).toEqual({ secrets: [{ id: 'a', file: './web/a.txt' }], problems: [] })
})

test('the refusal of SSH names what works instead', () => {
  const { problems } = translate({ 'compose.yml': 'services: { web: { build: { ssh: [default] } } }' })
  expect(problems).toMatchObject([{ severity: 'error', hint: expect.stringContaining('use “image”') }])
})
