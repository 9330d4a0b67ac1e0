// An operation records an error in its step, its log and its result. A screen shows only the result's copy.
import type { Operation, OperationStep } from '#shared/state/operation.ts'

/** Clears the reason of each failed step if `shown` already contains it. */
export const withoutShownReasons = (steps: readonly OperationStep[], shown = ''): OperationStep[] =>
  steps.map((step) =>
    step.state === 'failed' && shown.includes(step.detail) ? { ...step, detail: '' } : step,
  )

/** Removes the error from a text such as `Drain node3 failed: …` if `shown` has it too. The result may be empty. */
export function withoutShownError(text: string, shown: string): string {
  if (text === shown) return ''
  const [, subject, reason = text] = /^(.+? failed): (.+)$/s.exec(text) ?? []
  if (subject !== undefined && shown.includes(reason)) return `${subject}.`
  const sentences = reason.split(/(?<=\.) /)
  const rest = sentences.filter((each) => !each.endsWith('.') || !shown.includes(each))
  if (rest.length === sentences.length) return text
  return [...(subject === undefined ? [] : [`${subject}.`]), ...rest].join(' ')
}

/** A detail can repeat the operation's advice for scripts. The window shows the advice separately. */
export const withoutAdvice = (detail: string, { advice = [] }: Pick<Operation, 'advice'>): string =>
  advice.reduce((rest, { text }) => rest.replace(`. ${text}`, ''), detail)
