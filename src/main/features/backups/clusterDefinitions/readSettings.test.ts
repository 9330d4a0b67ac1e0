import { expect, test, vi } from 'vitest'
import type { Action } from '#shared/actions/index.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { definitionWith, savedService } from '#testing/backups/definitionFixture.ts'
import { sampleState } from '#testing/state/samples.ts'
import { revisionFixture } from '#testing/stacks/revisionFixture.ts'
import { stub } from '#testing/stub.ts'
import { openMemoryDatabase } from '#core/store/database.ts'
import { Secrets } from '#core/store/secrets.ts'
import { readSettings } from './readSettings.ts'

const { signal } = new AbortController()
const safe = { persistent: false, reason: null, seal: async () => Buffer.alloc(0), open: async () => '' }
const secrets = new Secrets(openMemoryDatabase(), safe, () => {})

test.each([true, false])(
  'includes registry credentials only together with secret values: %s',
  async (secretValues) => {
    const deps = {
      ...toolsWith({
        savedCredentials: () => ({ serveraddress: 'docker.io', username: 'ann', password: 'hunter2' }),
      }),
      secrets,
      allRules: () => [],
    }
    const swarm = definitionWith({ services: [savedService('web', [], [])] })
    const settings = await readSettings(
      { swarmId: 'a', stack: null, swarm, state: sampleState({}), secretValues },
      deps,
      signal,
    )
    expect(JSON.stringify(settings).includes('hunter2')).toBe(secretValues)
    expect(settings.gaps).toMatchObject(secretValues ? [] : [{ kind: 'credentials' }])
  },
)

const newer = revisionFixture(2, {})
test.each([
  ['a newer revision', newer, [1, 2], []],
  [
    'a damaged record',
    { ...newer, revision: { ...newer.revision, filesUnavailable: true } },
    [1],
    ['newest files'],
  ],
  ['withheld values', revisionFixture(2, { withheld: { 'a.env': ['KEY'] } }), [1, 2], ['variables']],
  ['an error', null, [1], ['newest files']],
])('saves the available revisions if the swarm returns %s', async (_, shared, numbers, messages) => {
  const local = [revisionFixture(1, {})]
  const sync = async () => local.unshift(await (shared ?? Promise.reject(new Error('Timed out.'))))
  const tools = toolsWith({ savedCredentials: () => null })
  const stores = {
    ...tools.stacks,
    history: { sync },
    revisions: { listAll: () => local },
    variables: { get: () => ({}) },
  }
  const swarm = definitionWith({ services: [{ ...savedService('web', [], []), stack: 'shop' }] })
  const { stacks, gaps } = await readSettings(
    { swarmId: 'a', stack: null, swarm, state: sampleState({}), secretValues: false },
    { ...tools, stacks: stub(stores), secrets, allRules: () => [] },
    signal,
  )
  expect(stacks[0]?.revisions.map(({ revision }) => revision.number)).toEqual(numbers)
  expect(gaps).toMatchObject(messages.map((text) => ({ message: expect.stringContaining(text) })))
})

async function readRules(rule: { actions: Action[]; fromLabels?: boolean; tokenId?: string }) {
  const services = [savedService('web', [], [{ Type: 'volume', Source: 'data', Target: '/data' }])]
  const deps = {
    ...toolsWith({ savedCredentials: () => null }),
    secrets,
    allRules: vi.fn().mockReturnValue([rule]),
  }
  const request = { swarmId: 'a', stack: 'shop', state: sampleState({}), secretValues: false }
  return (await readSettings({ ...request, swarm: definitionWith({ services }) }, deps, signal)).rules
}
const scale = (service: string): Action => ({ kind: 'service.scale', service, replicas: 1 })
const backup = { kind: 'backup.create', destination: 'nas', meanwhile: 'run' } as const
const backUpVolumes = (...volumes: string[]): Action => ({
  ...backup,
  sources: volumes.map((volume) => ({ kind: 'volume', volume, node: 'a' })),
})

test.each<[string, Action[], number]>([
  ['scales its service', [scale('web')], 1],
  ['also scales another service', [scale('web'), scale('other')], 0],
  ['backs up its volume', [backUpVolumes('data')], 1],
  ['also backs up another volume', [backUpVolumes('data', 'other')], 0],
  ['backs up the stack', [{ ...backup, sources: [], stack: 'shop' }], 1],
  ['backs up the cluster', [{ ...backup, sources: [] }], 0],
  ['drains a node', [{ kind: 'node.drain', node: 'a', scaleUpFirst: false }], 0],
])(
  'the definition of a stack has a rule only if it affects nothing else: it %s',
  async (_, actions, count) => {
    expect(await readRules({ actions })).toHaveLength(count)
  },
)

test('omits the API token of a rule, and the rules that labels define', async () => {
  expect(await readRules({ actions: [], tokenId: 'token' })).toMatchObject([{ tokenId: null }])
  expect(await readRules({ actions: [], fromLabels: true })).toEqual([])
})
