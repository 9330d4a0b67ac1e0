// Forcing a new cluster when Docker's response is lost or slow.
import { connect } from 'node:net'
import { afterEach, beforeAll, expect, it, vi } from 'vitest'
import { createDockerClient } from '#core/docker/transport/dockerClient.ts'
import { TransportAgent } from '#core/docker/transport/transportAgent.ts'
import { startNewCluster } from './forceNewClusterHelpers.ts'
import { fakeSwarm, type FakeSwarm } from '#testing/engine/fakeSwarm.ts'
import { startFastClock } from '#testing/fastClock.ts'

beforeAll(startFastClock)

let fake: FakeSwarm
afterEach(async () => {
  vi.restoreAllMocks()
  await fake.close()
})

it('waits for an init in progress after a lost connection, without sending it again', async () => {
  fake = await fakeSwarm()
  const { socketPath } = fake
  const agent = new TransportAgent(() => connect(socketPath))
  const engine = { ...fake.engine, docker: createDockerClient(agent, fake.engine.apiVersion) }
  let polls = 0
  fake.intercept = ({ path }) => {
    if (path === '/swarm/init') {
      Object.assign(fake, { state: 'pending', manager: false })
      agent.destroy()
    }
    if (path === '/info' && fake.state === 'pending' && ++polls > 2)
      Object.assign(fake, { state: 'active', manager: true })
    return undefined
  }
  const cluster = { name: 'node1', engine: async () => engine, advertise: '10.0.0.11', autolock: false }
  const messages: string[] = []
  for await (const { detail } of startNewCluster(cluster, new AbortController().signal)) messages.push(detail)
  expect(messages).toContain('The connection was lost; checking the result')
  expect(fake.postsTo('/swarm/init')).toHaveLength(1)
})

it('keeps waiting after a timeout if the init is still in progress', async () => {
  fake = await fakeSwarm()
  const { engine } = fake
  const limit = new AbortController()
  vi.spyOn(AbortSignal, 'timeout').mockReturnValueOnce(limit.signal)
  let polls = 0
  fake.intercept = ({ path }) => {
    if (path === '/swarm/init') {
      Object.assign(fake, { state: 'pending', manager: false })
      limit.abort(new DOMException('too long', 'TimeoutError'))
    }
    if (path === '/info' && fake.state === 'pending' && ++polls > 2)
      Object.assign(fake, { state: 'active', manager: true })
    return undefined
  }
  const cluster = { name: 'node1', engine: async () => engine, advertise: '10.0.0.11', autolock: false }
  const messages: string[] = []
  for await (const { detail } of startNewCluster(cluster, new AbortController().signal)) messages.push(detail)
  expect(messages).toContain('The request timed out; checking the result')
  expect(fake.postsTo('/swarm/init')).toHaveLength(1)
})
