import { expect, onTestFinished, test } from 'vitest'
import { action } from '#shared/actions/index.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'
import { runAction } from '#testing/actions/runAction.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { sampleService, sampleState } from '#testing/state/samples.ts'
import { rawSpec, type RawSpec } from '#core/state/read/rawService.ts'
import { normalizeService } from '#core/state/records/serviceRecord.ts'
import { prepareRollback } from './prepareRollback.ts'

const { signal } = new AbortController()
const digest = (build: string) => `sha256:${build.repeat(64)}`
const specOf = (build: string, volume?: string): RawSpec => ({
  Name: 'web',
  Mode: { Replicated: { Replicas: 1 } },
  TaskTemplate: {
    ContainerSpec: {
      Image: `web:1@${digest(build)}`,
      Mounts: volume === undefined ? [] : [{ Type: 'volume', Source: volume, Target: '/data' }],
    },
  },
})

async function prepare(original: RawSpec, fields: Partial<Service> = {}) {
  const service = {
    ID: 'web',
    Version: { Index: 1 },
    Spec: original,
    PreviousSpec: original,
    UpdateStatus: {},
  }
  const deploy = (Spec: RawSpec, State = 'completed') =>
    Object.assign(service, {
      Spec,
      PreviousSpec: service.Spec,
      UpdateStatus: { State },
      Version: { Index: service.Version.Index + 1 },
    })
  const fake = await fakeEngine(({ path, query, body }) => {
    if (path.endsWith('/update')) {
      if (query.has('rollback')) deploy(service.PreviousSpec, 'rollback_completed')
      else deploy(rawSpec.parse(body))
      return { body: {} }
    }
    if (path.startsWith('/services')) return { body: path === '/services' ? [service] : service }
    if (path.startsWith('/distribution')) return { body: { Descriptor: { digest: digest('b') } } }
    const task = { ID: 'task', ServiceID: 'web', NodeID: 'node', Slot: 1, DesiredState: 'running' }
    const Status = {
      State: 'running',
      ContainerStatus: { ContainerID: 'c' },
      Timestamp: '2020-01-01T00:00:00Z',
    }
    return { body: path === '/tasks' ? [{ ...task, Status, Spec: service.Spec.TaskTemplate }] : [] }
  })
  onTestFinished(() => fake.close())
  const { engine } = fake
  const cluster = { engine: async () => engine, state: () => sampleState({}) }
  const tools = toolsWith({
    clusterState: async () => sampleState({}),
    logins: async () => null,
    findVolumes: async () => new Map(),
  })
  const rollBack = await prepareRollback([sampleService({ id: 'web', ...fields })], cluster, tools, signal)
  return { service, deploy, engine, rollBack }
}

test('rolls back an automatic image update, and the rule does not deploy that digest again', async () => {
  const { service, deploy, engine, rollBack } = await prepare(specOf('a'))
  const rule = {
    kind: 'service.image',
    service: 'web',
    image: 'web:1',
    newest: 'build',
    lastImage: imageOf(service.Spec),
  }
  const except: string[] = []
  const tools = toolsWith({
    caller: { via: 'rest', user: 'rule', ruleId: 'rule' },
    logins: async () => null,
    imageRule: {
      isOneTime: false,
      hasSucceeded: true,
      remember: (_, { lastImage, rejected }) => {
        rule.lastImage = lastImage ?? rule.lastImage
        if (rejected !== undefined) except.push(rejected)
      },
    },
  })
  const runRule = () => runAction(action.parse({ ...rule, except }), { engine, tools, signal })
  await runRule()
  expect(imageOf(service.Spec)).toContain(digest('b'))
  expect(await rollBack(signal)).toEqual(['web'])
  // Update the service again, which erases Docker's record of the rollback. The rule must still skip the
  // rolled-back image.
  deploy(service.Spec)
  expect((await runRule()).follow.kind).toBe('nothing')
  expect(service.Spec).toEqual(specOf('a'))
})

test.each([
  ['was changed again', 'engine.conflict', [specOf('b', 'old'), specOf('c', 'old')]],
  ['would be separated from its data', 'data.atRisk', [specOf('b', 'new')]],
])('does not roll back a service that %s', async (_, code, specs) => {
  const { service, deploy, rollBack } = await prepare(specOf('a', 'old'))
  for (const spec of specs) deploy(spec)
  await expect(rollBack(signal)).rejects.toMatchObject({ code })
  expect(service.Spec).toBe(specs.at(-1))
})

const prepareStore = (Image: string, Mounts: object[]) => {
  const Spec = { ...specOf('a'), TaskTemplate: { ContainerSpec: { Image, Mounts } } }
  return prepare(specOf('a'), normalizeService({ ID: 'web', Version: { Index: 1 }, Spec }))
}

test.each(['postgres:17', 'elasticsearch:9.0.0', 'neo4j:5', 'rabbitmq:4'])(
  'does not roll back %s, which may have upgraded its files',
  async (image) => {
    const { service, deploy, rollBack } = await prepareStore(image, [
      { Type: 'volume', Source: 'data', Target: '/data' },
    ])
    deploy(specOf('b'))
    await expect(rollBack(signal)).rejects.toThrow('None of the changed services can be rolled back safely.')
    expect(service.Spec).toEqual(specOf('b'))
  },
)

test('rolls back a cache without files', async () => {
  const { deploy, rollBack } = await prepareStore('memcached:1', [])
  deploy(specOf('b'))
  expect(await rollBack(signal)).toEqual(['web'])
})

test('rolls back a service that was pinned for the duration of the deploy', async () => {
  const pin = (spec: RawSpec): RawSpec => ({
    ...spec,
    TaskTemplate: { ...spec.TaskTemplate, Placement: { Constraints: ['node.id==node'] } },
  })
  const { service, deploy, rollBack } = await prepare(specOf('a'))
  for (const build of ['a', 'b']) deploy(pin(specOf(build)))
  expect(await rollBack(signal)).toEqual(['web'])
  expect(imageOf(service.Spec)).toContain(digest('a'))
})
