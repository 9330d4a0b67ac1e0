import { expect, it } from 'vitest'
import { eventually } from '#testing/lab/eventually.ts'
import { fakeProbes, healthyFacts } from '#testing/setup/probesFixture.ts'
import { startWithSwarm, createDraft, createSetupEnv } from '#testing/setup/appFixture.ts'

it('picks an address on the existing nodes’ network for a new server, even if Swarmdeck cannot connect to those nodes', async () => {
  const env = await createSetupEnv(2)
  const privateAddress = env.machines.machine('m2').address
  const probes = fakeProbes(async (id) => {
    if (id !== 'm2') throw new Error('no route to the node')
    const addresses = [
      { address: '5.75.1.9', interface: 'eth0', mtu: 1500, defaultRoute: true },
      { address: privateAddress, interface: 'eth1', mtu: 1500, defaultRoute: false },
    ]
    return { facts: healthyFacts(id, privateAddress, { addresses }), findings: [] }
  })
  const { app, connectionId } = await startWithSwarm(env, [], { probes })
  const id = await createDraft(app, ['m2'], connectionId)
  app.setups.session(id).check(undefined)
  await eventually(() => expect(app.setups.get(id).places['m2']?.address).toBe(privateAddress))
})
