// Tests an operation step that demotes the leader while another manager is still catching up with the Raft
// log.
import { afterEach, expect, test, vi } from 'vitest'
import { changeRoleWithRetry } from './changeRole.ts'
import { fakeSwarm, type FakeSwarm } from '#testing/engine/fakeSwarm.ts'
import { rawNode } from '#testing/engine/swarmObjects.ts'

let swarm: FakeSwarm | undefined
afterEach(async () => {
  vi.useRealTimers()
  await swarm?.close()
})

const startDemotion = (fake: FakeSwarm) =>
  changeRoleWithRetry(
    fake.tools,
    { id: 'id-node1', hostname: 'node1' },
    'worker',
    false,
    new AbortController().signal,
  )

/** Demotes node1. The clock is sped up, but not so much that requests to the fake engine time out. */
async function demoteLeader(
  fake: FakeSwarm,
): Promise<{ readonly messages: string[]; readonly seconds: number }> {
  vi.useFakeTimers({ toFake: ['Date', 'setTimeout', 'clearTimeout'] })
  const startedAt = Date.now()
  const messages: string[] = []
  const progress = { done: false }
  const finished = (async () => {
    try {
      for await (const { detail } of startDemotion(fake)) messages.push(detail)
    } finally {
      progress.done = true
    }
  })()
  while (!progress.done && Date.now() - startedAt < 120_000) {
    await new Promise((resolve) => setImmediate(resolve))
    await vi.advanceTimersByTimeAsync(20)
  }
  if (progress.done) await finished
  return { messages: [...new Set(messages)], seconds: (Date.now() - startedAt) / 1000 }
}

test('waits at most 45 s for a manager that keeps changing, without reporting Docker as unresponsive', async () => {
  const fake = await fakeSwarm({ nodes: [rawNode('node1', 'leader'), rawNode('node2', 'manager')] })
  swarm = fake
  fake.intercept = () => {
    const other = fake.nodes.get('id-node2')
    if (other !== undefined) other.UpdatedAt = new Date().toISOString()
  }
  const { messages, seconds } = await demoteLeader(fake)
  expect(messages).toEqual(['Waiting for a new or restarted manager to catch up'])
  expect(seconds).toBeGreaterThan(45)
  expect(seconds).toBeLessThan(60)
  expect(fake.changes()).toEqual(['POST /nodes/id-node1/update'])
})

test('fails immediately if the demotion would break the quorum', async () => {
  const fake = await fakeSwarm({
    nodes: [rawNode('node1', 'leader'), rawNode('node2', 'manager'), rawNode('node3', 'manager')],
  })
  swarm = fake
  const [, , down] = [...fake.nodes.values()]
  if (down !== undefined) down.Status.State = 'down'
  await expect(startDemotion(fake).next()).rejects.toMatchObject({ code: 'swarm.quorumAtRisk' })
  expect(fake.changes()).toEqual([])
})
