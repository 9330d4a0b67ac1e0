import { Anchor } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import type { ReactNode } from 'react'
import { Link } from 'react-router'
import type { AutomationState } from '#shared/state/automation.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { address } from '#api/pageUrls.ts'
import { backgroundQuery } from '#api/queries.ts'
import { formatList, formatTimeUntil } from '#ui/format.ts'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import { useNowSelector } from '#ui/useNow.ts'
import { formatRunTime } from '../ruleTriggers/ruleLabels.ts'
import type { ClusterBackupStatus } from './clusterBackupStatus.ts'
import classes from './BackupsPage.module.css'

interface StatusProps {
  /** Null while loading. */
  readonly status: ClusterBackupStatus | null
}

const GLYPHS = { none: 'idle', unknown: 'idle', running: 'busy', backedUp: 'ok' } as const

export function BackupStatusBar({ status, children }: StatusProps & { readonly children: ReactNode }) {
  return (
    <section className={classes.status} aria-label="Backup status">
      {status !== null && (
        <StatusGlyph status={status.kind === 'problem' ? status.status : GLYPHS[status.kind]} size={16} />
      )}
      <p className={classes.summary} role="status">
        <Summary status={status} />
      </p>
      {children}
    </section>
  )
}

function Summary({ status }: StatusProps) {
  const machine = useQuery(backgroundQuery(useClient())).data?.alwaysOn
  // The always-on host cannot see the rules and destinations of a desktop app.
  const scope = machine?.here === true ? ` on ${machine.name}` : ''
  if (status === null) return null
  if (status.kind === 'problem')
    return (
      <>
        <b>{status.text}</b> <span>{status.detail}</span>
        {scope !== '' && <span>Only the destinations saved{scope} are included.</span>}
      </>
    )
  if (status.kind === 'running') return <b>Backing up…</b>
  if (status.kind === 'unknown') return <b>Backup status unknown</b>
  const { nextRule } = status
  if (status.kind === 'none')
    return (
      <>
        <b>
          {scope === ''
            ? status.hasUnused
              ? 'No backups of current data'
              : 'No backups yet'
            : `No backups known${scope}`}
        </b>{' '}
        {nextRule === undefined ? (
          <span>
            {scope === ''
              ? 'Save your data, stack files and secrets every night.'
              : 'A desktop app may back up this cluster to its own destinations.'}
          </span>
        ) : (
          <NextRun rule={nextRule} />
        )}
      </>
    )
  const { at, total, tested, lacks, destinations } = status
  return (
    <>
      <b>
        Backed up <RelativeTime at={at} suffix="ago" /> to {formatList(destinations, 2)}
      </b>{' '}
      {total > 0 && (
        <span>
          {tested === total ? 'Restore tested' : tested === 0 ? 'Not tested' : `${tested} of ${total} tested`}
        </span>
      )}{' '}
      {lacks !== null && <span>Without {lacks}</span>}{' '}
      {nextRule === undefined ? <span>No schedule{scope}</span> : <NextRun rule={nextRule} />}
    </>
  )
}

function NextRun({ rule: { id, connectionId, nextAt } }: { readonly rule: AutomationState }) {
  const timeLeft = useNowSelector((now) => (nextAt === null ? '' : formatTimeUntil(nextAt, now)))
  return (
    <Anchor
      component={Link}
      to={`${address.automation(connectionId)}?rule=${id}`}
      title={nextAt === null ? undefined : formatRunTime(nextAt)}
      inherit
    >
      Next backup {timeLeft}
    </Anchor>
  )
}
