// Text helpers for action previews.
import type { Consequence } from '../../../shared/model/operation.ts'

export const consequence = (tone: Consequence['tone'], text: string, detail = ''): Consequence => ({
  tone,
  text,
  detail,
})

/** `1 task`, `3 tasks`. */
export const counted = (count: number, one: string, many = `${one}s`): string =>
  `${count} ${count === 1 ? one : many}`

/** `a`, `a and b`, `a, b and 3 more`. */
export function listed(names: readonly string[], most = 4): string {
  const shown =
    names.length <= most ? names : [...names.slice(0, most - 1), `${names.length - most + 1} more`]
  if (shown.length <= 1) return shown.join('')
  return `${shown.slice(0, -1).join(', ')} and ${shown.at(-1) ?? ''}`
}

export const comesBack = (stack: string): Consequence =>
  consequence(
    'warn',
    `It belongs to stack ${stack}.`,
    'The next deploy of that stack recreates it if it is still in the stack file.',
  )
