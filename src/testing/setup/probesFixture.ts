// Fake probes and sample server facts.
import type { Finding, MachineFacts, ReachPort, ReachProbe } from '../../shared/model/setup.ts'
import {
  sampleFacts,
  sampleFinding as finding,
  sampleReachProbe as reachProbe,
} from '../shared/setupSamples.ts'
import type { Host } from '../../main/core/hosts/host.ts'
import type { Probes } from '../../main/features/setup/probe/probes.ts'
import type { ReachMachine } from '../../main/features/nodes/network/reachAll.ts'

/** A healthy server that has Docker and is not in a swarm. */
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
  /** The inspected server IDs in order, with `reach` for each connectivity test. */
  readonly asked: string[]
  /** The servers passed to the last connectivity test. */
  readonly reached: () => readonly ReachMachine[]
}

/**
 * @param inspect returns a server's result. Reject to simulate a failure of the probe itself.
 * @param overrideProbe returns the result for a port, or null if the port is open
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
      onStep('Checking Docker')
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
