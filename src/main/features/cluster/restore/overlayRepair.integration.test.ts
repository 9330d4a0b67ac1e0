import { afterEach, beforeAll, beforeEach, expect, it } from 'vitest'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import type { RaftNodeInfo } from '#core/dockerRestart/inspectNode.ts'
import { fakeRestartOutput } from '#testing/cluster/dockerRestartFixture.ts'
import { sampleState } from '#testing/state/samples.ts'
import type { Outcome } from '#core/actions/steps.ts'
import { createOverlayRepair } from './overlayRepair.ts'
import { fakeSwarm, type FakeSwarm } from '#testing/engine/fakeSwarm.ts'
import { startFastClock } from '#testing/fastClock.ts'

beforeAll(startFastClock)

const { signal } = new AbortController()
const machine: RaftNodeInfo = {
  service: { kind: 'sysv' },
  rootDir: '/var/lib/docker',
  stateBytes: 100,
  freeBytes: 1e9,
  missingTools: [],
  member: true,
  locked: true,
  expired: false,
  addresses: [],
  saved: null,
}
let fake: FakeSwarm
let starts: number
beforeEach(async () => {
  fake = await fakeSwarm({ overlays: false })
  starts = 0
})
afterEach(() => fake.close())

function setState(state: string): void {
  for (const node of fake.nodes.values()) node.Status.State = state
}

async function runStep(mayStop: boolean, stateAfterRestart = 'ready'): Promise<Outcome> {
  const onStart = (): void => {
    starts += 1
    fake.overlays ||= starts === 2
    setState(stateAfterRestart)
  }
  const run = (script: string) => ({ stdout: fakeRestartOutput(script, onStart) })
  const host = fakeHost({ engine: fake.engine, run })
  const { step } = createOverlayRepair({
    name: 'node1',
    host: async () => host,
    journal: undefined,
    stopped: () => machine,
    mayStop: async () => mayStop,
  })
  const stepTools = { engine: async () => fake.engine, state: () => sampleState({}) }
  const progress = step.run(stepTools, signal)
  for (;;) {
    const next = await progress.next()
    if (next.done === true) return next.value
  }
}

it('restarts Docker until overlay networking works', async () => {
  expect(await runStep(true)).toEqual({ state: 'done', detail: 'Working' })
  expect(starts).toBe(2)
})

it('explains the fix instead of restarting if the swarm needs the manager', async () => {
  expect(await runStep(false)).toMatchObject({
    state: 'failed',
    detail: 'node1 is unlocked, but cannot create overlay networks',
    error: { hint: expect.stringContaining('Restart Docker') },
  })
  expect(starts).toBe(0)
})

it('restarts Docker on a manager that stays down, even if a read fails', async () => {
  let reads = 0
  fake.intercept = ({ path }) =>
    path.startsWith('/nodes/') && (reads += 1) === 2
      ? { status: 500, body: { message: 'failed' } }
      : undefined
  fake.overlays = true
  setState('down')
  expect(await runStep(true)).toMatchObject({ state: 'done' })
  expect(starts).toBe(1)
})

it('fails without a restart if the node’s state stays unknown', async () => {
  fake.intercept = ({ path }) =>
    path.startsWith('/nodes/') ? { status: 500, body: { message: 'failed' } } : undefined
  fake.overlays = true
  await expect(runStep(true)).rejects.toMatchObject({ hint: expect.stringContaining('docker node ls') })
  expect(starts).toBe(0)
})

it('gives up on a manager that is still down after two restarts', async () => {
  fake.overlays = true
  setState('down')
  expect(await runStep(true, 'down')).toMatchObject({ state: 'failed' })
  expect(starts).toBe(2)
})

it.each([0, 40_000])(
  'waits for a manager that is slow to register after an election of %i ms',
  async (ms) => {
    const electedAt = Date.now() + ms
    fake.intercept = ({ path }) =>
      path.startsWith('/nodes/') && Date.now() < electedAt
        ? { status: 500, body: { message: 'failed' } }
        : undefined
    fake.overlays = true
    setState('down')
    setTimeout(() => setState('ready'), ms + 8000)
    expect(await runStep(true)).toMatchObject({ state: 'done' })
    expect(starts).toBe(0)
  },
)
