import { GIB } from '#shared/util/unitSizes.ts'
import type { DemoNode } from '../swarmObjectSchemas.ts'
import type { Cluster } from '../swarm/cluster.ts'
import { getCertificateAuthority } from './certificateAuthorities.ts'

export const engineVersion = '28.5.2'
const NODE_SIZES = [
  { cpus: 4, memory: 8 * GIB },
  { cpus: 8, memory: 16 * GIB },
  { cpus: 8, memory: 32 * GIB },
  { cpus: 16, memory: 64 * GIB },
] as const
const plugins: ReadonlyArray<{ Type: string; Name: string }> = [
  ...['awslogs', 'fluentd', 'gcplogs', 'gelf', 'journald', 'json-file', 'local', 'splunk', 'syslog'].map(
    (Name) => ({
      Type: 'Log',
      Name,
    }),
  ),
  ...['bridge', 'host', 'ipvlan', 'macvlan', 'null', 'overlay'].map((Name) => ({ Type: 'Network', Name })),
  { Type: 'Volume', Name: 'local' },
]
/** Adds up to three managers, then workers. The first manager is the leader. Nodes are spread over three zones. */
export function addNodes(
  cluster: Cluster,
  count: number,
  hostname = (number: number): string => `demo-node${number}`,
): void {
  const managers = count >= 5 ? 3 : 1
  const ssd = count <= 8 ? [count >= 2 ? count - 1 : 0, count - 2] : null
  const nodes: DemoNode[] = []
  for (let index = 0; index < count; index++) {
    const isManager = index < managers
    const size = NODE_SIZES[isManager ? 1 : 1 + (index % 3)] ?? NODE_SIZES[0]
    const address = `10.${20 + Math.floor(index / 60_000)}.${Math.floor(index / 250) % 240}.${(index % 250) + 1}`
    const hasSsd = ssd ? ssd.includes(index) : index % 4 === 3
    const created = cluster.clock.stamp(cluster.clock.now() - 40 * 86_400_000 + index * 60_000)
    const node: DemoNode = {
      ID: cluster.random.id(),
      Version: { Index: cluster.nextIndex() },
      CreatedAt: created,
      UpdatedAt: created,
      Spec: {
        Labels: { zone: `zone-${'abc'.charAt(index % 3)}`, disk: hasSsd ? 'ssd' : 'hdd' },
        Role: isManager ? 'manager' : 'worker',
        Availability: 'active',
      },
      Description: {
        Hostname: hostname(index + 1),
        Platform: { Architecture: 'x86_64', OS: 'linux' },
        Resources: { NanoCPUs: size.cpus * 1e9, MemoryBytes: size.memory },
        Engine: {
          EngineVersion: engineVersion,
          Labels: { 'swarmdeck.demo': 'true' },
          Plugins: plugins,
        },
        TLSInfo: getCertificateAuthority(0),
      },
      Status: { State: 'ready', Addr: address },
    }
    if (isManager)
      node.ManagerStatus = {
        ...(index === 0 ? { Leader: true } : {}),
        Reachability: 'reachable',
        Addr: `${address}:2377`,
      }
    nodes.push(node)
  }
  cluster.addNodes(nodes)
}
