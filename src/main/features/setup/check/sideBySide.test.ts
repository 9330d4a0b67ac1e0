import { expect, it } from 'vitest'
import type { MachineCheck, MachineFacts } from '../../../../shared/model/setup.ts'
import { swarmOptions } from '../../../../shared/model/setup.ts'
import { fakeHost } from '../../../../testing/docker/fakeHost.ts'
import { fakeProbes, soundFacts } from '../../../../testing/setup/probesFixture.ts'
import { SideBySide } from './sideBySide.ts'

const states: ReadonlyArray<MachineFacts['swarm']['state']> = ['inactive', 'pending', 'active']

it('treats a partially joined server as a member, so that probes do not bind its ports', async () => {
  const probes = fakeProbes(async () => ({ facts: null, findings: [] }))
  const address = (index: number) => `10.0.0.${index + 1}`
  const found = states.map((state, index): MachineCheck => {
    const facts = soundFacts(state, address(index))
    return {
      machineId: state,
      state: 'done',
      step: '',
      at: null,
      facts: { ...facts, swarm: { ...facts.swarm, state } },
      findings: [],
    }
  })
  const sideBySide = new SideBySide({
    probes,
    log: () => {},
    host: () => fakeHost({}),
    scene: () => ({
      machineIds: states,
      addresses: new Map(states.map((state, index) => [state, address(index)])),
      managers: new Set(),
      options: swarmOptions.parse({}),
      begun: null,
    }),
    joined: async () => null,
    onChange: () => {},
  })
  await sideBySide.begin(found)
  expect(probes.reached().map(({ id, member }) => [id, member])).toEqual([
    ['inactive', false],
    ['pending', true],
    ['active', true],
  ])
})

it('warns but does not block if no existing node is reachable', async () => {
  const facts = soundFacts('m1', '10.0.0.1')
  const sideBySide = new SideBySide({
    probes: fakeProbes(async () => ({ facts: null, findings: [] })),
    log: () => {},
    host: () => fakeHost({}),
    scene: () => ({
      machineIds: ['m1'],
      addresses: new Map([['m1', '10.0.0.1']]),
      managers: new Set(),
      options: swarmOptions.parse({}),
      begun: null,
    }),
    joined: async () => ({ swarmId: 's', dataPathPort: 4789, nodeIds: ['n1'], addresses: [], members: [] }),
    onChange: () => {},
  })
  await sideBySide.begin([{ machineId: 'm1', state: 'done', step: '', at: null, facts, findings: [] }])
  expect([sideBySide.isAlone, sideBySide.reach]).toEqual([true, []])
  expect(sideBySide.findings('m1').at(-1)).toMatchObject({ about: 'reachability', severity: 'warning' })
})

it('does not retest connectivity when only the address pools change', async () => {
  const probes = fakeProbes(async () => ({ facts: null, findings: [] }))
  let options = swarmOptions.parse({})
  const ids = ['m1', 'm2']
  const addresses = new Map(ids.map((id, index) => [id, `10.0.0.${index + 1}`]))
  const done = ids.map((machineId): MachineCheck => {
    const facts = soundFacts(machineId, addresses.get(machineId) ?? '')
    return { machineId, state: 'done', step: '', at: null, facts, findings: [] }
  })
  const sideBySide = new SideBySide({
    probes,
    log: () => {},
    host: () => fakeHost({}),
    scene: () => ({ machineIds: ids, addresses, managers: new Set(), options, begun: null }),
    joined: async () => null,
    onChange: () => {},
  })
  await sideBySide.begin(done)
  const tries = probes.asked.length
  options = swarmOptions.parse({ addressPools: ['10.200.0.0/16'] })
  sideBySide.reconsider(done)
  expect(sideBySide.busy).toBe(false)
  expect(probes.asked).toHaveLength(tries)
})
