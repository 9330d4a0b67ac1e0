import { expect, test } from 'vitest'
import { stackSource } from '#shared/model/swarm/stack.ts'
import { loadStack } from '#core/compose/loadStack.ts'
import type { StoredRevision } from '../revisions/revisionTable.ts'
import { keepRotatedSecrets } from './keepRotatedSecrets.ts'
import { parseLiveObject, parseLiveService } from '../model/readLiveSwarm.ts'

const ofStack = { 'com.docker.stack.namespace': 'shop' }
const record = (Name: string, spec: object) => ({ ID: Name, Version: { Index: 1 }, Spec: { Name, ...spec } })
const deployed = (author: string, name: string, outcome = 'converged') =>
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion
  ({
    revision: { outcome },
    document: { source: { requestedSecrets: { author, names: [name] } } },
  }) as StoredRevision

/** Returns the declarations after the edit. The stack runs key_v3, and each secret's value is its name. */
async function keep({
  secrets = '{key: {external: true}}',
  value = 'key',
  isRotated = true,
  isDeleted = false,
  target = 'key',
  history = [] as StoredRevision[],
  changedKeys = undefined as string[] | undefined,
}) {
  const text = `services: {web: {image: nginx, secrets: [key]}}\nsecrets: ${secrets}`
  const source = stackSource.parse({
    compose: ['a.yml'],
    files: [
      { path: 'a.yml', text },
      { path: 'value', text: value },
    ],
  })
  const { file } = loadStack(source)
  if (file === null) throw new Error('The file is invalid.')
  const ContainerSpec = { Secrets: [{ SecretID: 'key_v3', File: { Name: target } }] }
  const live = {
    networks: [],
    configs: [],
    services: [parseLiveService(record('shop_web', { Labels: ofStack, TaskTemplate: { ContainerSpec } }))],
    secrets: [
      record('key_v3', { Labels: isRotated ? { 'swarmdeck.version-of': 'key' } : {} }),
      ...(isDeleted ? [] : [record('key', { Labels: ofStack })]),
    ].map(parseLiveObject),
  }
  const result = await keepRotatedSecrets(source, {
    stack: 'shop',
    author: 'ci',
    file,
    live,
    history,
    changedKeys,
    hasValue: async ({ name }, data) => btoa(name) === data,
    hadValue: () => false,
  })
  const refusal = result.findings.find(({ severity }) => severity === 'error')
  return refusal?.code ?? loadStack(result.source).file?.secrets
}

const secrets = '{key: {file: value, name: key}}'

test.each([
  ['there is no history', {}],
  ['the file has the old value', { secrets }],
  ['it was rotated with the Docker CLI', { isRotated: false, history: [deployed('ci', 'key')] }],
  ['only another author named it', { history: [deployed('ada', 'key_v3'), deployed('ci', 'key')] }],
  [
    'the files only caught up with another author',
    { history: [deployed('ada', 'key'), deployed('ci', 'key_v2')] },
  ],
])('keeps the newer version if %s', async (_, options) => {
  expect(await keep(options)).toMatchObject({ key: { external: true, name: 'key_v3' } })
})

test.each([
  ['they have a new value', { secrets, value: 'new' }],
  ['a commit changed the secret', { changedKeys: ['key'] }],
  ['they retry a revert', { history: [deployed('ci', 'key', 'failed'), deployed('ci', 'key_v3')] }],
  ['the other secret only has a similar name', { isRotated: false, target: 'other', changedKeys: [] }],
])('follows the files if %s', async (_, options) => {
  expect(await keep(options)).toEqual({ key: expect.not.objectContaining({ name: 'key_v3' }) })
})

test('refuses a file that cannot be compared, because its version was deleted', async () => {
  expect(await keep({ secrets, isDeleted: true })).toBe('plan.secretUnknown')
})

test('changes only one of the declarations that share an anchor', async () => {
  expect(await keep({ secrets: '{key: &shared {external: true}, other: *shared}' })).toMatchObject({
    key: { name: 'key_v3' },
    other: expect.not.objectContaining({ name: 'key_v3' }),
  })
})
