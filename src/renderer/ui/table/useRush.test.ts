import { expect, it } from 'vitest'
import { isRushing } from './useRush.ts'

/** Four steps of so many pixels and milliseconds each. */
const steps = (pixels: number, ms: number) =>
  [0, 1, 2, 3].map((step) => ({ top: 10_000 + step * pixels, at: step * ms }))

it.each([
  ['fast, and frames are left out', steps(130, 33), false, true],
  ['the same upwards', steps(-130, 33), false, true],
  ['as fast on a computer that keeps up', steps(67, 17), false, false],
  ['slowly on one that does not', steps(33, 33), false, false],
  ['one jump', steps(800, 33).slice(0, 2), false, false],
  ['keeping up, but only with brief rows', steps(67, 17), true, true],
  ['slow enough to be read again', steps(10, 17), true, false],
])('%s', (_, latest, was, is) => expect(isRushing(latest, was)).toBe(is))
