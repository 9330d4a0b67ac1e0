import { describe, expect, it } from 'vitest'
import type { MachineFacts, MachinePlan, SetupChoices } from '../../../shared/model/setup.ts'
import { planOf } from './plan.ts'
import { finding, reachProbe, soundFacts } from '../../../testing/setup/probesFixture.ts'
import { sceneOf, type SceneKnown as Known } from './scene.ts'
import { emptyDocument } from './setupDocument.ts'

const ids = ['fra1', 'fra2', 'fra3', 'fra4']
const plan = (role: 'manager' | 'worker', advertise: string | null = null): MachinePlan => ({
  role,
  advertise,
})

/** Healthy servers that are not in a swarm and have passed all checks. */
function known(choices: Partial<SetupChoices> = {}, more: Partial<Known> = {}): Known {
  const checks = ids.map((id, n) => ({
    machineId: id,
    state: 'done' as const,
    step: '',
    at: '2026-01-01T00:00:00.000Z',
    facts: soundFacts(id, `10.0.0.${n + 1}`),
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
    own: checks,
    checking: false,
    reach: [reachProbe('fra1', 'fra2', 'data')],
    existing: { managers: 0, workers: 0 },
    nodeAddresses: [],
    secretsMissing: [],
    takenNames: [],
    previous: null,
    begun: new Set(),
    repairs: [],
    ...more,
  }
}

const commandsOf = (given: Known): string[] => planOf(sceneOf(given)).flatMap(({ commands }) => commands)

describe('the plan', () => {
  const textOf = (...given: Parameters<typeof planOf>): string =>
    planOf(...given)
      .flatMap(({ id, title, commands, needs }) => [
        `${id}: ${title}`,
        `  after ${needs.join(', ') || 'nothing'}`,
        ...commands.map((command) => `  $ ${command}`),
      ])
      .join('\n')

  it('covers a new swarm with every option set and a skipped server', () => {
    const scene = sceneOf(
      known({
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
    expect(textOf(scene, [repair], new Set(['fra3']))).toMatchInlineSnapshot(`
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
        $ docker service rm swarmdeck-verify-abcdefgh
        $ docker network rm swarmdeck-verify-abcdefgh
        $ # only on a new node that the others cannot reach: sudo systemctl restart docker
      lock: Turn autolock on
        after verify
        $ docker swarm update --autolock=true"
    `)
  })

  it('uses a placeholder for the manager address when joining an existing swarm', () => {
    const joining = { kind: 'join', existing: { managers: 3, workers: 2 } } as const
    const machines = known().choices.machines.slice(0, 2)
    const given = known({ machines, plans: { fra1: plan('manager') }, verifyImage: null }, joining)
    expect(textOf(sceneOf(given))).toMatchInlineSnapshot(`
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
    const { options } = known().choices
    expect(commandsOf(known({ options: { ...options, subnetSize: 20 } }))).toContain(
      'docker swarm init --advertise-addr 10.0.0.1 --default-addr-pool 10.0.0.0/8 --default-addr-pool-mask-length 20',
    )
  })

  describe('the test network', () => {
    type Addresses = MachineFacts['addresses']
    const eth0 = (own: Addresses, mtu: number): Addresses => own.map((each) => ({ ...each, mtu }))
    /** Returns the network's MTU option, or null if it uses Docker's default. */
    const mtu = (addressesOf: (id: string, own: Addresses) => Addresses, more: Partial<Known> = {}) => {
      const given = known({}, more)
      const checks = given.checks.map((check) => ({
        ...check,
        facts: check.facts && {
          ...check.facts,
          addresses: addressesOf(check.machineId, check.facts.addresses),
        },
      }))
      const own = checks.filter(({ machineId }) => ids.includes(machineId))
      const made = commandsOf({ ...given, checks, own }).find((line) => line.includes('network create'))
      return /--opt com\.docker\.network\.driver\.mtu=(\d+) /.exec(made ?? expect.fail())?.[1] ?? null
    }

    it('uses the smallest MTU among the servers if it is below 1500', () => {
      const second = (other: number) => mtu((id, own) => eth0(own, id === 'fra2' ? other : 9000))
      expect([second(1450), second(1500)]).toEqual(['1450', null])
    })

    it('uses the MTU of the advertised interface, not of the default route', () => {
      const publicAndWireGuard = (id: string, own: Addresses): Addresses => [
        { address: `203.0.${id.slice(-1)}.9`, interface: 'eth0', mtu: 1500, defaultRoute: true },
        ...own.map((each) => ({ ...each, interface: 'wg0', mtu: 1420, defaultRoute: false })),
      ]
      expect(mtu(publicAndWireGuard)).toBe('1420')
    })

    it('includes the MTU of existing nodes', () => {
      const [first] = known().checks
      const checks = [...known().checks, { ...(first ?? expect.fail()), machineId: 'node:old' }]
      const joining: Partial<Known> = { kind: 'join', existing: { managers: 1, workers: 0 }, checks }
      expect(mtu((id, own) => eth0(own, id === 'node:old' ? 1450 : 1500), joining)).toBe('1450')
    })
  })
})

describe('a setup that is not ready', () => {
  const check = (id: string, more: object) =>
    known().checks.map((each) => (each.machineId === id ? { ...each, ...more } : each))
  const refusals: ReadonlyArray<readonly [string, Known, string, string]> = [
    ['has no servers', known({ machines: [] }), 'choices.machines', 'no servers'],
    ['is being checked', known({}, { checking: true }), 'checks', 'still in progress'],
    ['has a taken name', known({}, { takenNames: ['PROD'] }), 'choices.name', 'named prod'],
    ['lacks a password', known({}, { secretsMissing: ['fra2'] }), 'secretsMissing', 'fra2'],
    [
      'has an unchecked server',
      known({}, { checks: known().checks.slice(1) }),
      'checks',
      'fra1 has not been checked yet',
    ],
    [
      'has a blocking finding',
      known(
        {},
        {
          checks: check('fra3', {
            findings: [finding({ severity: 'blocking', text: 'Docker does not run' })],
          }),
        },
      ),
      'checks',
      'fra3: Docker does not run.',
    ],
    ['could not inspect a server', known({}, { checks: check('fra3', { facts: null }) }), 'checks', 'fra3'],
    ['has no connectivity results', known({}, { reach: [] }), 'reach', 'not been tested'],
    [
      'advertises an unassigned address',
      known({ plans: { fra2: plan('worker', '10.9.9.9') } }),
      'choices.plans.fra2.advertise',
      'fra2 has no address 10.9.9.9; it has 10.0.0.2.',
    ],
    [
      'has no manager',
      known({ plans: Object.fromEntries(ids.map((id) => [id, plan('worker')])) }),
      'choices.plans',
      'at least one',
    ],
  ]
  it.each(refusals)('reports the field to fix if it %s', (_, given, field, message) => {
    expect(() => sceneOf(given)).toThrow(
      expect.objectContaining({ code: 'setup.notReady', field, message: expect.stringContaining(message) }),
    )
  })

  it('is ready with warnings, and with an even number of managers', () => {
    const warned = check('fra3', { findings: [finding({ about: 'clock', severity: 'warning' })] })
    const even = known(
      { plans: Object.fromEntries(ids.map((id) => [id, plan('manager')])) },
      { checks: warned },
    )
    expect(sceneOf(even).machines.map(({ role }) => role)).toEqual([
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
  const machines = known().choices.machines.slice(0, 1)
  const checks = known().checks.map((check) => ({ ...check, facts: soundFacts('fra1', '', { addresses }) }))
  const joining = { kind: 'join', own: checks.slice(0, 1), checks, nodeAddresses: ['10.0.0.2'] } as const
  expect(sceneOf(known({ machines }, joining)).machines[0]?.address).toBe('10.0.0.5')
})

describe('resuming', () => {
  it('keeps the roles of started servers and needs no new check', () => {
    const before = sceneOf(known())
    const later = known(
      { plans: { fra1: plan('worker'), fra4: plan('manager') } },
      { checks: [], own: [], reach: [], previous: before, begun: new Set(['fra1', 'fra4']) },
    )
    const scene = sceneOf(later)
    expect(scene.first).toBe('fra1')
    expect(scene.machines.map(({ role }) => role)).toEqual(['manager', 'manager', 'manager', 'worker'])
  })

  describe('with some servers rechecked', () => {
    const before = sceneOf(known())
    /** Only the given servers have check results. Their default route uses the public address. */
    const checkedAgain = (inside: Readonly<Record<string, string>>, more: Partial<SetupChoices> = {}) => {
      const checks = known().checks.flatMap((check) => {
        const address = inside[check.machineId]
        if (address === undefined) return []
        const addresses = [
          { address: '5.75.1.9', interface: 'eth0', mtu: 1500, defaultRoute: true },
          { address, interface: 'eth1', mtu: 1500, defaultRoute: false },
        ]
        return [{ ...check, facts: soundFacts(check.machineId, address, { addresses }) }]
      })
      return known(more, { checks, own: checks, previous: before })
    }
    const addresses = (given: Known) => sceneOf(given).machines.map(({ address }) => address)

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
      const given = checkedAgain({ fra4: '10.0.0.4' })
      const previous = { ...before, machines: before.machines.filter(({ id }) => id !== 'fra4') }
      expect(addresses({ ...given, previous })[3]).toBe('10.0.0.4')
    })
  })
})
