// Fakes the server checks and connectivity tests of swarm setup.
import type { MachineFinding, MachineFacts, ReachPort, ReachProbe } from '#shared/model/setup/setup.ts'
import {
  sampleFacts,
  sampleFinding as finding,
  sampleReachProbe as reachProbe,
} from '../shared/setupSamples.ts'
import type { Host } from '#core/hosts/host.ts'
import type { Probes } from '../../main/features/setup/probe/probes.ts'
import type { ProbeServer } from '../../main/features/nodes/network/probeServers.ts'

/** A healthy server that has Docker and is not in a swarm. */
export const healthyFacts = (
  hostname: string,
  address: string,
  overrides: Partial<MachineFacts> = {},
): MachineFacts => {
  const facts = sampleFacts({ hostname, login: 'root', root: 'root', ...overrides })
  return {
    ...facts,
    docker: overrides.docker ?? { ...facts.docker, engineId: `engine of ${hostname}` },
    addresses: overrides.addresses ?? [{ address, interface: 'eth0', mtu: 1500, defaultRoute: true }],
  }
}

export { finding, reachProbe }

export interface FakeProbes extends Probes {
  /** The calls in order: a server ID for each inspection, and the word `reach` for each connectivity test. */
  readonly calls: string[]
  /** The servers passed to the last connectivity test. */
  readonly lastProbed: () => readonly ProbeServer[]
}

/**
 * @param inspect returns the check result for a server. It can reject to simulate a check that crashes.
 * @param overrideProbe returns the result for a port, or null if the port is open
 */
export function fakeProbes(
  inspect: (
    machineId: string,
    host: Host,
  ) => Promise<{ facts: MachineFacts | null; findings: readonly MachineFinding[] }>,
  overrideProbe: (from: string, to: string, port: ReachPort) => Partial<ReachProbe> | null = () => null,
): FakeProbes {
  const calls: string[] = []
  let lastProbed: readonly ProbeServer[] = []
  return {
    calls,
    lastProbed: () => lastProbed,
    machine: async ({ machineId, host, onStep }, signal) => {
      calls.push(machineId)
      onStep('Checking Docker')
      const found = await inspect(machineId, host)
      signal.throwIfAborted()
      return found
    },
    compare: () => new Map(),
    testPorts: async (machines, _, onProbe, signal) => {
      calls.push('reach')
      lastProbed = machines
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
            onProbe(reachProbe(from.id, to.id, port, overrideProbe(from.id, to.id, port) ?? {}))
        }
      }
    },
  }
}
