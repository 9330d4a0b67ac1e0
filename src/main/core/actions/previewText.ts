// Text helpers for action previews.
import type { Consequence } from '#shared/state/operation.ts'
import { joinNames } from '#shared/text/strings.ts'

export const consequence = (tone: Consequence['tone'], text: string, detail = ''): Consequence => ({
  tone,
  text,
  detail,
})

/**
 * Puts a consequence into the service's row, if the preview names several services.
 * @param brief the sentence without the service's name
 */
export const forService = (service: string, about: Consequence, brief?: string): Consequence => ({
  ...about,
  service,
  ...(brief !== undefined && { brief }),
})

/** Returns text such as `1 task` or `3 tasks`. */
export const pluralize = (count: number, singular: string, plural = `${singular}s`): string =>
  `${count} ${count === 1 ? singular : plural}`

export const formatList = (names: readonly string[], max = 4): string => joinNames(names, max)

export const recreatedByStackWarning = (stack: string): Consequence =>
  consequence(
    'warn',
    `This resource belongs to stack ${stack}.`,
    'Remove it from the stack file too, or the next deploy will recreate it.',
  )
