import { expect, test } from 'vitest'
import { TEMPORARY_LABEL } from '#shared/model/swarm/service.ts'
import { MemorySwarm } from '#testing/engine/memorySwarm.ts'
import { readSwarm } from './readSwarm.ts'

test('saves a service without the temporary changes of a running operation', async () => {
  const swarm = new MemorySwarm()
  const pin = 'node.id==id-node1'
  const { ID: id } = swarm.add('web', { replicas: 0, constraints: ['node.role==manager', pin] })
  swarm.pins.set(id, { id, name: 'web', nodes: ['id-node1'], constraints: [pin] })
  const replicaJournal = { ...swarm.context().tools.replicaJournal, findOriginal: () => 3 }
  const { services } = await swarm.settle(readSwarm(null, swarm.context({ replicaJournal })))
  expect(services[0]?.spec).toMatchObject({
    Mode: { Replicated: { Replicas: 3 } },
    TaskTemplate: { Placement: { Constraints: ['node.role==manager'] } },
  })
})

test('omits a temporary service', async () => {
  const swarm = new MemorySwarm()
  for (const name of ['web', 'web-run']) swarm.add(name, { replicas: 0 })
  swarm.update('web-run', (spec) => ({ ...spec, Labels: { [TEMPORARY_LABEL]: 'true' } }))
  const { services } = await swarm.settle(readSwarm(null, swarm.context()))
  expect(services.map(({ name }) => name)).toEqual(['web'])
})
