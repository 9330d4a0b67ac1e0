import { expect, it } from 'vitest'
import type { PlanFinding, PlanItem } from '../model/swarm/stack.ts'
import { sortWorstFirst, summarizePlan } from './planSummary.ts'

const item = (changes: Partial<PlanItem>): PlanItem => ({
  kind: 'service',
  name: 'shop_web',
  id: null,
  verb: 'update',
  restarts: true,
  tasks: 0,
  fields: [],
  fieldCount: 0,
  note: '',
  ...changes,
})
const finding = (
  severity: PlanFinding['severity'],
  code: string,
  name: string | null = null,
): PlanFinding => ({
  severity,
  code,
  message: '',
  hint: '',
  item: name,
  place: null,
})
const created = (name: string, tasks: number) => item({ name, tasks, verb: 'create', restarts: false })

it('sums up removals, restarts and new services', () => {
  const items = [
    item({ name: 'shop_web', tasks: 6 }),
    item({ name: 'shop_cart', tasks: 2, restarts: false }),
    created('shop_valkey', 1),
    item({ kind: 'network', name: 'shop_front', verb: 'create', tasks: 0 }),
    item({ name: 'shop_redis', verb: 'remove', tasks: 1, restarts: false }),
    item({ name: 'shop_api', verb: 'leave' }),
  ]
  expect(summarizePlan({ items, findings: [] })).toBe(
    '1 service will be removed, 1 task will stop; 2 services will change, 6 tasks will restart, 2 tasks will start; 1 service will be created, 1 task will start.',
  )
})

it('does not promise tasks that cannot start', () => {
  const items = [created('shop_web', 2), created('shop_db', 1)]
  const noImage = finding('warning', 'plan.imageMissing', 'shop_db')
  expect(summarizePlan({ items, findings: [noImage] })).toBe(
    'shop_db cannot start; 2 services will be created, 2 tasks will start.',
  )
  expect(
    summarizePlan({ items, findings: [noImage, finding('warning', 'plan.noNodeFits', 'shop_web')] }),
  ).toBe('2 services cannot start; 2 services will be created.')
  expect(summarizePlan({ items, findings: [finding('error', 'plan.portTaken')] })).toBe(
    '1 error to fix first.',
  )
})

it('reports no changes only if no object changes', () => {
  const unchanged = item({ verb: 'leave' })
  expect(summarizePlan({ items: [unchanged], findings: [] })).toMatch(/^No changes/)
  expect(summarizePlan({ items: [unchanged, item({ kind: 'config' })], findings: [] })).toBe(
    '1 object will change, but no service.',
  )
})

it('ranks a service that cannot start below errors and above other warnings', () => {
  const worstFirst = [
    finding('error', 'plan.portTaken'),
    finding('warning', 'plan.imageMissing'),
    finding('warning', 'plan.noMesh'),
    finding('note', 'plan.bindMount'),
  ]
  expect(sortWorstFirst(worstFirst.toReversed())).toEqual(worstFirst)
})
