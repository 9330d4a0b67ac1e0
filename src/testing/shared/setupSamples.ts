// Builders for setup check results. By default, every check passes.
import type { MachineFinding, MachineFacts, ReachPort, ReachProbe } from '#shared/model/setup/machineCheck.ts'

const GIB = 2 ** 30

/** A healthy server that has Docker and is not in a swarm. */
export const sampleFacts = (overrides: Partial<MachineFacts> = {}): MachineFacts => ({
  hostname: 'fra-1',
  login: 'deploy',
  root: 'sudo',
  os: { id: 'debian', version: '12', name: 'Debian GNU/Linux 12 (bookworm)', like: [] },
  kernel: '6.1.0-28-amd64',
  architecture: 'x86_64',
  cpus: 4,
  memoryBytes: 8 * GIB,
  disk: { totalBytes: 80 * GIB, freeBytes: 71 * GIB },
  docker: {
    installed: true,
    running: true,
    permitted: true,
    version: '29.1.3',
    apiVersion: '1.52',
    engineId: 'e1',
    liveRestore: false,
    storageDriver: 'overlay2',
  },
  swarm: { state: 'inactive', nodeId: null, clusterId: null, manager: false },
  clockOffsetMs: 2,
  addresses: [{ address: '10.40.0.11', interface: 'eth0', mtu: 1500, defaultRoute: true }],
  modules: { overlay: 'yes', vxlan: 'yes', ipvs: 'yes', nfs: 'yes' },
  firewall: 'none',
  tools: ['bash', 'python3', 'nc'],
  ...overrides,
})

export const sampleFinding = (overrides: Partial<MachineFinding> = {}): MachineFinding => ({
  about: 'docker',
  severity: 'fine',
  text: 'Docker 29.1.3 runs',
  reason: '',
  remedies: [],
  error: null,
  ...overrides,
})

const labels: Readonly<Record<ReachPort, string>> = {
  manage: '2377/tcp',
  gossipTcp: '7946/tcp',
  esp: 'esp',
  gossipUdp: '7946/udp',
  data: '4789/udp',
}

export const sampleReachProbe = (
  from: string,
  to: string,
  port: ReachPort,
  overrides: Partial<ReachProbe> = {},
): ReachProbe => ({
  from,
  to,
  port,
  label: labels[port],
  state: 'open',
  sent: 20,
  arrived: 20,
  latencyMs: port === 'manage' || port === 'gossipTcp' ? 0.4 : null,
  reason: '',
  rule: '',
  holder: '',
  remedies: [],
  ...overrides,
})
