// One line above a list that depends on the always-on host. It renders nothing while the host works.
import { Link } from 'react-router'
import type { ClusterHost } from '#shared/state/clusterHost.ts'
import { address } from '#api/pageUrls.ts'
import { useClusterHost } from '#api/useClusterHost.ts'
import { StatusGlyph } from '../status/StatusGlyph.tsx'
import classes from './HostNotice.module.css'

interface HostNoticeProps {
  /** The list's contents, as a plural noun such as `rules`. */
  readonly subject: string
  readonly connectionId?: string
  /** Adds side padding, for a container that has none. */
  readonly inset?: boolean
}

function describeHost({ state, name }: ClusterHost, subject: string): string | null {
  return {
    none: null,
    connected: null,
    connecting: `Loading ${subject} from ${name}…`,
    unreachable: `${name} is unreachable. Its ${subject} may be missing or out of date.`,
    outdated: `${name} runs another version of Swarmdeck. Its ${subject} may be missing or out of date.`,
    clusterUnreachable: `${name} cannot reach this cluster, so its rules and backups cannot run.`,
    notAttached: `Rules and backups run on ${name}.`,
  }[state]
}

export function HostNotice({ subject, connectionId, inset }: HostNoticeProps) {
  const host = useClusterHost(connectionId)
  const text = describeHost(host, subject)
  if (text === null) return null
  const { state, reason } = host
  return (
    <div className={classes.notice} data-inset={inset || undefined} role="status" title={reason ?? undefined}>
      <StatusGlyph status={state === 'connecting' || state === 'notAttached' ? 'idle' : 'warn'} size={14} />
      <span>
        {text}{' '}
        {state !== 'connecting' && (
          <Link to={address.settings} state={{ hostAddress: host.address }}>
            {state === 'notAttached' ? 'Connect…' : state === 'outdated' ? 'Update…' : 'Details'}
          </Link>
        )}
      </span>
    </div>
  )
}
