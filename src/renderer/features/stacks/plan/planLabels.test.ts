import { describe, expect, it } from 'vitest'
import { field, item } from '#testing/stacks/stackFixtures.ts'
import { diffWords } from './wordDiff.ts'
import { describeItem } from './planLabels.ts'

it.each([
  [
    { fields: [field(), field({ name: 'hostname', now: 'a', after: 'a' })] },
    'restarts 6 tasks · image 1.26 → 1.27',
  ],
  [
    { fields: [field({ name: 'replicas', now: '2', after: '3' })], restarts: false, tasks: 1 },
    'starts 1 task · replicas 2 → 3',
  ],
  [
    { fields: ['a', 'b', 'c', 'd', 'e'].map((name) => field({ name })) },
    'restarts 6 tasks · a, b, c, and 2 more',
  ],
  [{ fields: [], note: 'Jobs run again on every deploy' }, 'Jobs run again on every deploy'],
  [{ verb: 'create' as const, fields: [field({ now: null, after: 'web:1@sha256:0a' })] }, '6 tasks · web:1'],
])('describes an object in one line (%#)', (changes, line) => {
  expect(describeItem(item(changes))).toBe(line)
})

describe('diffWords', () => {
  const marked = (now: string, after: string) => {
    const found = diffWords(now, after)
    const show = (side: typeof found.now) =>
      side.map(({ text, changed }) => (changed ? `[${text}]` : text)).join('')
    return [show(found.now), show(found.after)]
  }
  it('marks whole words', () => {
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
  it('marks the text between the common prefix and suffix of a long value', () => {
    const long = 'a b '.repeat(400)
    expect(marked(`${long}x`, `${long}y`)).toEqual([`${long}[x]`, `${long}[y]`])
  })
})
