import { expect, it } from 'vitest'
import { parseAutoscalerLabels } from './autoscalerLabels.ts'

const parse = (labels: Record<string, string>, kind: 'replicated' | 'global' = 'replicated') =>
  parseAutoscalerLabels({ name: 'web', labels, mode: kind === 'global' ? { kind } : { kind, replicas: 3 } })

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
  const when = parse(labels)?.when
  expect(when && [when.min, when.max]).toEqual(limits)
})

it('ignores the labels on a global service', () => {
  expect(parse({ 'swarm.autoscaler': 'true' }, 'global')).toBeNull()
})
