import { expect, test } from 'vitest'
import type { PlanItem } from '#shared/model/swarm/stack.ts'
import { plan } from '#testing/stacks/stackFixtures.ts'
import { stub } from '#testing/stub.ts'
import type { PendingPlan } from '../plan/pendingPlans.ts'
import { listChanges } from './deployStack.ts'

function describeVolumes(verbs: Record<string, PlanItem['verb']>): string {
  const items = Object.entries(verbs).map(([name, verb]) =>
    stub<PlanItem>({ kind: 'volume', name, verb, fields: [] }),
  )
  return listChanges(stub<PendingPlan>({ plan: plan({ items }) }), [])
}

test('the volumes that a deploy leaves alone do not make its second plan differ', () => {
  const reviewed = describeVolumes({ a: 'leave', b: 'leave' })
  expect(describeVolumes({ b: 'leave', a: 'leave' })).toBe(reviewed)
  expect(describeVolumes({ a: 'leave' })).toBe(reviewed)
  expect(describeVolumes({ a: 'create', b: 'leave' })).not.toBe(reviewed)
})
