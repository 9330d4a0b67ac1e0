import { describe, expect, it } from 'vitest'
import type { MachineFinding, MachineCheck, MachineFacts } from '#shared/model/setup/setup.ts'
import { compareMachines } from './compareServers.ts'
import { respondingEngine, loadInspection, type EngineOptions } from '#testing/setup/inspectionFixture.ts'
import { findingsOf } from './machine/inspectMachine.ts'
import type { ComparisonContext } from './probes.ts'

/** A healthy server with a unique address, unless overridden. */
function check(
  id: string,
  engineOptions: EngineOptions = {},
  overrides: Partial<MachineFacts> = {},
): MachineCheck {
  const number = Number(id.slice(1))
  const inspection = loadInspection('debianSid', respondingEngine({ id: `engine-${id}`, ...engineOptions }))
  const address = { address: `192.168.7.${number}`, interface: 'eth0', mtu: 1500, defaultRoute: true }
  const facts = { ...inspection.reading.facts, hostname: `fra-${number}`, addresses: [address], ...overrides }
  const findings = findingsOf({ ...inspection, machineId: id, reading: { ...inspection.reading, facts } })
  return { machineId: id, state: 'done', step: '', at: '2026-01-01T00:00:00Z', facts, findings }
}
const findingFor = (
  checks: readonly MachineCheck[],
  id: string,
  about: MachineFinding['about'],
  context: ComparisonContext = { targetSwarmId: null },
): MachineFinding | undefined =>
  compareMachines(checks, context)
    .get(id)
    ?.find((each) => each.about === about)

describe('comparing servers', () => {
  it('finds no problems among distinct, healthy servers', () => {
    const found = [
      ...compareMachines([check('m1'), check('m2'), check('m3')], { targetSwarmId: null }).values(),
    ].flat()
    expect(found.length).toBeGreaterThan(0)
    expect(found.filter(({ severity }) => severity !== 'fine')).toEqual([])
  })

  it('detects clones and offers to generate a new engine ID', () => {
    const checks = [check('m1', { id: 'same' }), check('m2', { id: 'same' }), check('m3')]
    const found = findingFor(checks, 'm1', 'identity')
    expect(found).toMatchObject({
      severity: 'blocking',
      text: 'This server has the same Docker engine ID as fra-2',
    })
    expect(found?.remedies[0]?.commands).toEqual([
      'data=$(docker info --format "{{.DockerRootDir}}")',
      'service docker stop',
      'rm -f "$data/engine-id" /etc/docker/key.json',
      'update-rc.d docker defaults',
      'service docker status >/dev/null 2>&1 || service docker start',
      `timeout 30 sh -c 'until docker info >/dev/null 2>&1; do sleep 1; done'`,
    ])
    expect(findingFor(checks, 'm3', 'identity')?.severity).toBe('fine')
  })

  it('detects a server that is listed twice', () => {
    const duplicate = { ...check('m1', { id: 'same' }), machineId: 'm9' }
    const found = findingFor([check('m1', { id: 'same' }), duplicate], 'm9', 'identity')
    expect(found).toMatchObject({ severity: 'blocking', remedies: [] })
    expect(found?.text).toContain('also listed as 192.168.7.1')
  })

  it('warns about duplicate hostnames', () => {
    const checks = [
      check('m1', {}, { hostname: 'debian' }),
      check('m2', {}, { hostname: 'debian' }),
      check('m3'),
    ]
    expect(findingFor(checks, 'm2', 'hostname')).toMatchObject({
      severity: 'warning',
      text: 'The hostname debian is also used by another server',
    })
    expect(findingFor(checks, 'm2', 'hostname')?.remedies[0]?.commands).toContain('hostname debian-2')
    expect(findingFor(checks, 'm3', 'hostname')?.severity).toBe('fine')
  })

  it('compares clocks with this computer, unless most servers agree on a different time', () => {
    const ahead = [check('m1'), check('m2', {}, { clockOffsetMs: 95_000 })]
    expect(findingFor(ahead, 'm2', 'clock')).toMatchObject({
      severity: 'blocking',
      text: 'The clock is 95 s ahead',
    })
    expect(findingFor(ahead, 'm1', 'clock')?.severity).toBe('fine')

    const wrongLocalClock = [
      check('m1', {}, { clockOffsetMs: 60_000 }),
      check('m2', {}, { clockOffsetMs: 60_040 }),
      check('m3', {}, { clockOffsetMs: 52_000 }),
    ]
    expect(findingFor(wrongLocalClock, 'm1', 'clock')?.severity).toBe('fine')
    expect(findingFor(wrongLocalClock, 'm1', 'clock')?.text).toContain('differs from this computer’s clock')
    const behind = findingFor(wrongLocalClock, 'm3', 'clock')
    expect(behind).toMatchObject({ severity: 'warning', text: 'The clock is 8 s behind the other servers' })
  })

  it('trusts a synchronized clock more than this computer, and never sets it', () => {
    const synchronized = check('m1', {}, { clockOffsetMs: 60_000, isClockSynchronized: true })
    expect(findingFor([synchronized], 'm1', 'clock')?.severity).toBe('fine')
    const drifting = check('m2', {}, { clockOffsetMs: 52_000 })
    expect(findingFor([synchronized, drifting], 'm2', 'clock')?.remedies).toMatchObject([
      { label: 'Set the clock 8 s forward' },
    ])
    expect(findingFor([synchronized, check('m2')], 'm1', 'clock')).toMatchObject({
      severity: 'warning',
      remedies: [],
    })
  })

  const behindNat = (id: string, second: string | null): MachineCheck =>
    check(
      id,
      {},
      {
        addresses: [
          { address: '10.0.2.15', interface: 'eth0', mtu: 1500, defaultRoute: true },
          ...(second === null
            ? []
            : [{ address: second, interface: 'eth1', mtu: 1500, defaultRoute: false }]),
        ],
      },
    )
  it('suggests a unique address for servers that share a NAT address', () => {
    const checks = [behindNat('m1', '192.168.56.11'), behindNat('m2', '192.168.56.12')]
    expect(findingFor(checks, 'm1', 'address')).toMatchObject({
      severity: 'warning',
      text: '10.0.2.15 is also used by fra-2, but this server has a unique address on eth1: 192.168.56.11',
    })
    expect(findingFor([behindNat('m1', null), behindNat('m2', null)], 'm1', 'address')?.severity).toBe(
      'blocking',
    )
  })

  it.each([
    ['10.0.0.7/24', false, {}, 'warning'],
    ['10.20.0.5/24', false, {}, undefined],
    ['10.0.0.7/24', false, { addressPools: ['172.30.0.0/16'] }, undefined],
    ['10.0.0.7/24', false, { targetSwarmId: 'c1' }, undefined],
    ['10.0.1.0/24', true, {}, 'blocking'],
    ['10.0.0.0/24', true, { targetSwarmId: 'c1' }, 'blocking'],
    ['10.0.9.0/24', true, { targetSwarmId: 'c1' }, 'warning'],
  ])('compares %s (Docker network: %s) with the pool of %j', (subnet, isDocker, context, severity) => {
    const checks = [check('m1', {}, { subnets: [{ subnet, name: 'office', isDocker }] })]
    expect(findingFor(checks, 'm1', 'subnets', { targetSwarmId: null, ...context })?.severity).toBe(severity)
  })

  it('blocks an IPv6 address if Docker is too old for overlay networks over IPv6', () => {
    const ipv6 = { address: 'fd00:7::1', interface: 'eth0', mtu: 1500, defaultRoute: false }
    const found = (version: string, context?: ComparisonContext) =>
      findingFor([check('m1', { version }, { addresses: [ipv6] }), check('m2')], 'm1', 'address', context)
    expect(found('24.0.9')).toMatchObject({
      severity: 'blocking',
      text: 'The server would advertise fd00:7::1, but Docker 24.0.9 does not support overlay networks over IPv6',
      remedies: [{ label: 'Upgrade Docker', runnable: false }],
    })
    expect(found('25.0.0')?.severity).toBe('fine')
    expect(
      found('20.10.24', { targetSwarmId: null, addresses: new Map([['m1', '10.20.0.1']]) })?.severity,
    ).toBe('fine')
  })

  it('reports the MTU of the advertised interface without a warning', () => {
    const two = (id: string): MachineCheck => {
      const number = id.slice(1)
      const eth0 = { address: `203.0.113.${number}`, interface: 'eth0', mtu: 1500, defaultRoute: true }
      const wg0 = { address: `10.8.0.${number}`, interface: 'wg0', mtu: 1420, defaultRoute: false }
      return check(id, {}, { addresses: [eth0, wg0] })
    }
    const addresses = new Map([
      ['m1', '10.8.0.1'],
      ['m2', '10.8.0.2'],
    ])
    const found = findingFor([two('m1'), two('m2')], 'm1', 'mtu', { targetSwarmId: null, addresses })
    expect(found).toMatchObject({ severity: 'fine', text: 'MTU 1420' })
  })

  it('warns about mixed architectures and mentions old Docker versions', () => {
    const checks = [check('m1', { version: '20.10.24' }), check('m2', {}, { architecture: 'aarch64' })]
    expect(findingFor(checks, 'm1', 'system')).toMatchObject({ severity: 'warning' })
    expect(findingFor(checks, 'm1', 'dockerVersion')).toMatchObject({
      severity: 'fine',
      text: 'Docker 20.10.24, API 1.52; another server runs 29.1.3',
    })
  })

  it.each([
    [['28.5.2'], 'warning'],
    [['29.0.0'], 'fine'],
    [undefined, 'fine'],
  ])('rates Docker 29.1.3 beside encrypted networks on %j as %s', (encryptingVersions, severity) => {
    const checks = [check('m1', { version: '29.1.3' })]
    expect(
      findingFor(checks, 'm1', 'dockerVersion', { targetSwarmId: 's', encryptingVersions })?.severity,
    ).toBe(severity)
  })

  const member = (state: 'active' | 'locked', cluster: string | null): EngineOptions => ({
    swarm: {
      LocalNodeState: state,
      NodeID: 'n7',
      ControlAvailable: false,
      Cluster: cluster === null ? null : { ID: cluster },
    },
  })
  it('accepts members of the target swarm and blocks members of any other', () => {
    const context = { targetSwarmId: 'ours', members: new Set(['n7']) }
    expect(
      findingFor([check('m1', member('active', 'ours'))], 'm1', 'swarm', { targetSwarmId: 'ours' })?.severity,
    ).toBe('fine')
    expect(findingFor([check('m1', member('active', null))], 'm1', 'swarm', context)?.severity).toBe('fine')
    expect(
      findingFor([check('m1', member('active', 'theirs'))], 'm1', 'swarm', { targetSwarmId: 'ours' }),
    ).toMatchObject({
      severity: 'blocking',
      text: 'Already a worker of another swarm, theirs',
    })
    expect(
      findingFor([check('m1', member('active', null))], 'm1', 'swarm', { targetSwarmId: 'ours' })?.severity,
    ).toBe('blocking')
    expect(findingFor([check('m1', member('locked', 'ours'))], 'm1', 'swarm', context)?.severity).toBe(
      'blocking',
    )
  })

  it('returns the same findings after they are merged into the checks', () => {
    const checks = [check('m1', { id: 'same' }), check('m2', { id: 'same' }, { clockOffsetMs: 5000 })]
    const first = compareMachines(checks, { targetSwarmId: null })
    const merged = checks.map((each) => {
      const overrides = first.get(each.machineId) ?? []
      const kept = each.findings.filter(({ about }) => !overrides.some((one) => one.about === about))
      return { ...each, findings: [...kept, ...overrides] }
    })
    expect(compareMachines(merged, { targetSwarmId: null })).toEqual(first)
  })

  it('skips servers that could not be inspected', () => {
    const unreachable = { ...check('m2'), facts: null, findings: [] }
    expect([...compareMachines([check('m1'), unreachable], { targetSwarmId: null }).keys()]).toEqual(['m1'])
  })
})
