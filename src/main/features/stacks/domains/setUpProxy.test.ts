import { expect, test } from 'vitest'
import { action } from '#shared/actions/index.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { engineAt } from '#testing/engine/fakeEngine.ts'
import { emptyClusterState } from '#core/state/clusterState.ts'
import { byId, manager, nodeOf, serviceOf } from '#testing/services/swarmFixtures.ts'
import { previewProxy } from './setUpProxy.ts'

const settings = { node: 'node1', email: 'ops@example.com', staging: true, redirect: true, domain: '' }
const published = (port: number, mode: 'ingress' | 'host'): Pick<Service, 'ports'> => ({
  ports: [{ published: port, target: 80, protocol: 'tcp', mode }],
})

function preview(services: readonly Service[], nodes: readonly SwarmNode[] = [manager('node1')]) {
  const request = action.parse({ kind: 'app.proxy', ...settings })
  if (request.kind !== 'app.proxy') throw new Error('expected an app.proxy action')
  const state = {
    ...emptyClusterState({ state: 'idle' }),
    nodes: byId(nodes),
    services: byId(services),
  }
  const tools = toolsWith({
    clusterState: async () => state,
    nodeHost: () => Promise.reject(new Error('no link')),
  })
  return previewProxy(request, engineAt('/nowhere'), tools, new AbortController().signal)
}

test('names the service that publishes port 80 on every node', async () => {
  await expect(preview([serviceOf('web', published(80, 'ingress'))])).rejects.toThrow(
    'Service web uses port 80 on node1.',
  )
})

test('rejects an old Docker version, a worker node and a second Traefik', async () => {
  await expect(preview([], [manager('node1', { engineVersion: '18.09.9' })])).rejects.toThrow(
    'needs Docker Engine 19.03 or newer; node1 has 18.09.9',
  )
  await expect(preview([], [nodeOf('node1')])).rejects.toThrow('There is no manager node1')
  await expect(preview([serviceOf('edge_traefik', { image: 'traefik:v3.2.1' })])).rejects.toThrow(
    'edge_traefik already runs Traefik',
  )
})

test('creates the network and the service, in that order', async () => {
  const { commands, title } = await preview([serviceOf('web', published(8080, 'ingress'))])
  expect(title).toBe('Set up Traefik?')
  expect(commands?.map((line) => line.split(' ').slice(0, 3).join(' '))).toEqual([
    'docker network create',
    'docker service create',
  ])
})
