// Shows the root CA, the expiry of each node certificate and the progress of a CA rotation.
import { Button } from '@mantine/core'
import { IconRotateClockwise2 } from '@tabler/icons-react'
import { useState, useCallback, useEffect } from 'react'
import { Link } from 'react-router'
import type { SwarmDetails } from '#shared/model/swarm/swarm.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { address } from '#api/pageUrls.ts'
import { useClusterSelect } from '#api/clusterHooks.ts'
import { useLatestStreamItem } from '#api/useLatestStreamItem.ts'
import { CopyButton } from '#ui/CopyButton.tsx'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { DescriptionList } from '#ui/DescriptionList.tsx'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { formatExact, formatList, formatSeconds } from '#ui/format.ts'
import { useNow } from '#ui/useNow.ts'
import { useActionDialog } from '../actions/useActionDialog.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import classes from './Cluster.module.css'
import {
  findCommonError,
  formatTimeLeft,
  soonestFirst,
  type CertificateRow,
  certificateRows,
  nextToExpire,
} from '../nodes/certificateExpiry.ts'
import { useSwarmOperations } from '#api/useSwarmDetails.ts'

export interface CertificatesPanelProps {
  readonly connectionId: string
  readonly details: SwarmDetails | null
  /** Called when a renewal becomes overdue or a CA rotation starts. Keep the function stable. */
  readonly onAttention?: () => void
}

/** The certificate expiry bars change slowly, so updating once a minute is enough. */
const CLOCK_STEP_MS = 60_000

export function CertificatesPanel({ connectionId, details, onAttention }: CertificatesPanelProps) {
  const client = useClient()
  const act = useActionDialog()
  const blocked = useDisabledReason('admin')
  const now = Math.floor(useNow() / CLOCK_STEP_MS) * CLOCK_STEP_MS
  const { value, error } = useLatestStreamItem(
    useCallback(
      (signal: AbortSignal) => client.swarm.certificates({ connectionId }, { signal }),
      [client, connectionId],
    ),
  )
  const rows = value === null ? null : certificateRows(value, now)
  const rotating = details?.ca.rotating === true
  const isLate = rows?.some((row) => row.isLate) === true
  useEffect(() => {
    if (isLate || rotating) onAttention?.()
  }, [isLate, rotating, onAttention])
  return (
    <Panel
      title="Certificates"
      flush
      action={
        <DisabledReason reason={blocked ?? (rotating ? 'The CA is being rotated' : null)}>
          <Button
            size="xs"
            variant="default"
            leftSection={<IconRotateClockwise2 size={14} stroke={1.6} aria-hidden />}
            onClick={() => act({ kind: 'swarm.rotateCa' })}
          >
            Rotate the CA…
          </Button>
        </DisabledReason>
      }
    >
      {details !== null && <CaRotation connectionId={connectionId} rotating={rotating} rows={rows} />}
      <div className={classes.certificates}>
        {details === null ? (
          <LoadingRows label="Loading the CA" rows={3} />
        ) : (
          <Facts details={details} next={rows === null ? null : nextToExpire(rows)} />
        )}
        <div>
          {rows === null ? (
            error === null ? (
              <LoadingRows label="Loading node certificates" rows={5} />
            ) : (
              <ErrorNotice error={error} title="The certificates could not be read." />
            )
          ) : (
            <CertificateBars connectionId={connectionId} rows={rows} />
          )}
        </div>
      </div>
    </Panel>
  )
}

interface FactsProps {
  readonly details: SwarmDetails
  readonly next: CertificateRow | null
}

function Facts({ details: { ca, settings }, next }: FactsProps) {
  const lifetime = settings.certificateSeconds
  const halfLifetime = formatTimeLeft(lifetime / 2)
  return (
    <DescriptionList
      facts={[
        {
          label: 'Root CA',
          value: (
            <>
              {settings.externalCas.length === 0 ? 'Built-in' : 'External'}
              {ca.validUntil === null ? (
                <span className={classes.faint}>, expiry date unknown</span>
              ) : (
                <span title={formatExact(ca.validUntil)}>, valid until {ca.validUntil.slice(0, 4)}</span>
              )}
              {ca.fingerprint !== '' && (
                <span className={classes.fingerprint}>
                  <code title={ca.fingerprint}>{ca.fingerprint.slice(0, 16)}…</code>
                  <CopyButton text={ca.fingerprint} label="Copy the CA's SHA-256 fingerprint" />
                </span>
              )}
            </>
          ),
        },
        {
          label: 'Certificate lifetime',
          value: (
            <>
              <b className={classes.strong}>{formatSeconds(lifetime)}</b>{' '}
              <span className={classes.faint}>renewed automatically</span>
            </>
          ),
        },
        ...(next === null || next.secondsLeft === null
          ? []
          : [
              {
                label: 'Earliest expiry',
                value: (
                  <>
                    <b
                      className={classes.strong}
                      {...(next.until === null ? {} : { title: formatExact(next.until) })}
                    >
                      {next.hostname},{' '}
                      {next.secondsLeft <= 0 ? 'expired' : `in ${formatTimeLeft(next.secondsLeft)}`}
                    </b>{' '}
                    <span className={classes.faint}>renews when less than {halfLifetime} remains</span>
                  </>
                ),
              },
            ]),
      ]}
    />
  )
}

interface CaRotationProps {
  readonly connectionId: string
  readonly rotating: boolean
  /** Null while loading. */
  readonly rows: readonly CertificateRow[] | null
}

const MAX_NAMED_NODES = 4

/** Shows the progress of a CA rotation, even if it was started outside Swarmdeck. Otherwise renders nothing. */
function CaRotation({ connectionId, rotating, rows }: CaRotationProps) {
  const nodesById = useClusterSelect((state) => state.nodesById)
  const operation = useSwarmOperations(connectionId).find(
    (each) => each.action.kind === 'swarm.rotateCa' && each.state === 'running',
  )
  if (!rotating && operation === undefined) return null
  const progress =
    operation?.progress ??
    (rows === null ? null : { done: rows.filter((each) => each.currentRoot).length, total: rows.length })
  const pendingNodes = rows?.filter((each) => !each.currentRoot) ?? []
  const downNodes = pendingNodes.filter(({ nodeId }) => nodesById.get(nodeId)?.state !== 'ready')
  return (
    <div className={classes.rotation} role="status">
      <StatusLabel status="busy">The CA is being rotated</StatusLabel>
      {progress !== null && progress.total > 0 && (
        <>
          <span className={classes.rotationTrack} aria-hidden="true">
            <span style={{ width: `${(progress.done / progress.total) * 100}%` }} />
          </span>
          <span>
            {progress.done} of {progress.total} nodes have the new root certificate
          </span>
        </>
      )}
      {pendingNodes.length > 0 && pendingNodes.length <= MAX_NAMED_NODES && (
        <span className={classes.faint}>
          waiting for {formatList(pendingNodes.map((each) => each.hostname))}
        </span>
      )}
      {downNodes.length > 0 && downNodes.length === pendingNodes.length && (
        <span className={classes.faint}>
          {downNodes.length === 1 ? 'This node is down' : 'These nodes are down'}. The rotation will finish
          once {downNodes.length === 1 ? 'it is' : 'they are'} back online or removed from the swarm
        </span>
      )}
    </div>
  )
}

interface CertificateBarsProps {
  readonly connectionId: string
  readonly rows: readonly CertificateRow[]
}

/** If there are more certificates than this, the list starts collapsed and shows only the first to expire. */
const MAX_COLLAPSED_ROWS = 12

function CertificateBars({ connectionId, rows }: CertificateBarsProps) {
  const [showAll, setShowAll] = useState(false)
  const reason = findCommonError(rows)
  if (rows.length === 0) return <p className={classes.note}>No node has reported its certificate yet.</p>
  if (reason !== null && (rows.length > 1 || reason.code === 'host.noShell')) {
    return (
      <div className={classes.unknownAll}>
        <p>
          <StatusGlyph status="idle" size={14} /> <b>Certificate expiry dates are unavailable.</b>
        </p>
        <p>{reason.message}</p>
        <p>
          {reason.hint}{' '}
          {reason.code === 'nodeLink.none' && <Link to={address.nodes(connectionId)}>View nodes</Link>}
        </p>
      </div>
    )
  }
  const visibleRows = showAll ? rows : soonestFirst(rows, MAX_COLLAPSED_ROWS)
  return (
    <>
      <ul className={classes.bars} aria-label="Node certificates">
        {visibleRows.map((row) => (
          <CertificateBar key={row.nodeId} connectionId={connectionId} row={row} />
        ))}
      </ul>
      {rows.length > MAX_COLLAPSED_ROWS && (
        <Button variant="subtle" size="xs" aria-expanded={showAll} onClick={() => setShowAll(!showAll)}>
          {showAll ? `Show the ${MAX_COLLAPSED_ROWS} that expire first` : `Show all ${rows.length}`}
        </Button>
      )}
    </>
  )
}

function CertificateBar({
  connectionId,
  row,
}: {
  readonly connectionId: string
  readonly row: CertificateRow
}) {
  const { nodeId, hostname, secondsLeft, share, isLate, until, error } = row
  if (secondsLeft === null && error === null) {
    return (
      <li className={classes.bar}>
        <span className={classes.barName}>{hostname}</span>
        <span className={classes.barReason}>
          <StatusGlyph status="busy" size={13} label="Waiting" />
          <span>Checking</span>
        </span>
      </li>
    )
  }
  if (secondsLeft === null) {
    return (
      <li className={classes.bar}>
        <span className={classes.barName}>{hostname}</span>
        <span className={classes.barReason} title={error?.message}>
          <StatusGlyph status="idle" size={13} label="Unknown" />
          <span>{error?.message}</span>
        </span>
        <Link to={address.node(connectionId, nodeId, 'details')} aria-label={`Fix connection to ${hostname}`}>
          Fix connection
        </Link>
      </li>
    )
  }
  return (
    <li className={classes.bar} data-late={isLate || undefined}>
      <Link to={address.node(connectionId, nodeId)} className={`quiet ${classes.barName}`}>
        {hostname}
      </Link>
      <span className={classes.barTrack} aria-hidden="true">
        <span style={{ width: `${Math.max(1, share * 100)}%` }} />
      </span>
      <span className={classes.barLeft} title={until === null ? undefined : formatExact(until)}>
        {formatTimeLeft(secondsLeft)}
      </span>
      <span className={classes.barGlyph}>
        {isLate && (
          <StatusGlyph
            status={secondsLeft <= 0 ? 'bad' : 'warn'}
            size={13}
            label={secondsLeft <= 0 ? 'Expired' : 'Expiring: the certificate should have been renewed by now'}
          />
        )}
      </span>
    </li>
  )
}
