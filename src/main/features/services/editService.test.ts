import { afterEach, describe, expect, it } from 'vitest'
import { z } from 'zod'
import { action, commandLine, maskForAudit } from '#shared/actions/index.ts'
import { runAction } from '#testing/actions/runAction.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { corpusFiles, golden } from '#testing/compose/corpus/goldens.ts'
import { fakeEngine, type FakeEngine } from '#testing/engine/fakeEngine.ts'
import { listOf, recordOf, stableStringify, type Json } from '#shared/util/json.ts'
import { serviceChange, type SettingField } from '#shared/services/serviceChange.ts'
import { readSetting, withSetting } from '#shared/services/serviceSettings.ts'
import { canonicalizeSpec } from '#core/compose/canonicalizeSpec.ts'
import { MASKED_VALUE } from './serviceFields.ts'

let fake: FakeEngine | undefined
afterEach(() => fake?.close())
const { signal } = new AbortController()

async function startEngineWith(spec: Json): Promise<{ spec: Json }> {
  const stored = { spec }
  let version = 1
  fake = await fakeEngine(({ path, body }) => {
    if (path.startsWith('/distribution/')) return { status: 403, body: { message: 'denied' } }
    if (path === '/networks') return { body: [{ Id: 'n1', Name: 'back', Scope: 'swarm', Driver: 'overlay' }] }
    if (!path.startsWith('/services/')) return undefined
    if (path.endsWith('/update')) {
      version += 1
      stored.spec = recordOf(body)
      return { body: {} }
    }
    return { body: { ID: 's1', Version: { Index: version }, Spec: stored.spec, PreviousSpec: null } }
  })
  return stored
}
const run = (input: unknown) =>
  runAction(action.parse(input), {
    engine: fake!.engine,
    tools: toolsWith({ logins: async () => null }),
    signal,
  })
const edit = (...changes: readonly unknown[]) => run({ kind: 'service.edit', service: 'web', changes })

const web = {
  Name: 'web',
  TaskTemplate: {
    ContainerSpec: {
      Image: 'web:1',
      Env: ['PASSWORD=old'],
      Mounts: [
        {
          Type: 'volume',
          Source: 'share',
          Target: '/share',
          VolumeOptions: { DriverConfig: { Options: { o: 'x' } } },
        },
      ],
    },
  },
  Mode: { Replicated: { Replicas: 2 } },
}

it('removes the swap limit only together with the memory limit', async () => {
  const Resources = { Limits: { MemoryBytes: 2 ** 30 }, SwapBytes: 0, MemorySwappiness: 10 }
  const stored = await startEngineWith({ ...web, TaskTemplate: { ...web.TaskTemplate, Resources } })
  await edit({ field: 'limits.memoryBytes', to: 2 ** 29 })
  expect(stored.spec).toHaveProperty('TaskTemplate.Resources.SwapBytes', 0)
  const { warnings } = await edit({ field: 'limits.memoryBytes', to: null })
  expect(stored.spec).not.toHaveProperty('TaskTemplate.Resources.SwapBytes')
  expect(stored.spec).toHaveProperty('TaskTemplate.Resources.MemorySwappiness', 10)
  expect(warnings).toEqual([expect.stringContaining('swap limit')])
})

it('sends only the edited settings and can be undone', async () => {
  const stored = await startEngineWith(web)
  const { undo, action: recorded } = await edit(
    { field: 'image', to: 'web:2' },
    { field: 'env', name: 'PASSWORD', to: 'new' },
    { field: 'networks', from: null, to: ['back'] },
    { field: 'mounts', to: [{ type: 'volume', source: 'share', target: '/files', was: '/share' }] },
  )
  expect(stored.spec).toEqual({
    ...web,
    TaskTemplate: {
      ContainerSpec: {
        Image: 'web:2',
        Env: ['PASSWORD=new'],
        Mounts: [{ ...web.TaskTemplate.ContainerSpec.Mounts[0], Target: '/files' }],
      },
      Networks: [{ Target: 'n1' }],
    },
  })
  expect(commandLine(recorded)).toEqual([
    'docker service update --image web:2 --env-add PASSWORD=new --network-add back ' +
      '--mount-rm /share --mount-add type=volume,source=share,target=/files web',
    '# If the mount at /files has other options, add them to --mount-add.',
  ])
  expect(JSON.stringify(maskForAudit(recorded))).not.toMatch(/old|new/)
  await run(undo)
  expect(stored.spec).toEqual(web)
})

it('uses a rollback to undo an edit that discarded mount options', async () => {
  await startEngineWith(web)
  expect((await edit({ field: 'mounts', to: [] })).undo).toEqual({ kind: 'service.rollback', service: 'web' })
})

describe('nothing is sent', () => {
  it.each([
    [{ field: 'replicas', from: 3, to: 4 }, 'engine.conflict', /was 3 and is now 2/],
    [
      { field: 'env', name: 'PASSWORD', from: 'seen', to: 'x' },
      'engine.conflict',
      /^The env.PASSWORD setting of web changed in the meantime\.$/,
    ],
    [{ field: 'networks', to: ['nowhere'] }, 'input.invalid', /no network nowhere/],
  ])('for %o', async (change, code, message) => {
    const stored = await startEngineWith(web)
    await expect(edit(change)).rejects.toMatchObject({ code, message: expect.stringMatching(message) })
    expect(stored.spec).toBe(web)
  })
})

it('masks environment values in the details of a conflict', async () => {
  await startEngineWith(web)
  await expect(edit({ field: 'env', name: 'PASSWORD', from: 'seen', to: 'x' })).rejects.toHaveProperty(
    'details',
    { was: MASKED_VALUE, now: MASKED_VALUE },
  )
  await expect(edit({ field: 'replicas', from: 3, to: 4 })).rejects.toHaveProperty('details', {
    was: 3,
    now: 2,
  })
})

const requests = z.record(
  z.string(),
  z.object({ requests: z.array(z.object({ path: z.string(), body: z.unknown().optional() })) }),
)
it('reverting each kind of change restores the services of the example stacks', () => {
  const specs = corpusFiles('stacks').flatMap((name) =>
    Object.values(requests.parse(golden('stacks', name)))
      .flatMap((recording) => recording.requests)
      .filter(({ path }) => path === '/services/create')
      .map(({ body }) => recordOf(body)),
  )
  expect(specs.length).toBeGreaterThan(100)
  const file = { name: 'x', target: 'x' }
  const changes: Array<{ field: SettingField; name?: string; to?: unknown; more?: unknown }> = [
    { field: 'image', to: 'x' },
    { field: 'env', name: 'x', to: 'x' },
    { field: 'labels', name: 'x', to: 'x' },
    { field: 'args', to: ['x'] },
    { field: 'limits.memoryBytes', to: 1 },
    { field: 'restart.maxAttempts', to: 1 },
    { field: 'healthcheck.test', to: ['NONE'] },
    { field: 'logging', to: { driver: 'x' } },
    { field: 'constraints', more: 'x' },
    { field: 'ports', more: { published: 1, target: 1 } },
    { field: 'mounts', more: { type: 'volume', target: 'x' } },
    { field: 'networks', more: 'x' },
    { field: 'secrets', more: file },
    { field: 'configs', more: file },
  ]
  const names = { networks: [], secrets: [], configs: [] }
  for (const spec of specs) {
    const text = stableStringify(canonicalizeSpec(spec, new Map()))
    for (const { more, ...wanted } of changes) {
      const original = readSetting(spec, wanted, names)
      const to = more === undefined ? wanted.to : [...listOf(original), more]
      const changed = withSetting(spec, serviceChange.parse({ ...wanted, to }), names)
      expect(stableStringify(canonicalizeSpec(changed, new Map()))).not.toBe(text)
      const reverted = withSetting(changed, serviceChange.parse({ ...wanted, to: original }), names)
      expect(stableStringify(canonicalizeSpec(reverted, new Map()))).toBe(text)
    }
  }
})
