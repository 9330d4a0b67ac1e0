import { describe, expect, it } from 'vitest'
import { field, item, plan } from '../../../../testing/renderer/stackFixtures.ts'
import { changedParts } from './changedParts.ts'
import { itemClause, itemRemark, planCounts, planSentence, planStays } from './planWords.ts'

describe('the sentence of a plan', () => {
  it('says what restarts, what is made and what goes, the consequence first', () => {
    const items = [
      item({ name: 'shop_web', tasks: 6 }),
      item({ name: 'shop_worker', tasks: 8 }),
      item({ name: 'shop_cart', tasks: 2, restarts: false }),
      item({ name: 'shop_valkey', verb: 'create', tasks: 1, restarts: false }),
      item({ kind: 'network', name: 'shop_front', verb: 'create', tasks: 0, restarts: false }),
      item({ name: 'shop_redis', verb: 'remove', tasks: 1, restarts: false }),
      item({ name: 'shop_api', verb: 'leave', tasks: 0, fields: [], restarts: false }),
    ]
    expect(planSentence(plan({ items }))).toBe(
      '3 services change, 14 tasks restart; 1 service is created, 1 task starts; 1 network is created; 1 service is removed.',
    )
    expect(planCounts(plan({ items }))).toBe('2 created, 3 updated, 1 removed')
    expect(planStays(plan({ items }))).toBe('1 service stays as it is')
  })
  it('says that nothing is removed, and where nothing changes at all', () => {
    expect(planSentence(plan())).toBe('1 service changes, 6 tasks restart; nothing is removed.')
    expect(planSentence(plan({ items: [item({ verb: 'leave', fields: [] })] }))).toBe(
      'Nothing changes: the cluster is as the files say.',
    )
  })
  it('names first what is to be settled, and never says that all is well then', () => {
    const finding = { severity: 'error', code: 'x', message: 'x', hint: '', item: null, place: null } as const
    expect(
      planSentence(
        plan({ blocked: true, findings: [finding], items: [item({ verb: 'leave', fields: [] })] }),
      ),
    ).toBe('1 error to settle first.')
    expect(planSentence(plan({ blocked: true, findings: [finding, finding] }))).toBe(
      '2 errors to settle first. Then: 1 service changes, 6 tasks restart; nothing is removed.',
    )
  })
  it('counts only the fields that differ', () => {
    const changed = item({ fields: [field(), field({ name: 'hostname', now: 'a', after: 'a' })] })
    expect(itemRemark(changed)).toBe('1 field')
    expect(itemClause(changed)).toBe('1 of 41 fields changes; its 6 tasks restart')
    expect(itemClause({ ...changed, restarts: false })).toBe('1 of 41 fields changes; no task restarts')
    // A job runs again with each deploy, though nothing of it differs.
    const again = { ...changed, fields: [], tasks: 1 }
    expect(itemRemark(again)).toBe('1 task')
    expect(itemClause(again)).toBe('nothing differs; 1 task starts again')
  })
})

describe('the changed part of a value', () => {
  const marked = (now: string, after: string) => {
    const found = changedParts(now, after)
    const show = (side: typeof found.now) =>
      side.map(({ text, changed }) => (changed ? `[${text}]` : text)).join('')
    return [show(found.now), show(found.after)]
  }
  it('is marked by whole words', () => {
    expect(marked('registry/shop/web:5.8.2', 'registry/shop/web:5.9.0')).toEqual([
      'registry/shop/web:[5.8.2]',
      'registry/shop/web:[5.9.0]',
    ])
    expect(marked('redis://redis:6379/0', 'redis://valkey:6379/0')).toEqual([
      'redis://[redis]:6379/0',
      'redis://[valkey]:6379/0',
    ])
    expect(marked('stop-first', 'start-first')).toEqual(['[stop-first]', '[start-first]'])
  })
  it('of a very long value is what lies between the common ends', () => {
    const long = 'a b '.repeat(400)
    expect(marked(`${long}x`, `${long}y`)).toEqual([`${long}[x]`, `${long}[y]`])
  })
})
