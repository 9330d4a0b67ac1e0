// Builds sample states of the setup wizard for tests and screenshots.
import { AppError } from '#shared/errors.ts'
import type { Operation } from '#shared/state/operation.ts'
import type {
  MachineFinding,
  MachineCheck,
  ReachProbe,
  Repair,
  Setup,
  SetupMachine,
} from '#shared/model/setup/setup.ts'
import {
  sampleFacts as facts,
  sampleFinding as finding,
  sampleReachProbe as probe,
} from '../shared/setupSamples.ts'

export { facts, finding, probe }

export const at = '2026-01-01T10:00:00.000Z'

export const machine = (id: string, host: string): SetupMachine => ({ id, way: { kind: 'shared', host } })

export const repair = (overrides: Partial<Repair> = {}): Repair => ({
  id: 'm1/docker.install',
  machineId: 'm1',
  label: 'Install Docker 29.1.3',
  title: 'Install Docker 29.1.3 on fra-1',
  commands: ['apt-get update', 'apt-get install -y docker.io'],
  note: 'Adds the distribution’s own packages; taken back with apt-get remove docker.io.',
  finding: 'Docker is not installed',
  needed: true,
  chosen: true,
  ...overrides,
})

export const check = (machineId: string, overrides: Partial<MachineCheck> = {}): MachineCheck => ({
  machineId,
  state: 'done',
  step: '',
  at,
  facts: facts(),
  findings: [finding(), finding({ about: 'ssh', text: 'The login works' })],
  ...overrides,
})

/** Successful probes between every pair of servers. The management port is probed only on managers. */
export const reachAll = (ids: readonly string[], managers: readonly string[] = ids): readonly ReachProbe[] =>
  ids.flatMap((from) =>
    ids
      .filter((to) => to !== from)
      .flatMap((to) => [
        ...(managers.includes(to) ? [probe(from, to, 'manage')] : []),
        probe(from, to, 'gossipTcp'),
        probe(from, to, 'gossipUdp'),
        probe(from, to, 'data'),
      ]),
  )

/** An empty draft. */
export const draft = (overrides: Partial<Setup> = {}): Setup => ({
  id: 's1',
  kind: 'new',
  connectionId: null,
  createdAt: at,
  updatedAt: at,
  choices: {
    name: 'prod-eu',
    shared: { user: 'deploy', port: 22, auth: { kind: 'auto' }, jump: [] },
    machines: [],
    plans: {},
    options: {
      addressPools: [],
      subnetSize: 24,
      dataPathPort: 4789,
      autolock: false,
    },
    verifyImage: 'busybox:1.37',
    repairs: {},
    accepted: [],
  },
  secretsMissing: [],
  checks: [],
  reach: [],
  recommendation: { managers: [], text: '' },
  state: 'draft',
  operationId: null,
  places: {},
  repairs: [],
  steps: [],
  notReady: null,
  inside: [],
  ...overrides,
})

export const withChoices = (setup: Setup, overrides: Partial<Setup['choices']>): Setup => ({
  ...setup,
  choices: { ...setup.choices, ...overrides },
})

const host = (index: number): string => `10.40.0.${index + 11}`

/** Builds a setup whose servers passed all checks. They are named `fra-1`, `fra-2`, … with IDs `m1`, `m2`, … */
export function checkedSetup(count: number, overrides: Partial<Setup> = {}): Setup {
  const ids = Array.from({ length: count }, (_, index) => `m${index + 1}`)
  const managers = ids.slice(0, count < 3 ? 1 : 3)
  const base = withChoices(draft(), { machines: ids.map((id, index) => machine(id, host(index))) })
  return {
    ...base,
    checks: ids.map((id, index) =>
      check(id, {
        facts: facts({
          hostname: `fra-${index + 1}`,
          addresses: [{ address: host(index), interface: 'eth0', mtu: 1500, defaultRoute: true }],
        }),
        findings: [finding({ about: 'ssh', text: 'Logged in as deploy' }), finding()],
      }),
    ),
    reach: count > 20 ? [] : [...reachAll(ids)],
    recommendation: {
      managers,
      text:
        count < 3
          ? '1 manager: there are too few machines for three.'
          : '3 managers: one of them may fail. A fourth would not let another one fail.',
    },
    places: Object.fromEntries(
      ids.map((id, index) => [id, { name: `fra-${index + 1}`, address: host(index) }]),
    ),
    steps: [
      ...ids.map((id, index) => ({
        machineId: id,
        title:
          index === 0
            ? 'Create the swarm on fra-1'
            : `Join fra-${index + 1} as a ${managers.includes(id) ? 'manager' : 'worker'}`,
        commands: [
          index === 0
            ? `docker swarm init --advertise-addr ${host(0)}`
            : `docker swarm join --token SWMTKN-1-… --advertise-addr ${host(index)} ${host(0)}:2377`,
        ],
      })),
      { machineId: null, title: 'Test the network between all machines', commands: [] },
    ],
    ...overrides,
  }
}

const withCheck = (setup: Setup, id: string, overrides: Partial<MachineCheck>): Setup => ({
  ...setup,
  checks: setup.checks.map((each) => (each.machineId === id ? { ...each, ...overrides } : each)),
})

/** Makes one server's check fail with the given problem. */
export const withFailedCheck = (setup: Setup, id: string, found: Partial<MachineFinding>): Setup =>
  withCheck(
    {
      ...setup,
      steps: [],
      places: Object.fromEntries(Object.entries(setup.places).filter(([key]) => key !== id)),
      repairs: setup.repairs.filter(({ machineId }) => machineId !== id),
    },
    id,
    { facts: null, findings: [finding({ about: 'ssh', severity: 'blocking', ...found })] },
  )

export function withUnknownHostKey(
  setup: Setup,
  id: string,
  fingerprint = 'q3Vw8mR1uTzY0c7JdLk5pXnB2sHfGa9eWoI6tKxC4vM',
): Setup {
  const route = setup.choices.machines.find((each) => each.id === id)?.way
  const details = {
    host: route?.kind === 'shared' ? route.host : id,
    port: 22,
    fingerprint: `SHA256:${fingerprint}`,
    key: 'ssh-ed25519 AAAA',
    keyType: 'ssh-ed25519',
    hop: 0,
  }
  const error = new AppError('ssh.hostKeyUnknown', 'The host key is not known.', { details })
  return withFailedCheck(setup, id, {
    about: 'hostKey',
    text: 'The host key is not known yet',
    reason: 'Another server could be impersonating it.',
    error: error.toData(),
  })
}

/** Makes one server reject the default SSH keys and offer password authentication instead. */
export const withPasswordRequired = (setup: Setup, id: string): Setup =>
  withFailedCheck(setup, id, {
    text: 'It did not accept the agent (1 key)',
    error: new AppError('ssh.authFailed', 'It did not accept the agent (1 key).', {
      details: { hop: 0, accepts: ['publickey', 'password'] },
    }).toData(),
  })

/** Builds a setup with three servers. fra-1 lacks Docker, and fra-1 and fra-2 both have closed swarm ports. */
export function setupNeedingRepairs(): Setup {
  const three = withCheck(checkedSetup(3), 'm1', {
    findings: [
      finding({ about: 'ssh', text: 'Logged in as deploy' }),
      finding({
        severity: 'blocking',
        text: 'Docker is not installed',
        reason: 'Every node runs Docker Engine.',
        remedies: [{ ...repair(), id: 'docker.install', runnable: true }],
      }),
    ],
  })
  const ports = (id: string) =>
    repair({
      id: `${id}/firewall`,
      machineId: id,
      label: 'Open the swarm’s ports',
      title: `Open the swarm’s ports on fra-${id.slice(1)}`,
      finding: '2377, 7946 and 4789 are closed for the other machines',
      commands: ['ufw allow proto tcp from 10.40.0.12 to any port 2377,7946'],
      note: 'For these machines only.',
      needed: false,
    })
  return {
    ...three,
    choices: { ...three.choices, name: 'fra' },
    repairs: [repair(), ports('m1'), ports('m2')],
  }
}

export const operation = (setup: Setup, overrides: Partial<Operation> = {}): Operation => ({
  id: 'o1',
  connectionId: setup.connectionId ?? '',
  action: { kind: 'swarm.addMachines', setup: setup.id, machines: [], without: [] },
  title: 'Setting up fra-1, fra-2, fra-3',
  commands: [],
  target: { kind: 'cluster', id: null, name: 'swarm' },
  state: 'running',
  progress: null,
  steps: [
    { title: 'Install Docker 29.1.3 on fra-1', state: 'running', detail: 'Unpacking docker.io' },
    ...setup.steps.map(({ title }) => ({ title, state: 'waiting' as const, detail: '' })),
  ],
  ending: 'stop',
  detail: 'Install Docker 29.1.3 on fra-1',
  error: null,
  startedAt: at,
  endedAt: null,
  log: [{ at, text: 'fra-1: Unpacking docker.io' }],
  undo: null,
  ...overrides,
})
