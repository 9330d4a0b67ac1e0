import { expect, it, onTestFinished } from 'vitest'
import type { ServiceSpec } from '#shared/services/dockerSpec.ts'
import { findServiceExposures, toExposedService } from '#shared/state/serviceExposure.ts'
import { checkProposal } from '#testing/actions/preflightFixture.ts'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { sampleNode, sampleState } from '#testing/state/samples.ts'

const mount = (Source: string, Target: string) => ({ Type: 'volume', Source, Target })
const backups = mount('dumps', '/backups')
const defaults = {
  base: 'postgres:17' as string | null,
  tag: '0123456789ab',
  Mounts: [mount('data', '/var/lib/postgresql/data'), backups],
  Replicas: 1,
  Order: 'stop-first',
}
type Changes = Partial<typeof defaults>

function specOf(changes: Changes): ServiceSpec {
  const { base, tag, Mounts, Replicas, Order } = { ...defaults, ...changes }
  return {
    Name: 'db',
    Labels: base === null ? {} : { 'swarmdeck.base-image': base },
    Mode: { Replicated: { Replicas } },
    UpdateConfig: { Order },
    TaskTemplate: { ContainerSpec: { Image: `registry.example/shop_build:${tag}`, Mounts } },
  }
}

it.each<[string, Changes, Changes, string[], boolean?]>([
  ['two replicas', {}, { Replicas: 2 }, ['plan.sharedDatabaseFolder']],
  ['start-first', {}, { Order: 'start-first' }, ['plan.sharedDatabaseFolder']],
  ['an unmount', {}, { Mounts: [backups] }, ['plan.dataUnmounted']],
  ['a misplaced volume', { Mounts: [mount('data', '/var/lib/postgresql')] }, {}, ['plan.databaseMount']],
  ['an automatic change of the major version', {}, { base: 'postgres:18' }, ['plan.databaseVersion'], true],
  ['an automatic build', {}, { base: 'postgres:17.6' }, [], true],
  ['the first automatic build after 0.3', { base: null }, {}, [], true],
])('checks %s of a built database', async (_, from, changes, refusals, isUnattended = false) => {
  const [before, after] = [
    specOf(from),
    specOf({ ...from, base: defaults.base, ...changes, tag: 'ba9876543210' }),
  ]
  const task = { ID: 't1', ServiceID: 's1', NodeID: 'n1', Spec: before.TaskTemplate }
  const Status = { State: 'running', ContainerStatus: { ContainerID: 'c1' } }
  const fake = await fakeEngine(({ path }) => ({ body: path === '/tasks' ? [{ ...task, Status }] : [] }))
  onTestFinished(() => fake.close())
  const { problems } = await checkProposal(
    { services: [{ id: 's1', name: 'db', before, after, restarts: true }] },
    { engine: fake.engine, state: sampleState({ nodes: [sampleNode({ id: 'n1' })] }), isUnattended },
  )
  expect(problems.flatMap(({ code, harm }) => (harm ? code : []))).toEqual(refusals)
})

it('finds the published port and the plain password of a built database', () => {
  const spec = {
    ...specOf({}),
    TaskTemplate: { ContainerSpec: { Image: 'shop_build', Env: ['POSTGRES_PASSWORD=secret'] } },
    EndpointSpec: { Ports: [{ TargetPort: 6000, PublishedPort: 6000 }] },
  }
  const subjects = findServiceExposures(toExposedService('db', spec)).flatMap((each) => each.subjects)
  expect(subjects).toEqual(['6000:6000 ingress', 'POSTGRES_PASSWORD'])
})
