// The checks that run before a setup changes anything. They leave nothing behind on the servers.
import type { Finding, MachineCheck, MachineFacts, ReachProbe } from '../../../../shared/model/setup.ts'
import type { Host } from '../../../core/hosts/host.ts'
import type { ProbeServer } from '../../nodes/index.ts'

export interface InspectionResult {
  /** Null if Swarmdeck could not log in to the server. */
  readonly facts: MachineFacts | null
  readonly findings: readonly Finding[]
}

export interface ComparisonContext {
  /** The ID of the swarm to join, or null for a new swarm. A server in any other swarm blocks the setup. */
  readonly targetSwarmId: string | null
  /** Node IDs of the target swarm, if known. A worker may not know its swarm ID, but always knows its node ID. */
  readonly members?: ReadonlySet<string>
  /** The pools for the swarm's networks. Docker's default applies if omitted or empty. */
  readonly addressPools?: readonly string[]
  /** The prefix length of each network. Defaults to 24. */
  readonly subnetSize?: number
  /** The chosen or recommended advertise address, by server ID. */
  readonly addresses?: ReadonlyMap<string, string>
  /** The MTU of each existing node's advertised interface. */
  readonly memberMtus?: readonly number[]
}

export interface Probes {
  /**
   * Checks a server's SSH access, system, Docker, swarm membership, clock, addresses, MTU, disk, memory, kernel and
   * firewall. Failures become findings, so it throws only if the signal aborts. `onStep` receives progress text.
   */
  machine(
    options: { readonly machineId: string; readonly host: Host; readonly onStep: (step: string) => void },
    signal: AbortSignal,
  ): Promise<InspectionResult>
  /**
   * Compares servers to find duplicate engine IDs or hostnames, clock skew, address conflicts and membership in
   * another swarm. The function is pure. It returns findings by server ID. Each replaces the finding with
   * the same `about` value from the server's individual check.
   */
  compare(
    checks: readonly MachineCheck[],
    context: ComparisonContext,
  ): ReadonlyMap<string, readonly Finding[]>
  /**
   * Tests 2377/tcp to managers, 7946/tcp, 7946/udp and the UDP data path port with a temporary listener and
   * sender. Calls `onProbe` when each probe starts and finishes. Throws only if the signal aborts.
   */
  reach(
    machines: readonly ProbeServer[],
    options: { readonly dataPathPort: number },
    onProbe: (probe: ReachProbe) => void,
    signal: AbortSignal,
  ): Promise<void>
}
