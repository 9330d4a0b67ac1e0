// A one-line description of a cluster's problem, with a link or button to fix it.
import { Link } from 'react-router'
import type { AppErrorData } from '#shared/errors.ts'
import { capitalize } from '#shared/text/strings.ts'
import type { SavedConnection } from '#api/clusterHooks.ts'
import { Countdown } from '../connections/Countdown.tsx'
import { useConnectionFix } from '../connections/ConnectionFixButtons.tsx'
import { getProblemPage } from '../problems/problemPage.ts'
import classes from './ClusterList.module.css'

interface ClusterProblemLineProps {
  readonly saved: SavedConnection
  readonly onRetry: () => void
}

/** Renders nothing once the problem is resolved. */
export function ClusterProblemLine({ saved, onRetry }: ClusterProblemLineProps) {
  const { connection, glance } = saved
  const { link, problem, worst } = glance
  if ('waiting' in link && link.waiting !== undefined) return <>{link.waiting}</>
  if (link.state === 'failed' || link.state === 'reconnecting')
    return (
      <ConnectionErrorLine saved={saved} error={link.error} nextTryAt={link.nextTryAt} onRetry={onRetry} />
    )
  if (link.state === 'asking') return <>{link.host} is waiting for your input.</>
  if (link.state !== 'connected') return null
  if (problem !== null) return <span title={problem.hint}>{problem.message}</span>
  if (worst === null) return <>{glance.summary}</>
  const { text, because, remedy } = worst
  const page = getProblemPage(connection.id, worst)
  const summary = worst.link !== null && text.startsWith(worst.link.name) ? text : capitalize(text)
  return (
    <span className={classes.problem} title={remedy ?? undefined}>
      <span>
        {summary}
        {because === null ? '' : `: ${because}`}.
      </span>
      {page !== null && <Link to={page.to}>{page.label}</Link>}
    </span>
  )
}

interface ConnectionErrorLineProps extends ClusterProblemLineProps {
  readonly error: AppErrorData
  readonly nextTryAt: string | null
}

function ConnectionErrorLine({ saved, error, nextTryAt, onRetry }: ConnectionErrorLineProps) {
  const fix = useConnectionFix({ connection: saved.connection, error, onRetry })
  return (
    <span className={classes.problem} title={error.hint}>
      <span>
        {error.message}
        {nextTryAt !== null && (
          <>
            {' '}
            Retrying <Countdown until={nextTryAt} />.
          </>
        )}
      </span>
      <button type="button" className={classes.remedy} onClick={fix.run}>
        {fix.label}
      </button>
    </span>
  )
}
