import { describe, expect, it } from 'vitest'
import type { MachineFacts, MachinePlan, SetupChoices } from '#shared/model/setup/setup.ts'
import { planSteps } from './plan.ts'
import { finding, reachProbe, healthyFacts } from '#testing/setup/probesFixture.ts'
import { buildRunSpec, recommendationOf, type RunSpecInput } from './buildSwarmConfig.ts'
import { emptyDocument } from './setupDocument.ts'

const ids = ['fra1', 'fra2', 'fra3', 'fra4']
const plan = (role: 'manager' | 'worker', advertise: string | null = null): MachinePlan => ({
  role,
  advertise,
})

/** Healthy servers that are not in a swarm and have passed all checks. */
function createInput(
  choices: Partial<SetupChoices> = {},
  overrides: Partial<RunSpecInput> = {},
): RunSpecInput {
  const checks = ids.map((id, n) => ({
    machineId: id,
    state: 'done' as const,
    step: '',
    at: '2026-01-01T00:00:00.000Z',
    facts: healthyFacts(id, `10.0.0.${n + 1}`),
    findings: [finding({})],
  }))
  return {
    setupId: 'abcdefgh-1234',
    kind: 'new',
    connectionId: null,
    choices: {
      ...emptyDocument('prod', null).choices,
      machines: ids.map((id) => ({ id, way: { kind: 'shared', host: id } })),
      ...choices,
    },
    checks,
    localChecks: checks,
    checking: false,
    reach: [reachProbe('fra1', 'fra2', 'data')],
    existing: { managers: 0, workers: 0 },
    nodeAddresses: [],
    secretsMissing: [],
    takenNames: [],
    previous: null,
    startedIds: new Set(),
    repairs: [],
    ...overrides,
  }
}

const commandsOf = (input: RunSpecInput): string[] =>
  planSteps(buildRunSpec(input)).flatMap(({ commands }) => commands)

it.each([
  ['blocking', { runnable: true }, true],
  ['warning', { runnable: true }, true],
  ['blocking', { runnable: false }, false],
  ['blocking', { runnable: true, destructive: true }, false],
] as const)('a server with a %s finding and the fix %j is a manager: %s', (severity, fix, isManager) => {
  const input = createInput()
  const remedies = [
    { id: 'liveRestore.off', machineId: 'fra1', label: 'Fix', commands: [], note: '', ...fix },
  ]
  const localChecks = input.checks.map((check) =>
    check.machineId === 'fra1' ? { ...check, findings: [finding({ severity, remedies })] } : check,
  )
  expect(recommendationOf({ ...input, localChecks }).managers.includes('fra1')).toBe(isManager)
})

describe('the plan', () => {
  const textOf = (...input: Parameters<typeof planSteps>): string =>
    planSteps(...input)
      .flatMap(({ id, title, commands, needs }) => [
        `${id}: ${title}`,
        `  after ${needs.join(', ') || 'nothing'}`,
        ...commands.map((command) => `  $ ${command}`),
      ])
      .join('\n')

  it('covers a new swarm with every option set and a skipped server', () => {
    const spec = buildRunSpec(
      createInput({
        plans: { fra1: plan('manager'), fra2: plan('manager'), fra3: plan('manager'), fra4: plan('worker') },
        options: { addressPools: ['10.20.0.0/16'], subnetSize: 26, dataPathPort: 5789, autolock: true },
      }),
    )
    const repair = {
      id: 'fra2/docker',
      machineId: 'fra2',
      label: 'Install Docker',
      title: 'Install Docker on fra2',
      commands: ['apt-get install docker.io'],
      note: '',
      finding: 'Docker is not installed',
      needed: true,
      chosen: true,
    }
    expect(textOf(spec, [repair], new Set(['fra3']))).toMatchInlineSnapshot(`
      "prepare:fra2/docker: Install Docker on fra2
        after nothing
        $ apt-get install docker.io
      preflight: Check all servers
        after prepare:fra2/docker
        $ docker info
      init:fra1: Create the swarm on fra1
        after preflight
        $ docker swarm init --advertise-addr 10.0.0.1 --default-addr-pool 10.20.0.0/16 --default-addr-pool-mask-length 26 --data-path-port 5789
      leaveOut:fra3: Continue without fra3
        after init:fra1
        $ docker node rm --force fra3
      join:fra2: Join fra2 as a manager
        after leaveOut:fra3
        $ docker swarm join --token SWMTKN-1-… --advertise-addr 10.0.0.2 10.0.0.1:2377
      join:fra4: Join fra4 as a worker
        after leaveOut:fra3
        $ docker swarm join --token SWMTKN-1-… --advertise-addr 10.0.0.4 10.0.0.1:2377
      verify: Test the network between all nodes
        after leaveOut:fra3, join:fra2, join:fra4
        $ docker node ls
        $ docker network create --driver overlay swarmdeck-verify-abcdefgh
        $ docker service create --name swarmdeck-verify-abcdefgh --mode global --endpoint-mode dnsrr --network swarmdeck-verify-abcdefgh busybox:1.37 httpd -f -p 8080 -h /tmp/w
        $ docker service create --name swarmdeck-verify-abcdefgh-mesh --publish FREE_PORT:8080 --network swarmdeck-verify-abcdefgh busybox:1.37 httpd -f -p 8080 -h /tmp/w
        $ docker service rm swarmdeck-verify-abcdefgh swarmdeck-verify-abcdefgh-mesh
        $ docker network rm swarmdeck-verify-abcdefgh
        $ # only on a new node that the others cannot reach: sudo systemctl restart docker
      lock: Turn autolock on
        after verify
        $ docker swarm update --autolock=true"
    `)
  })

  it('uses a placeholder for the manager address when joining an existing swarm', () => {
    const joining = { kind: 'join', existing: { managers: 3, workers: 2 } } as const
    const machines = createInput().choices.machines.slice(0, 2)
    const input = createInput({ machines, plans: { fra1: plan('manager') }, verifyImage: null }, joining)
    expect(textOf(buildRunSpec(input))).toMatchInlineSnapshot(`
      "preflight: Check all servers
        after nothing
        $ docker info
        $ docker node ls
      join:fra1: Join fra1 as a manager
        after preflight
        $ docker swarm join --token SWMTKN-1-… --advertise-addr 10.0.0.1 MANAGER:2377
      join:fra2: Join fra2 as a worker
        after preflight
        $ docker swarm join --token SWMTKN-1-… --advertise-addr 10.0.0.2 MANAGER:2377
      verify: Check that all nodes are ready
        after preflight, join:fra1, join:fra2
        $ docker node ls"
    `)
  })

  it('passes the default pool with a custom subnet size, which Docker would otherwise ignore', () => {
    const { options } = createInput().choices
    expect(commandsOf(createInput({ options: { ...options, subnetSize: 20 } }))).toContain(
      'docker swarm init --advertise-addr 10.0.0.1 --default-addr-pool 10.0.0.0/8 --default-addr-pool-mask-length 20',
    )
  })

  describe('the fallback MTU of the network test', () => {
    type Addresses = MachineFacts['addresses']
    const eth0 = (own: Addresses, mtu: number): Addresses => own.map((each) => ({ ...each, mtu }))
    const mtu = (
      addressesOf: (id: string, own: Addresses) => Addresses,
      overrides: Partial<RunSpecInput> = {},
    ) => {
      const input = createInput({}, overrides)
      const checks = input.checks.map((check) => ({
        ...check,
        facts: check.facts && {
          ...check.facts,
          addresses: addressesOf(check.machineId, check.facts.addresses),
        },
      }))
      const own = checks.filter(({ machineId }) => ids.includes(machineId))
      return buildRunSpec({ ...input, checks, localChecks: own }).mtu
    }

    it('uses the smallest MTU among the servers if it is below 1500', () => {
      const second = (other: number) => mtu((id, own) => eth0(own, id === 'fra2' ? other : 9000))
      expect([second(1450), second(1500)]).toEqual([1450, null])
    })

    it('uses the MTU of the advertised interface, not of the default route', () => {
      const publicAndWireGuard = (id: string, own: Addresses): Addresses => [
        { address: `203.0.${id.slice(-1)}.9`, interface: 'eth0', mtu: 1500, defaultRoute: true },
        ...own.map((each) => ({ ...each, interface: 'wg0', mtu: 1420, defaultRoute: false })),
      ]
      expect(mtu(publicAndWireGuard)).toBe(1420)
    })

    it('includes the MTU of existing nodes', () => {
      const [first] = createInput().checks
      const checks = [...createInput().checks, { ...(first ?? expect.fail()), machineId: 'node:old' }]
      const joining: Partial<RunSpecInput> = { kind: 'join', existing: { managers: 1, workers: 0 }, checks }
      expect(mtu((id, own) => eth0(own, id === 'node:old' ? 1450 : 1500), joining)).toBe(1450)
    })
  })
})

describe('a setup that is not ready', () => {
  const check = (id: string, overrides: object) =>
    createInput().checks.map((each) => (each.machineId === id ? { ...each, ...overrides } : each))
  const cases: ReadonlyArray<readonly [string, RunSpecInput, string, string]> = [
    ['has no servers', createInput({ machines: [] }), 'choices.machines', 'no servers'],
    ['is being checked', createInput({}, { checking: true }), 'checks', 'still in progress'],
    ['has a taken name', createInput({}, { takenNames: ['PROD'] }), 'choices.name', 'named prod'],
    ['lacks a password', createInput({}, { secretsMissing: ['fra2'] }), 'secretsMissing', 'fra2'],
    [
      'has an unchecked server',
      createInput({}, { checks: createInput().checks.slice(1) }),
      'checks',
      'fra1 has not been checked yet',
    ],
    [
      'has a blocking finding',
      createInput(
        {},
        {
          checks: check('fra3', {
            findings: [finding({ severity: 'blocking', text: 'Docker is not running' })],
          }),
        },
      ),
      'checks',
      'fra3: Docker is not running.',
    ],
    [
      'could not inspect a server',
      createInput({}, { checks: check('fra3', { facts: null }) }),
      'checks',
      'fra3',
    ],
    ['has no connectivity results', createInput({}, { reach: [] }), 'reach', 'not been tested'],
    [
      'advertises an unassigned address',
      createInput({ plans: { fra2: plan('worker', '10.9.9.9') } }),
      'choices.plans.fra2.advertise',
      'fra2 does not have the address 10.9.9.9. Available addresses: 10.0.0.2. To join servers behind separate NATs, connect them with a VPN first.',
    ],
    [
      'has no manager',
      createInput({ plans: Object.fromEntries(ids.map((id) => [id, plan('worker')])) }),
      'choices.plans',
      'at least one',
    ],
  ]
  it.each(cases)('reports the field to fix if it %s', (_, input, field, message) => {
    expect(() => buildRunSpec(input)).toThrow(
      expect.objectContaining({ code: 'setup.notReady', field, message: expect.stringContaining(message) }),
    )
  })

  it('is ready with warnings, and with an even number of managers', () => {
    const warned = check('fra3', { findings: [finding({ about: 'clock', severity: 'warning' })] })
    const even = createInput(
      { plans: Object.fromEntries(ids.map((id) => [id, plan('manager')])) },
      { checks: warned },
    )
    expect(buildRunSpec(even).machines.map(({ role }) => role)).toEqual([
      'manager',
      'manager',
      'manager',
      'manager',
    ])
  })
})

it('puts a joining server on the network of the existing nodes', () => {
  const addresses = [
    { address: '5.75.1.9', interface: 'eth0', mtu: 1500, defaultRoute: true },
    { address: '10.0.0.5', interface: 'eth1', mtu: 1500, defaultRoute: false },
  ]
  const machines = createInput().choices.machines.slice(0, 1)
  const checks = createInput().checks.map((check) => ({
    ...check,
    facts: healthyFacts('fra1', '', { addresses }),
  }))
  const joining = {
    kind: 'join',
    localChecks: checks.slice(0, 1),
    checks,
    nodeAddresses: ['10.0.0.2'],
  } as const
  expect(buildRunSpec(createInput({ machines }, joining)).machines[0]?.address).toBe('10.0.0.5')
})

describe('resuming', () => {
  it('keeps the roles of started servers and needs no new check', () => {
    const before = buildRunSpec(createInput())
    const later = createInput(
      { plans: { fra1: plan('worker'), fra4: plan('manager') } },
      { checks: [], localChecks: [], reach: [], previous: before, startedIds: new Set(['fra1', 'fra4']) },
    )
    const spec = buildRunSpec(later)
    expect(spec.first).toBe('fra1')
    expect(spec.machines.map(({ role }) => role)).toEqual(['manager', 'manager', 'manager', 'worker'])
  })

  it('ignores the failed check of a skipped server', () => {
    const input = createInput()
    const checks = input.checks.map((each) => (each.machineId === 'fra1' ? { ...each, facts: null } : each))
    const later = { ...input, checks, previous: buildRunSpec(input) }
    expect(() => buildRunSpec(later)).toThrow('could not be inspected')
    expect(buildRunSpec({ ...later, skippedIds: ['fra1'] }).first).toBe('fra2')
  })

  describe('with some servers rechecked', () => {
    const before = buildRunSpec(createInput())
    /** Only the given servers have check results. Their default route uses the public address. */
    const checkedAgain = (
      privateAddresses: Readonly<Record<string, string>>,
      overrides: Partial<SetupChoices> = {},
    ) => {
      const checks = createInput().checks.flatMap((check) => {
        const address = privateAddresses[check.machineId]
        if (address === undefined) return []
        const addresses = [
          { address: '5.75.1.9', interface: 'eth0', mtu: 1500, defaultRoute: true },
          { address, interface: 'eth1', mtu: 1500, defaultRoute: false },
        ]
        return [{ ...check, facts: healthyFacts(check.machineId, address, { addresses }) }]
      })
      return createInput(overrides, { checks, localChecks: checks, previous: before })
    }
    const addresses = (input: RunSpecInput) => buildRunSpec(input).machines.map(({ address }) => address)

    it('keeps each address unless the user chooses another', () => {
      expect(addresses(checkedAgain({ fra2: '10.0.0.2' }))).toEqual([
        '10.0.0.1',
        '10.0.0.2',
        '10.0.0.3',
        '10.0.0.4',
      ])
      const chosen = { plans: { fra2: plan('worker', '5.75.1.9') } }
      expect(addresses(checkedAgain({ fra2: '10.0.0.2' }, chosen))[1]).toBe('5.75.1.9')
    })

    it('picks another address on the same network if the old one is gone', () => {
      expect(addresses(checkedAgain({ fra2: '10.0.0.22' }))[1]).toBe('10.0.0.22')
    })

    it('puts a new server on the same network as the others', () => {
      const input = checkedAgain({ fra4: '10.0.0.4' })
      const previous = { ...before, machines: before.machines.filter(({ id }) => id !== 'fra4') }
      expect(addresses({ ...input, previous })[3]).toBe('10.0.0.4')
    })
  })
})
