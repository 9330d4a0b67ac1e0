// Demoting the leader from within a step while another manager is still catching up.
import { afterEach, expect, test, vi } from 'vitest'
import { insistOnRole } from './changeRole.ts'
import { fakeSwarm, type FakeSwarm } from '../../../testing/engine/fakeSwarm.ts'
import { rawNode } from '../../../testing/engine/swarmObjects.ts'

let swarm: FakeSwarm | undefined
afterEach(async () => {
  vi.useRealTimers()
  await swarm?.close()
})

const demoting = (on: FakeSwarm) =>
  insistOnRole(on.tools, { id: 'id-node1', hostname: 'node1' }, 'worker', false, new AbortController().signal)

/** Demotes node1 on a fast clock that still leaves the fake engine enough time to respond. */
async function demoted(on: FakeSwarm): Promise<{ readonly said: string[]; readonly seconds: number }> {
  vi.useFakeTimers({ toFake: ['Date', 'setTimeout', 'clearTimeout'] })
  const began = Date.now()
  const said: string[] = []
  const taking = { done: false }
  const over = (async () => {
    try {
      for await (const { detail } of demoting(on)) said.push(detail)
    } finally {
      taking.done = true
    }
  })()
  while (!taking.done && Date.now() - began < 120_000) {
    await new Promise((resolve) => setImmediate(resolve))
    await vi.advanceTimersByTimeAsync(20)
  }
  if (taking.done) await over
  return { said: [...new Set(said)], seconds: (Date.now() - began) / 1000 }
}

test('waits at most 45 s for a manager that keeps changing, without reporting Docker as unresponsive', async () => {
  const on = await fakeSwarm({ nodes: [rawNode('node1', 'leader'), rawNode('node2', 'manager')] })
  swarm = on
  on.intercept = () => {
    const other = on.nodes.get('id-node2')
    if (other !== undefined) other.UpdatedAt = new Date().toISOString()
  }
  const { said, seconds } = await demoted(on)
  expect(said).toEqual(['Waiting for a new or restarted manager to catch up'])
  expect(seconds).toBeGreaterThan(45)
  expect(seconds).toBeLessThan(60)
  expect(on.changes()).toEqual(['POST /nodes/id-node1/update'])
})

test('fails immediately if the demotion would break the quorum', async () => {
  const on = await fakeSwarm({
    nodes: [rawNode('node1', 'leader'), rawNode('node2', 'manager'), rawNode('node3', 'manager')],
  })
  swarm = on
  const [, , down] = [...on.nodes.values()]
  if (down !== undefined) down.Status.State = 'down'
  await expect(demoting(on).next()).rejects.toMatchObject({ code: 'swarm.quorumAtRisk' })
  expect(on.changes()).toEqual([])
})
