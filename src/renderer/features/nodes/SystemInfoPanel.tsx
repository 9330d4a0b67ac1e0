// System information that has to be read directly from the node.
import { useQuery } from '@tanstack/react-query'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { NodeConnectionInfo } from '#shared/model/nodeConnection.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'
import { nodeMachineQuery } from '#api/queries.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { DescriptionList } from '#ui/DescriptionList.tsx'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { useNow } from '#ui/useNow.ts'
import { MachineSectionHeader } from './MachineSectionHeader.tsx'
import { formatSystemInfo, type MachineFact } from './formatSystemInfo.ts'
import classes from './NodeDetails.module.css'
import { useHasServers } from '#api/clusterHooks.ts'

export interface SystemInfoPanelProps {
  readonly connectionId: string
  readonly node: SwarmNode
  readonly link: NodeConnectionInfo
}

/** The panel shows durations in days, so it does not need to update every second. */
const CLOCK_STEP_MS = 60_000

export function SystemInfoPanel({ connectionId, node, link }: SystemInfoPanelProps) {
  const hasServers = useHasServers()
  const client = useClient()
  const now = Math.floor(useNow() / CLOCK_STEP_MS) * CLOCK_STEP_MS
  const isDown = link.state.state === 'failed'
  const machine = useQuery({
    ...nodeMachineQuery(client, connectionId, node.id, link.address),
    enabled: !isDown,
  })
  return (
    <section className={classes.section} aria-labelledby="node-machine">
      <MachineSectionHeader
        id="node-machine"
        title="Machine"
        refreshLabel="Refresh"
        query={machine}
        isUnreachable={isDown}
      />
      {machine.data !== undefined && isDown ? (
        <p>
          Last read <RelativeTime at={new Date(machine.dataUpdatedAt).toISOString()} suffix="ago" />, before
          the connection failed.
        </p>
      ) : (
        <p>Read directly from {node.hostname}.</p>
      )}
      {machine.data !== undefined ? (
        <>
          <DescriptionList facts={formatSystemInfo(machine.data, now).map(toFact)} />
          {machine.data.notes.length > 0 && (
            <ul className={classes.notes} aria-label="Information that could not be read">
              {machine.data.notes.map((note) => (
                <li key={note}>
                  <StatusGlyph status={hasServers ? 'warn' : 'idle'} size={13} />
                  <span>{note}</span>
                </li>
              ))}
            </ul>
          )}
        </>
      ) : isDown ? (
        <p className={classes.waiting}>Connect to the node to see its system information.</p>
      ) : machine.error !== null ? (
        <ErrorNotice
          error={errorData(machine.error)}
          title={`Could not read system information from ${node.hostname}.`}
          onRetry={() => void machine.refetch()}
        />
      ) : (
        <LoadingRows label={`Reading from ${node.hostname}`} rows={6} />
      )}
    </section>
  )
}

const toFact = ({ label, value, isWarning }: MachineFact) => ({
  label,
  value: isWarning ? <StatusLabel status="warn">{value}</StatusLabel> : value,
})
