import type { ProblemRow } from './problem.ts'
import { joinNames } from '../text/strings.ts'
import { toSentences } from '../text/toSentences.ts'

const MAX_NAMES = 3

/** The second line of a folded problem: what it affects, or else why it happened, followed by related problems. */
export function summarizeProblem({ problems: [first, ...related], affected }: ProblemRow): string {
  const listOwners = (services: typeof affected) => new Set(services.map(({ stack, name }) => stack ?? name))
  const down = listOwners(affected.filter(({ isDown }) => isDown))
  const degraded = [...listOwners(affected)].filter((name) => !down.has(name))
  const effects = [describeOwners([...down], 'down'), describeOwners(degraded, 'degraded')]
  // The cause explains the row's button, such as Start Docker.
  const cause = affected.length === 0 ? (first?.because ?? first?.remedy) : first?.action && first.because
  const clauses = [cause?.replace(/ \(engine: .*\)/, '') ?? null, ...related.map(({ text }) => text)]
  return [...effects, ...clauses.map(toSentences)].filter(Boolean).join(' ')
}

const describeOwners = (names: readonly string[], state: string): string =>
  names.length === 0 ? '' : `${joinNames(names, MAX_NAMES)} ${names.length === 1 ? 'is' : 'are'} ${state}.`
