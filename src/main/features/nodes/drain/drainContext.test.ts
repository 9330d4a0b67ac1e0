import { expect, onTestFinished, test } from 'vitest'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { runToCompletion } from '#testing/runToCompletion.ts'
import { sampleState } from '#testing/state/samples.ts'
import { readDrainContext } from './drainContext.ts'
import { toPlacementRows } from './drainEffects.ts'
import { planDrain } from './drainPlan.ts'

const common = { Version: { Index: 1 }, CreatedAt: '2026-01-01T00:00:00Z', UpdatedAt: '2026-01-01T00:00:00Z' }
const nodes = ['a', 'b'].map((ID) => ({
  ...common,
  ID,
  Spec: { Role: 'worker', Availability: 'active' },
  Description: { Hostname: ID },
  Status: { State: 'ready' },
}))
const TaskTemplate = { ContainerSpec: { Mounts: [{ Type: 'bind', Source: '/srv', Target: '/data' }] } }
const responses: Record<string, unknown> = {
  a: nodes[0],
  nodes,
  services: [
    { ...common, ID: 'web', Spec: { Name: 'web', Mode: { Replicated: { Replicas: 1 } }, TaskTemplate } },
  ],
  tasks: [
    {
      ...common,
      ID: 't',
      ServiceID: 'web',
      NodeID: 'a',
      Slot: 1,
      Spec: TaskTemplate,
      DesiredState: 'running',
      Status: { State: 'running' },
    },
  ],
}

test.each([
  ['ext4', '/srv will stay on this node.'],
  ['fuse.glusterfs', ''],
  ['fuse.juicefs', ''],
])('the note for a folder on %s is %j', async (fileSystem, note) => {
  const fake = await fakeEngine(({ path }) => ({ body: responses[path.split('/').at(-1) ?? ''] }))
  onTestFinished(() => fake.close())
  const paths = new Map([['/srv', { kind: 'folder', realPath: '/srv', fileSystem } as const]])
  const state = { ...sampleState({}), dataFacts: { moves: [], hostPaths: new Map([['a', paths]]) } }
  const context = await readDrainContext(fake.engine, state, { node: 'a' }, new AbortController().signal)
  expect(toPlacementRows(runToCompletion(planDrain(context)))).toMatchObject([{ note }])
})
