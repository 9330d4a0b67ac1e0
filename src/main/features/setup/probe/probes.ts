// What the set-up asks of machines before it changes anything on them. Nothing here leaves a trace there.
import type { Finding, MachineCheck, MachineFacts, ReachProbe } from '../../../../shared/model/setup.ts'
import type { Host } from '../../../core/hosts/host.ts'
import type { ReachMachine } from '../../nodes/index.ts'

export interface MachineLook {
  /** Null where not even the login worked. */
  readonly facts: MachineFacts | null
  readonly findings: readonly Finding[]
}

export interface AcrossScene {
  /** The id of the swarm that is joined: a machine already in it is fine, in another is blocking. Null for a new swarm. */
  readonly joins: string | null
  /** Node ids of that swarm, where they are known: a worker may not know its swarm's id, but always its own. */
  readonly members?: ReadonlySet<string>
  /** What a new swarm will cut its networks from; the engine's default where it is left out or empty. */
  readonly addressPools?: readonly string[]
  /** Bits of those networks; 24 where it is left out. */
  readonly subnetSize?: number
  /** Where the others will reach each machine, as chosen or recommended. */
  readonly addresses?: ReadonlyMap<string, string>
  /** Of the nodes that are in the swarm already, each at the address it advertises. */
  readonly memberMtus?: readonly number[]
}

export interface Probes {
  /**
   * Looks at one machine: login, system, Docker, swarm, clock, addresses, MTU, disk, memory, kernel, firewall. Failures are
   * findings; throws only what the signal gives.
   * @param about `onStep` says in words what is being looked at
   */
  machine(
    about: { readonly machineId: string; readonly host: Host; readonly onStep: (step: string) => void },
    signal: AbortSignal,
  ): Promise<MachineLook>
  /**
   * What shows only side by side: the same engine id or host name twice (cloned machines), clocks that differ from the
   * others', addresses of one network, another swarm than the one that is joined. Pure, and over the facts alone: merging
   * its answer and asking again is harmless. Answers findings by machine, each to stand in place of that machine's own
   * of the same `about`.
   */
  across(checks: readonly MachineCheck[], scene: AcrossScene): ReadonlyMap<string, readonly Finding[]>
  /**
   * Who reaches whom: 2377/tcp to managers, 7946/tcp and udp, the data path port/udp, proved by a short-lived listener on
   * one and a sender on the other. Each probe is told when it begins and when it ends. Throws only what the signal gives.
   */
  reach(
    machines: readonly ReachMachine[],
    options: { readonly dataPathPort: number },
    onProbe: (probe: ReachProbe) => void,
    signal: AbortSignal,
  ): Promise<void>
}
