import { expect, it } from 'vitest'
import { eventually } from '../../../../testing/lab/eventually.ts'
import { fakeProbes, soundFacts } from '../../../../testing/setup/probesFixture.ts'
import { besideSwarm, draftOf, playground } from '../../../../testing/setup/programFixture.ts'

it('puts a joining server on the network of the existing nodes, even if none of them has a connection', async () => {
  const ground = await playground(2)
  const inside = ground.machines.machine('m2').address
  const probes = fakeProbes(async (id) => {
    if (id !== 'm2') throw new Error('no link leads there')
    const addresses = [
      { address: '5.75.1.9', interface: 'eth0', mtu: 1500, defaultRoute: true },
      { address: inside, interface: 'eth1', mtu: 1500, defaultRoute: false },
    ]
    return { facts: soundFacts(id, inside, { addresses }), findings: [] }
  })
  const { program, connectionId } = await besideSwarm(ground, [], { probes })
  const id = await draftOf(program, ['m2'], connectionId)
  program.setups.session(id).check(undefined)
  await eventually(() => expect(program.setups.get(id).places['m2']?.address).toBe(inside))
})
