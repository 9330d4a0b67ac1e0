// For tests: machines as a check would find them, and probes that find just that.
import type { Finding, MachineFacts, ReachPort, ReachProbe } from '../../shared/model/setup.ts'
import {
  sampleFacts,
  sampleFinding as finding,
  sampleReachProbe as reachProbe,
} from '../shared/setupSamples.ts'
import type { Host } from '../../main/core/hosts/host.ts'
import type { Probes } from '../../main/features/setup/probe/probes.ts'
import type { ReachMachine } from '../../main/features/nodes/network/reachAll.ts'

/** A sound machine with Docker and in no swarm. */
export const soundFacts = (
  hostname: string,
  address: string,
  more: Partial<MachineFacts> = {},
): MachineFacts => {
  const facts = sampleFacts({ hostname, login: 'root', root: 'root', ...more })
  return {
    ...facts,
    docker: more.docker ?? { ...facts.docker, engineId: `engine of ${hostname}` },
    addresses: more.addresses ?? [{ address, interface: 'eth0', mtu: 1500, defaultRoute: true }],
  }
}

export { finding, reachProbe }

export interface FakeProbes extends Probes {
  /** The machines that were looked at, in order; `reach` for who reaches whom. */
  readonly asked: string[]
  /** What was last asked about who reaches whom. */
  readonly reached: () => readonly ReachMachine[]
}

/**
 * @param look what one machine looks like; rejecting is a fault of the probe itself
 * @param trouble what is found between two machines where it is not open
 */
export function fakeProbes(
  look: (
    machineId: string,
    host: Host,
  ) => Promise<{ facts: MachineFacts | null; findings: readonly Finding[] }>,
  trouble: (from: string, to: string, port: ReachPort) => Partial<ReachProbe> | null = () => null,
): FakeProbes {
  const asked: string[] = []
  let reached: readonly ReachMachine[] = []
  return {
    asked,
    reached: () => reached,
    machine: async ({ machineId, host, onStep }, signal) => {
      asked.push(machineId)
      onStep('Looking at Docker')
      const found = await look(machineId, host)
      signal.throwIfAborted()
      return found
    },
    across: () => new Map(),
    reach: async (machines, _, onProbe, signal) => {
      asked.push('reach')
      reached = machines
      for (const from of machines) {
        for (const to of machines) {
          if (from === to) continue
          const ports: ReachPort[] = [
            'gossipTcp',
            'gossipUdp',
            'data',
            ...(to.manager ? ['manage' as const] : []),
          ]
          for (const port of ports) onProbe(reachProbe(from.id, to.id, port, { state: 'probing' }))
          await Promise.resolve()
          signal.throwIfAborted()
          for (const port of ports)
            onProbe(reachProbe(from.id, to.id, port, trouble(from.id, to.id, port) ?? {}))
        }
      }
    },
  }
}
