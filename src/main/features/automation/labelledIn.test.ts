import { expect, it } from 'vitest'
import { labelledIn } from './labelledIn.ts'

const labelled = (labels: Record<string, string>, kind: 'replicated' | 'global' = 'replicated') =>
  labelledIn({ name: 'web', labels, mode: kind === 'global' ? { kind } : { kind, replicas: 3 } })

it.each([
  [{ 'swarm.autoscaler': 'true' }, [1, 10]],
  [
    { 'swarm.autoscaler': 'true', 'swarm.autoscaler.minimum': '3', 'swarm.autoscaler.maximum': '12' },
    [3, 12],
  ],
  [{ 'swarm.autoscaler': 'true', 'swarm.autoscaler.minimum': '20' }, [20, 20]],
  [{ 'swarm.autoscaler': 'true', 'swarm.autoscaler.minimum': 'some' }, undefined],
  [{ 'swarm.autoscaler': 'false' }, undefined],
  [{}, undefined],
])('%j gives the replica limits %j', (labels, limits) => {
  const when = labelled(labels)?.when
  expect(when && [when.min, when.max]).toEqual(limits)
})

it('ignores the labels on a global service', () => {
  expect(labelled({ 'swarm.autoscaler': 'true' }, 'global')).toBeNull()
})
