// Checks the WCAG contrast of text and borders in both color schemes.
import { describe, expect, it } from 'vitest'
import { contrast } from '#testing/renderer/contrast.ts'
import { roles, type Role } from './colorRoles.ts'

type Scheme = 'light' | 'dark'
const text: ReadonlyArray<readonly [Role, Role]> = [
  ...(['canvas', 'surface', 'sunken', 'rail', 'hover', 'selected'] as const).flatMap((background) =>
    (['text', 'text2', 'text3'] as const).map((foreground) => [foreground, background] as const),
  ),
  ...(['busy', 'warn', 'bad', 'hold', 'idle', 'ok'] as const).flatMap(
    (status) =>
      [
        [status, 'surface'],
        [status, `${status}-soft`],
      ] as const,
  ),
  ['placeholder', 'surface'],
  ['on-accent', 'accent'],
  ['on-accent', 'accent-hover'],
  ['on-bad', 'bad'],
  ['on-bad', 'bad-hover'],
  ['accent-text', 'surface'],
  ['accent-text', 'canvas'],
  ['accent-text', 'selected'],
  ['accent-text', 'accent-soft'],
  ['text', 'add-bg'],
  ['text', 'del-bg'],
  ['mark-ink', 'mark'],
  ['mark-now-ink', 'mark-now'],
]

describe.each<Scheme>(['light', 'dark'])('the %s scheme', (scheme) => {
  it.each(text)('has 4.5:1 contrast for %s on %s', (foreground, background) => {
    expect(contrast(roles[foreground][scheme], roles[background][scheme])).toBeGreaterThanOrEqual(4.5)
  })

  it('has 3:1 contrast for input borders', () => {
    expect(contrast(roles.control[scheme], roles.surface[scheme])).toBeGreaterThanOrEqual(3)
  })

  it('has 3:1 contrast for chart lines', () => {
    for (const chart of ['chart-1', 'chart-2', 'chart-3', 'chart-4', 'chart-5', 'chart-6'] as const) {
      expect(contrast(roles[chart][scheme], roles.surface[scheme])).toBeGreaterThanOrEqual(3)
    }
  })
})
