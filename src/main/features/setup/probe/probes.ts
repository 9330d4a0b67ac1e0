// The checks that run before a setup changes anything. They leave nothing behind on the servers.
import type { MachineFinding, MachineCheck, MachineFacts, ReachProbe } from '#shared/model/setup/setup.ts'
import type { Host } from '#core/hosts/host.ts'
import type { ProbeServer } from '../../nodes/index.ts'

export interface InspectionResult {
  /** Null if Swarmdeck could not log in to the server. */
  readonly facts: MachineFacts | null
  readonly findings: readonly MachineFinding[]
}

export interface ComparisonContext {
  /** The ID of the swarm to join, or null for a new swarm. A server in any other swarm blocks the setup. */
  readonly targetSwarmId: string | null
  /**
   * The IDs of the target swarm's nodes, if known. Workers are recognized by node ID, because they may not
   * report a swarm ID.
   */
  readonly members?: ReadonlySet<string>
  /** The address pools for the swarm's networks. If omitted or empty, Docker uses its default pool. */
  readonly addressPools?: readonly string[]
  /** The prefix length of each network. Defaults to 24. */
  readonly subnetSize?: number
  /** The chosen or recommended advertise address, by server ID. */
  readonly addresses?: ReadonlyMap<string, string>
  /** The Docker versions of the existing nodes. Set only if the swarm has an encrypted network. */
  readonly encryptingVersions?: readonly string[] | undefined
}

export interface Probes {
  /**
   * Checks a server's SSH access, system, Docker, swarm membership, clock, addresses, MTU, disk, memory,
   * kernel and firewall. Failures are returned in the result, so this throws only if the signal aborts.
   * `onStep` receives progress messages.
   */
  machine(
    options: { readonly machineId: string; readonly host: Host; readonly onStep: (step: string) => void },
    signal: AbortSignal,
  ): Promise<InspectionResult>
  /**
   * Compares servers to find duplicate engine IDs or hostnames, clock skew, address conflicts and membership
   * in another swarm. Does not contact the servers. Returns the findings by server ID.
   * If the single-server check (`machine`) has a finding on the same topic, the finding from this comparison
   * replaces it.
   */
  compare(
    checks: readonly MachineCheck[],
    context: ComparisonContext,
  ): ReadonlyMap<string, readonly MachineFinding[]>
  /**
   * Tests the swarm ports between the servers by sending packets to them. The ports are 2377/tcp (managers
   * only), 7946/tcp, 7946/udp and the UDP data path port. Calls `onProbe` when each test starts and finishes.
   * Throws only if the signal aborts.
   */
  testPorts(
    machines: readonly ProbeServer[],
    options: { readonly dataPathPort: number },
    onProbe: (probe: ReachProbe) => void,
    signal: AbortSignal,
  ): Promise<void>
}
