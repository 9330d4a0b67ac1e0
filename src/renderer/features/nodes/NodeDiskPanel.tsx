// Shows Docker's disk usage on a node by category, such as images or volumes, and each category's largest item.
import { useQuery } from '@tanstack/react-query'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { NodeDisk, NodeConnectionInfo } from '#shared/model/nodeConnection.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useMetrics } from '#api/useMetrics.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { nodeDiskQuery } from '#api/queries.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { formatBytes } from '#ui/format.ts'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import { ActionButton } from '../actions/ActionButton.tsx'
import { MachineSectionHeader } from './MachineSectionHeader.tsx'
import machine from './NodeDetails.module.css'
import classes from './NodeDisk.module.css'
import { useHasServers } from '#api/clusterHooks.ts'

const categoryLabels: Readonly<Record<NodeDisk['parts'][number]['kind'], string>> = {
  images: 'Images',
  containers: 'Container files',
  volumes: 'Volumes',
  buildCache: 'Build cache',
  logs: 'Container logs',
}

export interface NodeDiskPanelProps {
  readonly connectionId: string
  readonly node: SwarmNode
  readonly link: NodeConnectionInfo
}

export function NodeDiskPanel({ connectionId, node, link }: NodeDiskPanelProps) {
  const isDown = link.state.state === 'failed'
  const disk = useQuery({ ...nodeDiskQuery(useClient(), connectionId, node.id), enabled: !isDown })
  const { diskUsed = null, diskTotal = null } = useMetrics().nodes.get(node.id) ?? {}
  return (
    <section className={machine.section} aria-labelledby="node-disk">
      <MachineSectionHeader
        id="node-disk"
        title="Disk usage"
        refreshLabel="Measure again"
        query={disk}
        isUnreachable={isDown}
      />
      <p>
        {diskUsed !== null && diskTotal !== null
          ? `${formatBytes(diskUsed)} of ${formatBytes(diskTotal)} used. `
          : ''}
        {disk.data !== undefined && (
          <>
            Docker’s disk usage was measured{' '}
            <RelativeTime at={new Date(disk.dataUpdatedAt).toISOString()} suffix="ago" />.
          </>
        )}
      </p>
      {disk.data !== undefined ? (
        <DiskUsage disk={disk.data} used={diskUsed} total={diskTotal} />
      ) : isDown ? (
        <p className={machine.waiting}>Connect to the node to measure its disk usage.</p>
      ) : disk.error !== null ? (
        <ErrorNotice
          error={errorData(disk.error)}
          title={`Could not measure the disk usage of ${node.hostname}.`}
          onRetry={() => void disk.refetch()}
        />
      ) : (
        <LoadingRows
          label={`Measuring disk usage on ${node.hostname}; large volumes can take minutes`}
          rows={5}
        />
      )}
      {disk.data !== undefined && (
        <div className={machine.actions}>
          <ActionButton action={{ kind: 'image.prune', nodes: [node.id], allBuildCache: true }}>
            Free space…
          </ActionButton>
        </div>
      )}
    </section>
  )
}

interface DiskUsageProps {
  readonly disk: NodeDisk
  readonly used: number | null
  readonly total: number | null
}

export function DiskUsage({ disk: { parts: categories, notes }, used, total }: DiskUsageProps) {
  const hasServers = useHasServers()
  const dockerBytes = categories.reduce((sum, { bytes }) => sum + bytes, 0)
  // The space used by non-Docker files. The difference can be negative, because Docker and the file system
  // count links and sparse files differently.
  const otherBytes = used === null ? 0 : Math.max(0, used - dockerBytes)
  const rows = [
    ...categories.map(({ kind, bytes, largest }) => ({
      kind: kind as string,
      word: categoryLabels[kind],
      bytes,
      largest,
    })),
    ...(otherBytes > 0 ? [{ kind: 'other', word: 'Other files', bytes: otherBytes, largest: null }] : []),
  ]
  const scale = Math.max(total ?? 0, dockerBytes + otherBytes, 1)
  return (
    <>
      <div className={classes.bar} aria-hidden="true">
        {rows.map(({ kind, bytes }) => (
          <span key={kind} data-kind={kind} style={{ width: `${(bytes / scale) * 100}%` }} />
        ))}
      </div>
      <ul className={classes.parts} aria-label="Disk usage">
        {rows.map(({ kind, word, bytes, largest }) => (
          <li key={kind}>
            <span className={classes.mark} data-kind={kind} aria-hidden="true" />
            <span>{word}</span>
            <span className={classes.largest} title={largest?.name}>
              {largest !== null && `${largest.name} ${formatBytes(largest.bytes)}`}
            </span>
            <b>{formatBytes(bytes)}</b>
          </li>
        ))}
      </ul>
      {notes.length > 0 && (
        <ul className={machine.notes} aria-label="Items that could not be measured">
          {notes.map((note) => (
            <li key={note}>
              <StatusGlyph status={hasServers ? 'warn' : 'idle'} size={13} />
              <span>{note}</span>
            </li>
          ))}
        </ul>
      )}
    </>
  )
}
