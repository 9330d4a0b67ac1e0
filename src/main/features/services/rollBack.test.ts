import { expect, it } from 'vitest'
import { MemorySwarm, specOf } from '#testing/engine/memorySwarm.ts'
import type { RawSpec } from '#core/state/read/rawService.ts'
import { previousTaskConstraint } from '#shared/swarm/temporaryPin.ts'
import { rollbackService } from './rollBack.ts'

const free = (image: string) => specOf('web', { image })
const pinned = (image: string, task = 'web.1.task1') =>
  specOf('web', { image, constraints: [previousTaskConstraint(task), 'node.id==id-node1'] })

/** The task history has one task, which ran web:1. */
async function rollBack(Spec: RawSpec, PreviousSpec: RawSpec): Promise<RawSpec> {
  const swarm = new MemorySwarm()
  Object.assign(swarm.add('web'), { Spec, PreviousSpec })
  await rollbackService(swarm.engine, { kind: 'service.rollback', service: 'web' }, swarm.context().signal)
  return swarm.spec('web')
}

it.each([
  ['a temporary constraint was removed', free('web:2'), pinned('web:2'), 'web:1'],
  ['docker service rollback restored that constraint', pinned('web:2'), free('web:2'), 'web:1'],
  ['another update replaced that constraint', free('web:3'), pinned('web:2'), 'web:2'],
])('goes back one version after %s', async (_, current, previous, image) => {
  expect(await rollBack(current, previous)).toEqual(free(image))
})

it.each([
  [free('web:2'), free('web:2'), 'has the same settings'],
  [free('web:1'), pinned('web:1'), 'has the same settings'],
  [pinned('web:2', 'pruned'), free('web:2'), 'no longer in Docker’s task history'],
])('refuses a rollback that would not go back (%#)', async (current, previous, reason) => {
  await expect(rollBack(current, previous)).rejects.toThrow(reason)
})
