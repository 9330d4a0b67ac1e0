import { expect, it } from 'vitest'
import type { StackPlan, StackRevision } from '#shared/model/swarm/stack.ts'
import { revisionFixture } from '#testing/stacks/revisionFixture.ts'
import { stub } from '#testing/stub.ts'
import { findRetriedServices } from './findRetriedServices.ts'

function deployed(verb: string, outcome: StackRevision['outcome'], ageMs = 0) {
  const plan = stub<StackPlan>({ items: [{ kind: 'service', name: 'web', verb }] })
  const { revision, document } = revisionFixture(1, { plan }, outcome)
  return { document, revision: { ...revision, at: new Date(Date.now() - ageMs).toISOString() } }
}

it('counts only a recent first deploy that never succeeded', () => {
  const histories = [
    [deployed('update', 'failed'), deployed('create', 'failed')],
    [deployed('update', 'failed'), deployed('create', 'converged')],
    [deployed('update', 'converged'), deployed('create', 'failed')],
    [deployed('create', 'failed', 86_400_000)],
  ]
  expect(histories.map((each) => findRetriedServices(each).has('web'))).toEqual([true, false, false, false])
})
