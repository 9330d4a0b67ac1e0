// Builds security findings from the cluster state and the results of the node checks. Nodes with the same
// problem share one finding.
import { isIP } from 'node:net'
import type { ExposureFinding, ExposureReview } from '#shared/state/exposure.ts'
import { getNodeAddress, type SwarmNode } from '#shared/model/swarm/node.ts'
import type { PublishedPort } from '#shared/model/swarm/service.ts'
import { isLoopbackOrUnspecified, isNonPublicAddress, isInSubnet } from '#shared/network/addresses.ts'
import type { Exposure } from '#shared/state/serviceExposure.ts'
import { formatList } from '#core/actions/previewText.ts'
import { hasEngineBug } from '#core/docker/engineBugs.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { listExtraAddresses } from '../firewall/index.ts'
import type { NodeResult } from './nodeChecks.ts'

export type DetectedExposure = Omit<ExposureFinding, 'dismissed'> & Pick<Exposure, 'subjects'>

export const toNodeRef = ({ id, hostname }: SwarmNode) => ({ id, name: hostname || id })

interface RuleContext {
  readonly node: SwarmNode
  readonly nodes: readonly SwarmNode[]
  readonly publishedPorts: readonly PublishedPort[]
}

interface NodeRule extends Pick<DetectedExposure, 'kind' | 'serious' | 'reason'> {
  /** Returns the affected ports or addresses. An empty list means that the rule does not apply. */
  readonly find: (result: NodeResult, context: RuleContext) => readonly string[]
  readonly title: (nodes: string, values: string) => string
  /** @param keylessIds the affected nodes to which Swarmdeck does not log in with an SSH key */
  readonly remedy: (keylessIds: string[]) => Pick<DetectedExposure, 'fix' | 'action'>
}

const restrictPorts = (label: string): DetectedExposure['action'] => ({
  label,
  action: { kind: 'cluster.restrictPorts', allow: [], revoke: [] },
})

const DISABLE_PASSWORDS =
  'Once every user can log in with a key, add “PasswordAuthentication no” as the first line of /etc/ssh/sshd_config and reload SSH.'

const NODE_RULES: readonly NodeRule[] = [
  {
    kind: 'dockerTcp',
    serious: true,
    find: ({ access }) => access?.plainTcp ?? [],
    title: (nodes, addresses) => `Docker on ${nodes} listens on ${addresses} without TLS authentication`,
    reason: 'Anyone who can reach this port has root access to the node.',
    remedy: () => ({
      fix: 'Remove the address from “hosts” in /etc/docker/daemon.json or from the -H option of dockerd, then restart Docker. Swarm does not need Docker to listen on this address.',
      action: null,
    }),
  },
  {
    kind: 'swarmPorts',
    serious: true,
    find: ({ ports }) => ports?.open ?? [],
    title: (nodes, ports) => `Swarm ports are open to everyone on ${nodes}: ${ports}`,
    reason:
      'Overlay network traffic has no authentication, so anyone who can reach the overlay port can send packets to your containers.',
    remedy: () => ({
      fix: 'Allow only the other swarm nodes to reach these ports. Swarmdeck cannot see your provider’s firewall; dismiss this finding if that firewall blocks the ports.',
      action: restrictPorts('Restrict ports…'),
    }),
  },
  {
    kind: 'ipv6Ports',
    serious: true,
    find: ({ ports }, { node, publishedPorts }) =>
      publishedPorts.flatMap(({ published: port, target, protocol: proto, mode }) => {
        if (port === null || proto === 'sctp') return []
        // Older versions also listen on IPv6, but never respond there.
        if (mode === 'ingress' && !hasEngineBug('meshOnIpv6', node.engineVersion)) return []
        const containerPort = mode === 'ingress' ? port : target
        return ports?.isOpenOnlyOnIpv6?.({ port, proto, containerPort }) === true ? `${port}/${proto}` : []
      }),
    title: (nodes, ports) => `Published ports are open to everyone over IPv6 on ${nodes}: ${ports}`,
    reason:
      'The firewall restricts these ports only for IPv4, but Docker also accepts connections on the node’s public IPv6 address.',
    remedy: () => ({
      fix: 'Block the ports in the INPUT chain of ip6tables. Rules in DOCKER-USER do not apply to these connections.',
      action: null,
    }),
  },
  {
    kind: 'outdatedRules',
    serious: true,
    find: ({ ports }, { nodes }) => {
      if (!ports?.allowed) return []
      const allowed = new Set(ports.allowed)
      const subnets = ports.allowed.filter((each) => each.includes('/'))
      return nodes
        .map(getNodeAddress)
        .filter(
          (address) => !allowed.has(address) && isIP(address) !== 0 && !isLoopbackOrUnspecified(address),
        )
        .filter((address) => !subnets.some((subnet) => isInSubnet(address, subnet)))
    },
    title: (nodes, addresses) => `The firewall on ${nodes} may block swarm traffic from ${addresses}`,
    reason:
      'A node joined or changed its address after the ports were restricted. The rules may block that node’s traffic.',
    remedy: () => ({
      fix: 'Update the firewall rules to include every node’s current address.',
      action: restrictPorts('Update rules…'),
    }),
  },
  {
    kind: 'sshPasswords',
    serious: false,
    find: ({ access }) => (access?.acceptsPasswords === true ? ['password'] : []),
    title: (nodes) => `SSH accepts passwords on ${nodes}`,
    reason: 'An attacker who guesses the password of a user with Docker access gets root access to the node.',
    remedy: (nodes) =>
      nodes.length === 0
        ? { fix: DISABLE_PASSWORDS, action: null }
        : {
            fix: `Install your key and edit Swarmdeck’s connections to use that key. ${DISABLE_PASSWORDS}`,
            action: {
              label: 'Install SSH key…',
              action: { kind: 'cluster.installSshKey', nodes, keyFile: '~/.ssh/id_ed25519' },
            },
          },
  },
]

export function findNodeExposures(
  nodes: readonly SwarmNode[],
  results: ReadonlyMap<string, NodeResult>,
  publishedPorts: readonly PublishedPort[] = [],
): DetectedExposure[] {
  return NODE_RULES.flatMap(({ find, title, remedy, ...rule }) => {
    const affected = nodes.flatMap((node) => {
      const result = results.get(node.id)
      const values = result === undefined ? [] : find(result, { node, nodes, publishedPorts })
      return values.length === 0 ? [] : { node: toNodeRef(node), values, usesKey: result?.usesKey }
    })
    if (affected.length === 0) return []
    const distinct = [...new Set(affected.flatMap(({ values }) => values))]
    return {
      ...rule,
      id: rule.kind,
      title: title(formatList(affected.map(({ node }) => node.name)), formatList(distinct)),
      ...remedy(affected.filter(({ usesKey }) => usesKey !== true).map(({ node }) => node.id)),
      service: null,
      nodes: affected.map(({ node }) => node),
      subjects: affected.flatMap(({ node, values }) => values.map((value) => `${node.id} ${value}`)),
    }
  })
}

/** Docker uses four ports: 2377/tcp, 7946/tcp, 7946/udp and the data path port. */
const SWARM_PORT_COUNT = 4

export function summarizeSwarmPorts(
  nodes: readonly SwarmNode[],
  results: ReadonlyMap<string, NodeResult>,
): ExposureReview['swarmPorts'] {
  const {
    open = [],
    restricted = [],
    unknown = [],
  } = Object.groupBy(nodes.map(toNodeRef), ({ id }) => {
    const ports = results.get(id)?.ports ?? null
    if (ports === null) return 'unknown'
    return ports.open.length < SWARM_PORT_COUNT ? 'restricted' : 'open'
  })
  const peers = [...results.values()].flatMap((result) => result.peers ?? [])
  return { open, restricted, unknown, extraAddresses: listExtraAddresses(nodes, peers) }
}

const isPublic = (address: string): boolean =>
  isIP(address) !== 0 && address !== '0.0.0.0' && !isNonPublicAddress(address)

export function findUnencryptedOverlays({
  nodes,
  networks,
  services,
}: Pick<ClusterState, 'nodes' | 'networks' | 'services'>): DetectedExposure[] {
  const publicNodes = [...nodes.values()].filter((node) => isPublic(getNodeAddress(node))).map(toNodeRef)
  if (nodes.size < 2 || publicNodes.length === 0) return []
  const used = new Set([...services.values()].flatMap((service) => service.networks))
  const overlays = [...networks.values()].filter(
    ({ id, driver, encrypted }) => driver === 'overlay' && !encrypted && used.has(id),
  )
  if (overlays.length === 0) return []
  return [
    {
      id: 'unencryptedOverlay',
      kind: 'unencryptedOverlay',
      serious: true,
      title: `Traffic on ${formatList(overlays.map(({ name }) => name))} may cross the internet unencrypted`,
      reason: `The swarm uses a public address for ${formatList(publicNodes.map(({ name }) => name))}. Anyone on the path between the nodes can read the traffic between containers.`,
      fix: 'Recreate each network with the “encrypted” option and allow IP protocol 50 (ESP) between the nodes. Dismiss this finding if the nodes joined with a private --data-path-addr.',
      action: null,
      service: null,
      nodes: publicNodes,
      subjects: overlays.map(({ id }) => id),
    },
  ]
}
