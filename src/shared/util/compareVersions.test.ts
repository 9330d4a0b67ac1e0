import { expect, it } from 'vitest'
import { compareVersions } from './compareVersions.ts'

it.each([
  ['1.9', '1.41', undefined, -1],
  ['2.0', '1.99', undefined, 1],
  ['19.03.0', '19.03', undefined, 0],
  ['20.10.24+dfsg1', '20.10', undefined, 1],
  ['3.13', '3.13.5', 2, 0],
])('compares %s with %s', (one, other, depth, sign) => {
  expect(Math.sign(compareVersions(one, other, depth))).toBe(sign)
})
