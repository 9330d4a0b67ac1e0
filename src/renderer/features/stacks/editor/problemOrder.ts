// Sorts the validation problems in a stack's files. The problem list is sorted by severity, while F8 visits
// problems in file order.
import type { ComposeLocation, ComposeProblem, StackSource } from '#shared/model/swarm/stack.ts'

const severityOrder = { error: 0, warning: 1, note: 2 } as const

/** Sorts by severity, then by file (in merge order) and position. */
export function sortProblems(
  problems: readonly ComposeProblem[],
  source: StackSource,
): readonly ComposeProblem[] {
  return [...problems].sort(
    (a, b) => severityOrder[a.severity] - severityOrder[b.severity] || byPosition(source)(a, b),
  )
}

interface Positioned {
  readonly place: ComposeLocation | null
}

/**
 * Sorts problems by file, line and column. The order is: problems without a position, problems in the Compose
 * files (in the order that the files are merged), then problems in other files.
 */
export const byPosition = (source: StackSource) => (a: Positioned, b: Positioned) =>
  fileRank(source, a) - fileRank(source, b) ||
  (a.place?.line ?? 0) - (b.place?.line ?? 0) ||
  (a.place?.column ?? 0) - (b.place?.column ?? 0)

function fileRank(source: StackSource, { place }: Positioned): number {
  if (place === null) return -1
  const merged = source.compose.indexOf(place.file)
  if (merged >= 0) return merged
  const other = source.files.findIndex((file) => file.path === place.file)
  return source.compose.length + (other < 0 ? source.files.length : other)
}

/**
 * Finds the next problem from the cursor. The search continues through the other files and wraps around.
 * Returns null if no problem has a position.
 */
export function findNextProblem(
  problems: readonly ComposeProblem[],
  source: StackSource,
  from: { readonly file: string; readonly line: number; readonly column: number },
  backward: boolean,
): ComposeProblem | null {
  const positioned = problems.filter((each) => each.place !== null).sort(byPosition(source))
  const cursorPosition: ComposeProblem = {
    severity: 'note',
    code: '',
    message: '',
    hint: '',
    path: '',
    place: { ...from, endLine: from.line, endColumn: from.column },
  }
  const compare = byPosition(source)
  const nextProblem = backward
    ? positioned.filter((each) => compare(each, cursorPosition) < 0).at(-1)
    : positioned.find((each) => compare(each, cursorPosition) > 0)
  return nextProblem ?? (backward ? positioned.at(-1) : positioned[0]) ?? null
}

/** For example, `2 errors, 1 warning`. */
export function formatProblemCounts(problems: readonly ComposeProblem[]): string {
  const count = (severity: ComposeProblem['severity']): number =>
    problems.filter((each) => each.severity === severity).length
  return (
    [
      [count('error'), 'error'],
      [count('warning'), 'warning'],
      [count('note'), 'note'],
    ] as const
  )
    .filter(([n]) => n > 0)
    .map(([n, word]) => `${n} ${word}${n === 1 ? '' : 's'}`)
    .join(', ')
}
