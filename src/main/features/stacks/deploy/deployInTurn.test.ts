import { expect, test } from 'vitest'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { stub } from '#testing/stub.ts'
import { deployInTurn, type Preparation } from './deployInTurn.ts'

const build: Preparation = { kind: 'preparation', steps: [stub({ title: 'Build' })], revision: undefined }

test.each([
  [build, 'Build'],
  [undefined, 'Wait for bob'],
])('while another deploy holds the lock, only a known build goes first (%#)', async (preparation, title) => {
  const createLock = () => ({ tryAcquire: async () => 'bob', listWarnings: () => [] })
  const tools = toolsWith({ stacks: stub({ history: { createLock } }) })
  const { signal } = new AbortController()
  const { follow } = await deployInTurn(
    { stack: 'shop', action: { kind: 'stack.deploy', stack: 'shop', plan: 'id' }, preparation },
    { engine: stub({}), tools, signal },
    () => expect.fail('It is not this deploy’s turn.'),
  )
  if (follow.kind !== 'steps') expect.fail('The deploy has no steps.')
  const { value } = await follow.run(stub({}), signal)[Symbol.asyncIterator]().next()
  expect(value).toHaveProperty('steps.0.title', title)
})
