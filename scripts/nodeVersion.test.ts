import { expect, it, vi } from 'vitest'
import { requireNode } from './nodeVersion.mjs'

it.each([
  ['25.9.0', [[1]]],
  ['26.0.0', []],
])('on Node.js %s, exits with %j', (node, exits) => {
  vi.spyOn(process, 'versions', 'get').mockReturnValue({ ...process.versions, node })
  vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  const exit = vi.spyOn(process, 'exit').mockImplementation(vi.fn<() => never>())
  requireNode()
  expect(exit.mock.calls).toEqual(exits)
})
