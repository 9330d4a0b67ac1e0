// Initializes an empty single-manager swarm after the node has left the previous swarm.
import { addNetwork } from '../seed/networks.ts'
import { getCertificateAuthority } from '../seed/certificateAuthorities.ts'
import type { Cluster } from './cluster.ts'
import type { Orchestrator } from './orchestrator.ts'
import { newSwarm } from './swarmState.ts'

export function initSwarm(
  cluster: Cluster,
  orchestrator: Orchestrator,
  { availability, autolock }: { readonly availability: string; readonly autolock: boolean },
): void {
  for (const service of cluster.services.values()) orchestrator.serviceRemoved(service)
  for (const task of cluster.tasks.values()) cluster.removeTask(task)
  for (const collection of [cluster.services, cluster.serviceIdByName, cluster.secrets, cluster.configs])
    collection.clear()
  for (const [id, { Scope }] of cluster.networks) if (Scope === 'swarm') cluster.networks.delete(id)
  addNetwork(cluster, { Name: 'ingress', Ingress: true, Subnet: '10.0.0.0/24' })
  for (const [index, node] of [...cluster.nodes.values()].entries()) {
    if (index > 0) {
      cluster.removeNode(node.ID)
      continue
    }
    node.Spec = { Labels: {}, Role: 'manager', Availability: availability }
    node.ManagerStatus = { Leader: true, Reachability: 'reachable', Addr: `${node.Status.Addr}:2377` }
    node.Description.TLSInfo = getCertificateAuthority(0)
    cluster.touch(node)
  }
  const swarm = newSwarm(cluster.random.id(), cluster.clock.stamp(), cluster.nextIndex())
  swarm.spec = { ...swarm.spec, EncryptionConfig: { AutoLockManagers: autolock } }
  cluster.swarm = swarm
}
