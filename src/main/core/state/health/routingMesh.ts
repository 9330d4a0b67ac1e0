// Finds nodes on which virtual IPs or published ports do not work, and explains the causes.
import { nonDatabasePorts } from '#shared/databases/databasePorts.ts'
import type { MeshCause, MeshResult } from '#shared/model/setup/networkTest.ts'
import { defaultVerifyImage } from '#shared/model/setup/setupChoices.ts'
import { byName } from '#shared/text/naturalSort.ts'
import type { ClusterState } from '../clusterState.ts'
import { finding, type HealthFinding } from './finding.ts'

type MeshState = Pick<ClusterState, 'nodes' | 'pressures'>

/**
 * Returns the hostnames of the ready nodes that are known to lack the ip_vs kernel module. Does not contact
 * any node.
 */
export const findNodesWithoutMesh = ({ nodes, pressures = [] }: MeshState): string[] =>
  [...new Set(pressures.flatMap(({ kind, id }) => (kind === 'noMesh' && nodes.get(id)) || []))]
    .flatMap(({ state, hostname }) => (state === 'ready' ? hostname : []))
    .toSorted(byName)

/** Returns the names of the services that publish a port through the routing mesh. */
export const listMeshServices = (services: ClusterState['services']): string[] =>
  [...services.values()]
    .filter((service) => nonDatabasePorts(service).some(({ mode }) => mode === 'ingress'))
    .map(({ name }) => name)

export const meshCause = 'the routing mesh needs the kernel module ip_vs, which is missing'
export const meshRemedy =
  'Publish the port in host mode, or install and load the kernel module on the affected nodes: modprobe ip_vs'

const ENABLE_FORWARDING =
  'echo net.ipv4.ip_forward=1 > /etc/sysctl.d/99-swarm.conf && sysctl -w net.ipv4.ip_forward=1'
/** These commands fix both causes, because a host that has one often has the other. */
export const LXC_HOST_COMMANDS = [
  'echo ip_vs > /etc/modules-load.d/swarm.conf && modprobe ip_vs',
  ENABLE_FORWARDING,
]
const LXC_HOST_REMEDY = `On the LXC host, such as Proxmox, run “${LXC_HOST_COMMANDS.join(' && ')}” as root. Then restart Docker in the container.`

// The ingress load balancer keeps the settings that it started with, so most fixes need a restart of Docker.
export const MESH_CAUSES: Record<MeshCause, { readonly because: string; readonly remedy: string }> = {
  lxcUnprivileged: {
    because: 'Linux does not allow IPVS in an unprivileged LXC container',
    remedy:
      'Use a VM or a privileged container. Or give each service “endpoint_mode: dnsrr”, and publish its ports in host mode.',
  },
  lxcForwarding: {
    because: 'Docker’s load balancers in an LXC container inherit disabled IP forwarding from the host',
    remedy: LXC_HOST_REMEDY,
  },
  lxcModule: {
    because: 'the LXC container’s host has not loaded the ip_vs kernel module',
    remedy: LXC_HOST_REMEDY,
  },
  forwarding: {
    because: 'IP forwarding is disabled in Docker’s load balancers',
    remedy: `Run “${ENABLE_FORWARDING}” as root on the node, or on its host if the node is a container. Then restart Docker.`,
  },
  ingress: {
    because: 'the ingress network does not forward requests',
    remedy: 'Restart Docker on the node. If that does not help, check Docker’s log for errors about ingress.',
  },
  unknown: {
    because: 'Docker’s load balancer does not forward requests',
    remedy:
      'Run “modprobe -a ip_vs ip_vs_rr xt_ipvs” as root on the node, and restart Docker. If that does not help, check Docker’s log for errors about IPVS.',
  },
}

/** Returns one description for each cause. */
export const describeMeshFailures = (results: readonly MeshResult[]) =>
  [...Map.groupBy(results, ({ cause }) => cause)].flatMap(([cause, group]) => {
    if (cause === null) return []
    const failed = [
      ...(group.some(({ virtualIp }) => virtualIp === 'fails') ? ['virtual IPs'] : []),
      ...(group.some(({ publishedPort }) => publishedPort === 'fails') ? ['published ports'] : []),
    ]
    const names = group.length > 3 ? `${group.length} nodes` : group.map(({ name }) => name).join(', ')
    const text = `${failed.join(' and ')} do not work on ${names}`
    return [{ subject: cause, text, ...MESH_CAUSES[cause] }]
  })

/** Reports the failures of the latest overlay test, unless all services avoid the load balancers. */
export function meshTestFindings({ overlayTest, nodes, services }: ClusterState): HealthFinding[] {
  const results = overlayTest?.mesh?.filter(({ nodeId }) => nodes.get(nodeId)?.state === 'ready') ?? []
  const failures = describeMeshFailures(results)
  if (failures.length === 0) return []
  const isUnused = services.size > 0 && [...services.values()].every(({ isDnsrr }) => isDnsrr === true)
  const image = overlayTest?.image ?? defaultVerifyImage
  return failures.map((failure) =>
    finding({
      ...failure,
      severity: isUnused ? 'ongoing' : 'degraded',
      kind: 'meshMissing',
      services: listMeshServices(services),
      nodes: results.flatMap(({ cause, name }) => (cause === failure.subject ? name : [])),
      alternative: { label: 'Test overlay…', action: { kind: 'cluster.testOverlay', image } },
    }),
  )
}
