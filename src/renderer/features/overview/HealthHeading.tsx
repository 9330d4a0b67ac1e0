// The one-line health summary at the top of the overview.
import { Link } from 'react-router'
import type { ClusterSnapshot } from '../../api/cluster.ts'
import { formatExact } from '../../ui/format.ts'
import { StatusGlyph } from '../../ui/StatusGlyph.tsx'
import typography from '../../ui/typography.module.css'
import { healthSentence, reasonAddress, type SentencePart } from './healthSentence.ts'
import classes from './Overview.module.css'
import { useThrottledHealth } from './useThrottledHealth.ts'

export function HealthHeading({ state }: { readonly state: ClusterSnapshot }) {
  const { connection, services, live, asOf } = state
  const health = useThrottledHealth(state.health)
  if (health === null) return <h1 className={classes.sentence}>{connection.name}</h1>
  const segments = healthSentence(health, services, connection.stacks === undefined ? '' : ' of your stacks')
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
