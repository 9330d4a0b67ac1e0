import type { ProblemRow } from './problem.ts'
import { joinNames } from '../text/strings.ts'
import { toSentences } from '../text/toSentences.ts'

const MAX_NAMES = 3

/** The second line of a folded problem: what it affects and why it happened, followed by related problems. */
export function summarizeProblem({ problems: [first, ...related], affected }: ProblemRow): string {
  const effects = (['down', 'degraded'] as const).map((state) => {
    const names = affected.flatMap(({ name, isDown = false }) => (isDown === (state === 'down') ? name : []))
    return names.length === 0
      ? ''
      : `${joinNames(names, MAX_NAMES)} ${names.length === 1 ? 'is' : 'are'} ${state}.`
  })
  const cause = first?.because ?? (affected.length === 0 ? first?.remedy : null)
  const clauses = [cause?.replace(/ \(engine: .*\)/, '') ?? null, ...related.map(({ text }) => text)]
  return [...effects, ...clauses.map(toSentences)].filter(Boolean).join(' ')
}
