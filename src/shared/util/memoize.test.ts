import { expect, it, vi } from 'vitest'
import { memoize } from './memoize.ts'

it('recomputes only when an argument changes', () => {
  const make = vi.fn((services: ReadonlySet<string>, nodes: ReadonlySet<string>) => [...services, ...nodes])
  const joined = memoize(make)
  const [web, one, two] = [new Set(['web']), new Set(['node1']), new Set(['node2'])]
  const first = joined(web, one)
  expect(joined(web, one)).toBe(first)
  expect(joined(web, two)).toEqual(['web', 'node2'])
  expect(joined(new Set(['web']), two)).toEqual(['web', 'node2'])
  expect(make).toHaveBeenCalledTimes(3)
})
