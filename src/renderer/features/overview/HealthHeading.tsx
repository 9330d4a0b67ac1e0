// The one-line health summary at the top of the overview.
import { useEffect, useState } from 'react'
import { Link } from 'react-router'
import type { ClusterHealth } from '../../../shared/state/cluster.ts'
import type { ClusterSnapshot } from '../../api/clusterHooks.ts'
import { formatExact } from '../../ui/format.ts'
import { StatusGlyph } from '../../ui/status/StatusGlyph.tsx'
import typography from '../../ui/typography.module.css'
import { healthSentence, reasonAddress, type SentencePart } from './healthSentence.ts'
import classes from './Overview.module.css'

const MIN_DISPLAY_MS = 5_000
const severityRanks = { healthy: 0, degraded: 1, critical: 2 } as const

/**
 * Throttles changes to the health headline, so that it stays readable while the cluster changes quickly.
 * If health gets worse, the headline updates immediately. Otherwise each headline stays for at least
 * `MIN_DISPLAY_MS`.
 */
function useThrottledHealth(health: ClusterHealth | null): ClusterHealth | null {
  const [displayed, setDisplayed] = useState({ health, since: 0 })
  useEffect(() => {
    if (displayed.health === health) return undefined
    const wait = isWorse(health, displayed.health) ? 0 : displayed.since + MIN_DISPLAY_MS - Date.now()
    const timer = setTimeout(() => setDisplayed({ health, since: Date.now() }), Math.max(0, wait))
    return () => clearTimeout(timer)
  }, [health, displayed])
  return displayed.health
}

const isWorse = (next: ClusterHealth | null, shown: ClusterHealth | null): boolean =>
  next !== null && (shown === null || severityRanks[next.overall] > severityRanks[shown.overall])

interface HealthHeadingProps {
  readonly state: ClusterSnapshot
  readonly hostProblem?: string | null
}

export function HealthHeading({ state, hostProblem = null }: HealthHeadingProps) {
  const { connection, services, live, asOf } = state
  const health = useThrottledHealth(state.health)
  if (health === null) return <h1 className={classes.sentence}>{connection.name}</h1>
  // A problem of the cluster is more urgent. The list below shows both.
  const segments: readonly SentencePart[] =
    hostProblem !== null && health.reasons.length === 0
      ? [{ kind: 'lead', text: `${hostProblem}.` }]
      : healthSentence(health, services, connection.stacks === undefined ? '' : ' of your stacks')
  return (
    <h1 className={classes.sentence} title={segments.map(({ text }) => text).join('')}>
      {/* Mark stale data, so that it is not mistaken for the current state. */}
      {!live && asOf !== null && <span className={typography.faint}>As of {formatExact(asOf)}: </span>}
      {segments.map((part, index) => (
        <Part key={index} part={part} connectionId={connection.id} />
      ))}
    </h1>
  )
}

function Part({ part, connectionId }: { readonly part: SentencePart; readonly connectionId: string }) {
  if (part.kind === 'lead') return <span className={classes.lead}>{part.text}</span>
  if (part.kind === 'text') return <>{part.text}</>
  return (
    <span className={classes.reason} data-tone={part.tone}>
      <StatusGlyph status={part.tone} size={15} />
      <Link to={reasonAddress(connectionId, part.about, part.target)}>{part.text}</Link>
    </span>
  )
}
