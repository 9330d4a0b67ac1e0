import { expect, it } from 'vitest'
import { isScrollingFast } from './useFastScroll.ts'

const steps = (pixels: number, ms: number) =>
  [0, 1, 2, 3].map((step) => ({ top: 10_000 + step * pixels, at: step * ms }))

it.each([
  ['detects fast scrolling with dropped frames', steps(130, 33), false, true],
  ['detects it when scrolling up', steps(-130, 33), false, true],
  ['ignores fast scrolling without dropped frames', steps(67, 17), false, false],
  ['ignores slow scrolling with dropped frames', steps(33, 33), false, false],
  ['ignores a single jump', steps(800, 33).slice(0, 2), false, false],
  ['stays on while reduced rows keep the frame rate up', steps(67, 17), true, true],
  ['turns off at a readable speed', steps(10, 17), true, false],
])('%s', (_, latest, was, is) => expect(isScrollingFast(latest, was)).toBe(is))
