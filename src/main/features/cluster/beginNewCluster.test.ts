// Forcing a new cluster on an engine whose answer is lost, or long in coming.
import { connect } from 'node:net'
import { afterEach, expect, it, vi } from 'vitest'
import { dockerOver } from '../../core/docker/dockerClient.ts'
import { LinkAgent } from '../../core/docker/linkAgent.ts'
import { beginNewCluster } from './newCluster.ts'
import { swarmStandIn, type SwarmStandIn } from '../../../testing/cluster/swarmStandIn.ts'

let standIn: SwarmStandIn
afterEach(async () => {
  vi.restoreAllMocks()
  await standIn.close()
})

it('waits for an engine that is still on its way into it, and asks no second time', async () => {
  standIn = await swarmStandIn()
  const { scene, socketPath } = standIn
  const agent = new LinkAgent(() => connect(socketPath))
  const engine = { ...standIn.engine, docker: dockerOver(agent, standIn.engine.apiVersion) }
  let looks = 0
  scene.instead = ({ path }) => {
    if (path === '/swarm/init') {
      Object.assign(scene, { state: 'pending', manager: false })
      agent.destroy()
    }
    if (path === '/info' && scene.state === 'pending' && ++looks > 2)
      Object.assign(scene, { state: 'active', manager: true })
    return undefined
  }
  const cluster = { name: 'node1', engine: async () => engine, advertise: '10.0.0.11', autolock: false }
  const said: string[] = []
  for await (const { detail } of beginNewCluster(cluster, new AbortController().signal)) said.push(detail)
  expect(said).toContain('The link broke; looking what became of it')
  expect(standIn.sent('/swarm/init')).toHaveLength(1)
})

it('does not give up an engine that takes longer than expected and is on its way', async () => {
  standIn = await swarmStandIn()
  const { scene, engine } = standIn
  const limit = new AbortController()
  vi.spyOn(AbortSignal, 'timeout').mockReturnValueOnce(limit.signal)
  let looks = 0
  scene.instead = ({ path }) => {
    if (path === '/swarm/init') {
      Object.assign(scene, { state: 'pending', manager: false })
      limit.abort(new DOMException('too long', 'TimeoutError'))
    }
    if (path === '/info' && scene.state === 'pending' && ++looks > 2)
      Object.assign(scene, { state: 'active', manager: true })
    return undefined
  }
  const cluster = { name: 'node1', engine: async () => engine, advertise: '10.0.0.11', autolock: false }
  const said: string[] = []
  for await (const { detail } of beginNewCluster(cluster, new AbortController().signal)) said.push(detail)
  expect(said).toContain('The engine takes long; looking what became of it')
  expect(standIn.sent('/swarm/init')).toHaveLength(1)
})
