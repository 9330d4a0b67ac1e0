import { describe, expect, it, onTestFinished } from 'vitest'
import { action, type ActionInput } from '#shared/actions/index.ts'
import { getPath } from '#shared/util/json.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { actionRegistry } from '#testing/actions/runAction.ts'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { sampleService, sampleState, sampleTask } from '#testing/state/samples.ts'
import { stub } from '#testing/stub.ts'
import { createActionGuard } from './actionGuard.ts'
import { UpdateCredentials } from './updateCredentials.ts'

const defaults = {
  image: 'app:2',
  warning: null as string | null,
  saved: 'current' as string | null,
  request: {},
  wasPinned: false,
  forces: 0,
}
const explicit = { image: 'app:1', request: { registryAuth: 'chosen' } }

it.for<[string, Partial<typeof defaults>, string?]>([
  ['the registry accepted them', {}, 'current'],
  ['the lookup failed or was anonymous', { warning: 'rejected' }],
  ['none are saved', { saved: null }],
  ['the image stays', { image: 'app:1' }],
  ['it is a rollback', { request: { query: { rollback: 'previous' } } }],
  ['the caller chose them', explicit, 'chosen'],
  ['they would move a task off its data', { ...explicit, wasPinned: true }],
  ['that task restarts anyway', { ...explicit, wasPinned: true, forces: 1 }, 'chosen'],
])('chooses the credentials of an update if %s', async ([, changes, expected], { signal }) => {
  const { image, warning, saved, request, wasPinned, forces } = { ...defaults, ...changes }
  const specOf = (Image: string, ForceUpdate = 0) => ({
    Name: 'web',
    Mode: {},
    TaskTemplate: { ForceUpdate, ContainerSpec: { Image } },
  })
  const state = sampleState({
    services: [sampleService({ data: { written: ['data'], localVolumes: ['data'], hostPaths: [] } })],
    tasks: [sampleTask({ storage: stub({ constraints: wasPinned ? ['node.id==a'] : [] }) })],
  })
  const credentials = new UpdateCredentials({ logins: async () => saved, clusterState: async () => state })
  credentials.recordLookups([stub({ after: specOf(image), lookup: stub({ warning }) })])
  const sent = await credentials.apply(
    stub({ replacedSpec: specOf('app:1'), body: specOf(image, forces), ...request }),
    signal,
  )
  expect(sent.registryAuth).toBe(expected)
})

describe.for<ActionInput>([
  { kind: 'service.image', service: 'web', image: 'app:2' },
  { kind: 'service.edit', service: 'web', changes: [{ field: 'image', to: 'app:2' }] },
])('$kind', (input) => {
  it.for([
    [undefined, 'saved', undefined],
    [true, 'saved', undefined],
    [false, undefined, false],
  ] as const)('with withRegistryAuth %s sends %s', async ([withRegistryAuth, sent, onUndo], { signal }) => {
    const Spec = { Name: 'web', Mode: { Global: {} }, TaskTemplate: { ContainerSpec: { Image: 'app:1' } } }
    const fake = await fakeEngine(({ path }) => {
      if (path.startsWith('/distribution/'))
        return { body: { Descriptor: { digest: `sha256:${'a'.repeat(64)}` }, Platforms: [] } }
      return { body: path.startsWith('/services/') ? { ID: 'id', Version: { Index: 1 }, Spec } : [] }
    })
    onTestFinished(() => fake.close())
    const tools = toolsWith({ logins: async () => 'saved', clusterState: async () => sampleState({}) })
    const guard = createActionGuard({
      actions: actionRegistry,
      store: stub({ location: () => null }),
      journal: () => stub({}),
    })

    const { undo } = await guard.run(action.parse({ ...input, withRegistryAuth }), {
      engine: fake.engine,
      tools,
      signal,
    })

    expect(fake.requests.find(({ method }) => method === 'POST')).toMatchObject({ registryAuth: sent })
    expect(undo?.kind).toBe(input.kind)
    expect(getPath(undo, 'withRegistryAuth')).toBe(onUndo)
  })
})
