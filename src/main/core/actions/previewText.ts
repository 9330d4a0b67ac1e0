// Text helpers for action previews.
import type { Consequence } from '../../../shared/state/operation.ts'

export const consequence = (tone: Consequence['tone'], text: string, detail = ''): Consequence => ({
  tone,
  text,
  detail,
})

/** Returns text such as `1 task` or `3 tasks`. */
export const pluralize = (count: number, singular: string, plural = `${singular}s`): string =>
  `${count} ${count === 1 ? singular : plural}`

/** Joins names as in `a, b and c`. A list longer than `max` is shortened to `a, b, c and 2 more`. */
export function formatList(names: readonly string[], max = 4): string {
  const shown = names.length <= max ? names : [...names.slice(0, max - 1), `${names.length - max + 1} more`]
  if (shown.length <= 1) return shown.join('')
  return `${shown.slice(0, -1).join(', ')} and ${shown.at(-1) ?? ''}`
}

export const recreatedByStackWarning = (stack: string): Consequence =>
  consequence(
    'warn',
    `This resource belongs to stack ${stack}.`,
    'Remove it from the stack file too, or the next deploy will recreate it.',
  )
