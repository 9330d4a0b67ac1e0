import { expect, it, onTestFinished } from 'vitest'
import { fakeSwarm } from '#testing/engine/fakeSwarm.ts'
import { rawNode } from '#testing/engine/swarmObjects.ts'
import { setAvailability, setLabels } from './updateNode.ts'

it('updates a node only if its availability or labels differ', async () => {
  const swarm = await fakeSwarm({ nodes: [rawNode('node1', 'leader')] })
  onTestFinished(() => swarm.close())
  const methods: string[] = []
  swarm.intercept = ({ method }) => void methods.push(method)
  const { signal } = new AbortController()
  for (let run = 0; run < 2; run++) {
    await setAvailability(
      swarm.engine,
      { kind: 'node.availability', node: 'node1', availability: 'pause' },
      signal,
    )
    await setLabels(swarm.engine, { kind: 'node.labels', node: 'node1', labels: { a: '1' } }, signal)
  }
  expect(methods.filter((method) => method === 'POST')).toHaveLength(2)
})
