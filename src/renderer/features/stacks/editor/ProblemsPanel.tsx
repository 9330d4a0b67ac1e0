// Lists errors, warnings and notes for a stack's files. Clicking one jumps to its location.
import { getFindingTone } from '#shared/compose/planSummary.ts'
import type { ComposeLocation, ComposeProblem } from '#shared/model/swarm/stack.ts'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import typography from '#ui/typography.module.css'
import { formatProblemCounts } from './problemOrder.ts'
import classes from './Editor.module.css'

export interface ProblemsPanelProps {
  /** Shown in the given order. Use `sortProblems` to sort them first. */
  readonly problems: readonly ComposeProblem[]
  /** False while the files are still being checked. */
  readonly isCurrent: boolean
  readonly onShow: (location: ComposeLocation) => void
}

const MAX_PROBLEMS_SHOWN = 200
const severityLabels = { error: 'Error', warning: 'Warning', note: 'Note' } as const

export function ProblemsPanel({ problems, isCurrent, onShow }: ProblemsPanelProps) {
  const visibleProblems = problems.slice(0, MAX_PROBLEMS_SHOWN)
  return (
    <section className={classes.problems} aria-label="Problems">
      <header className={classes.problemsHead}>
        <h2>Problems</h2>
        <span role="status" data-current={isCurrent || undefined}>
          {isCurrent ? (problems.length === 0 ? 'none' : formatProblemCounts(problems)) : 'checking'}
        </span>
        {problems.length > 0 && <span className={classes.keys}>Press F8 for the next problem</span>}
      </header>
      {visibleProblems.length > 0 && (
        <ul>
          {visibleProblems.map((problem, index) => (
            <li key={index} data-code={problem.code} data-severity={problem.severity}>
              <Problem problem={problem} onShow={onShow} />
            </li>
          ))}
          {problems.length > visibleProblems.length && (
            <li className={classes.keys}>and {problems.length - visibleProblems.length} more</li>
          )}
        </ul>
      )}
    </section>
  )
}

interface ProblemProps {
  readonly problem: ComposeProblem
  readonly onShow: (location: ComposeLocation) => void
}

function Problem({ problem, onShow }: ProblemProps) {
  const { place: location, severity, message, hint } = problem
  const content = (
    <>
      <StatusGlyph status={getFindingTone(problem)} size={13} label={severityLabels[severity]} />
      <span className={classes.problemText}>
        {message} {hint !== '' && <span className={typography.muted}>{hint}</span>}
      </span>
      {location !== null && (
        <span className={classes.problemPlace}>
          {location.file}:{location.line}:{location.column}
        </span>
      )}
    </>
  )
  if (location === null) return <div className={classes.problem}>{content}</div>
  return (
    <button type="button" className={classes.problem} onClick={() => onShow(location)}>
      {content}
    </button>
  )
}
