import { expect, it } from 'vitest'
import type { MachineFinding, MachineCheck, MachineFacts } from '#shared/model/setup/setup.ts'
import { swarmOptions } from '#shared/model/setup/setup.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { fakeProbes, healthyFacts } from '#testing/setup/probesFixture.ts'
import { stub } from '#testing/stub.ts'
import { MultiServerChecker } from './multiServerChecker.ts'

const states: ReadonlyArray<MachineFacts['swarm']['state']> = ['inactive', 'pending', 'active']

async function probeServers(hostnames: readonly string[]) {
  const probes = fakeProbes(async () => ({ facts: null, findings: [] }))
  const address = (index: number) => `10.0.0.${index + 1}`
  const found = states.map((state, index): MachineCheck => {
    const facts = healthyFacts(hostnames[index] ?? '', address(index))
    return {
      machineId: state,
      state: 'done',
      step: '',
      at: null,
      facts: { ...facts, swarm: { ...facts.swarm, state } },
      findings: [],
    }
  })
  const checker = new MultiServerChecker({
    probes,
    log: () => {},
    host: () => fakeHost({}),
    context: () => ({
      machineIds: states,
      addresses: new Map(states.map((state, index) => [state, address(index)])),
      managers: new Set(),
      options: swarmOptions.parse({}),
      partialSwarm: null,
    }),
    readExistingSwarm: async () => null,
    onChange: () => {},
  })
  await checker.start(found)
  return probes.lastProbed()
}

it('adds the address to the names of clones', async () => {
  const servers = await probeServers(['debian', 'debian', 'nas'])
  expect(servers.map(({ name }) => name)).toEqual(['debian (10.0.0.1)', 'debian (10.0.0.2)', 'nas'])
})

it('treats a partially joined server as a member, so that probes do not bind its ports', async () => {
  expect((await probeServers(states)).map(({ id, member }) => [id, member])).toEqual([
    ['inactive', false],
    ['pending', true],
    ['active', true],
  ])
})

it('warns but does not block if no existing node is reachable', async () => {
  const facts = healthyFacts('m1', '10.0.0.1')
  const checker = new MultiServerChecker({
    probes: fakeProbes(async () => ({ facts: null, findings: [] })),
    log: () => {},
    host: () => fakeHost({}),
    context: () => ({
      machineIds: ['m1'],
      addresses: new Map([['m1', '10.0.0.1']]),
      managers: new Set(),
      options: swarmOptions.parse({}),
      partialSwarm: null,
    }),
    readExistingSwarm: async () => ({
      swarmId: 's',
      dataPathPort: 4789,
      nodeIds: ['n1'],
      addresses: [],
      members: [],
    }),
    onChange: () => {},
  })
  await checker.start([{ machineId: 'm1', state: 'done', step: '', at: null, facts, findings: [] }])
  expect([checker.isAlone, checker.reach]).toEqual([true, []])
  expect(checker.findings('m1').at(-1)).toMatchObject({ about: 'reachability', severity: 'warning' })
})

it('does not test a server against its own node entry, or at all if the manager has lost its address', async () => {
  const healthy = healthyFacts('m1', '10.0.0.1')
  const facts = { ...healthy, swarm: { ...healthy.swarm, nodeId: 'own' } }
  const listProbed = async (findings: MachineFinding[]) => {
    const probes = fakeProbes(async () => ({ facts: null, findings: [] }))
    const members = ['node:own', 'node:other'].map((id) => ({ id, name: id }))
    await new MultiServerChecker({
      probes,
      log: () => {},
      host: () => fakeHost({}),
      context: () => stub({ addresses: new Map([['m1', '10.0.0.1']]), managers: new Set(), options: {} }),
      readExistingSwarm: async () =>
        stub({ dataPathPort: 4789, nodeIds: [], members, findings: new Map([['m1', findings]]) }),
      onChange: () => {},
    }).start([{ machineId: 'm1', state: 'done', step: '', at: null, facts, findings: [] }])
    return probes.lastProbed().map(({ id }) => id)
  }
  expect(await listProbed([])).toEqual(['m1', 'node:other'])
  expect(await listProbed([stub({ about: 'managerAddress', severity: 'blocking' })])).toEqual([])
})

it('does not retest connectivity when only the address pools change', async () => {
  const probes = fakeProbes(async () => ({ facts: null, findings: [] }))
  let options = swarmOptions.parse({})
  const ids = ['m1', 'm2']
  const addresses = new Map(ids.map((id, index) => [id, `10.0.0.${index + 1}`]))
  const done = ids.map((machineId): MachineCheck => {
    const facts = healthyFacts(machineId, addresses.get(machineId) ?? '')
    return { machineId, state: 'done', step: '', at: null, facts, findings: [] }
  })
  const checker = new MultiServerChecker({
    probes,
    log: () => {},
    host: () => fakeHost({}),
    context: () => ({ machineIds: ids, addresses, managers: new Set(), options, partialSwarm: null }),
    readExistingSwarm: async () => null,
    onChange: () => {},
  })
  await checker.start(done)
  const tries = probes.calls.length
  options = swarmOptions.parse({ addressPools: ['10.200.0.0/16'] })
  checker.refresh(done)
  expect(checker.busy).toBe(false)
  expect(probes.calls).toHaveLength(tries)
})
