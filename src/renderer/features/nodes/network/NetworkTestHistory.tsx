// Network test history, newest first. Consecutive tests with the same result share a row.
import type { NetworkRun } from '../../../../shared/model/networkTest.ts'
import { formatCount, formatPlural } from '../../../ui/format.ts'
import { Panel } from '../../../ui/Panel.tsx'
import { RelativeTime } from '../../../ui/RelativeTime.tsx'
import { StatusGlyph } from '../../../ui/StatusGlyph.tsx'
import typography from '../../../ui/typography.module.css'
import { describeRun } from './networkMatrix.ts'
import classes from './NetworkTest.module.css'

const MAX_ROWS = 10

export function NetworkTestHistory({ runs }: { readonly runs: readonly NetworkRun[] }) {
  const total = runs.reduce((sum, { tests }) => sum + tests, 0)
  const failed = runs.reduce((sum, { tests, broken }) => sum + (broken.length > 0 ? tests : 0), 0)
  return (
    <Panel
      title="Earlier tests"
      count={`${formatCount(total)} in 30 d, ${failed === 0 ? 'none' : formatCount(failed)} with problems`}
      flush
    >
      <ul className={classes.list}>
        {runs.slice(0, MAX_ROWS).map((run) => (
          <li key={run.since}>
            <StatusGlyph
              status={run.broken.length > 0 ? 'bad' : run.directions === 0 ? 'idle' : 'done'}
              size={14}
            />
            <span>{describeRun(run)}</span>
            <span className={typography.note}>
              {run.tests > 1 && `${formatPlural(run.tests, 'test')}, `}
              <RelativeTime at={run.until} suffix="ago" />
            </span>
          </li>
        ))}
      </ul>
    </Panel>
  )
}
