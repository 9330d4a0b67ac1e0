import { Button } from '@mantine/core'
import type { DataWithBackups } from '#shared/storage/backupOverview.ts'
import { Dash } from '#ui/Dash.tsx'
import { formatBytes } from '#ui/format.ts'
import { ObjectName } from '#ui/ObjectName.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import type { Column } from '#ui/table/column.ts'
import typography from '#ui/typography.module.css'
import {
  formatDestinations,
  formatDataKind,
  findLastGoodBackup,
  stateOrder,
  getDataStatus,
} from './backupLabels.ts'
import classes from './Backups.module.css'

interface ColumnActions {
  /** Why the actions are disabled, or null if they are enabled. */
  readonly blocked: string | null
  /** If true, data without a backup is not shown as a problem. */
  readonly isQuiet: boolean
  /** If true, each row has only the Restore button. */
  readonly isAllBackedUp: boolean
  /** Null hides the button. */
  readonly onBackUp: ((data: DataWithBackups) => void) | null
  readonly onAcceptSize: (data: DataWithBackups) => void
  readonly onRestore: (data: DataWithBackups) => void
}

const sizeOf = ({ sizeBytes, copies }: DataWithBackups): number | null => copies[0]?.bytes ?? sizeBytes

export const backupColumns = ({
  blocked,
  isQuiet,
  isAllBackedUp,
  onBackUp,
  onAcceptSize,
  onRestore,
}: ColumnActions): readonly Column<DataWithBackups>[] => [
  {
    id: 'state',
    label: 'Status',
    width: 124,
    hideable: false,
    sortBy: (data) => stateOrder.indexOf(getDataStatus(data).word),
    cell: (data) => {
      const { status, word } = getDataStatus(data)
      return (
        <span title={data.excluded ? 'Excluded by its label swarmdeck.backup=false' : undefined}>
          <StatusLabel status={isQuiet ? 'idle' : status}>{word}</StatusLabel>
        </span>
      )
    },
  },
  {
    id: 'name',
    label: 'Data',
    width: 130,
    characters: ({ name }) => name.length,
    hideable: false,
    sortBy: ({ name }) => name,
    text: ({ services, containers = [] }) => [...services, ...containers].join(' '),
    cell: ({ name, stack, cluster, otherSwarmId }) => (
      <span title={otherSwarmId === undefined ? name : `${name} from swarm ${otherSwarmId}`}>
        <ObjectName name={name} stack={stack} />
        {cluster !== null && <span className={typography.faint}> from {cluster}</span>}
      </span>
    ),
  },
  {
    id: 'kind',
    label: 'Kind',
    width: 110,
    hideable: false,
    // The node's name tells rows apart, but a share's long address would push other columns out.
    characters: (data) => (typeof data.share === 'string' ? 0 : formatDataKind(data).length + 1),
    sortBy: formatDataKind,
    text: formatDataKind,
    cell: (data) => {
      const text = formatDataKind(data)
      if (data.node === null || !text.endsWith(` ${data.node}`)) return text
      return (
        <span className={classes.kind} title={text}>
          <span>{text.slice(0, -data.node.length)}</span>
          <span>{data.node}</span>
        </span>
      )
    },
  },
  {
    id: 'last',
    label: 'Last good backup',
    width: 128,
    align: 'right',
    highestFirst: true,
    sortBy: (data) => findLastGoodBackup(data)?.createdAt ?? null,
    cell: (data) => {
      const lastGoodBackup = findLastGoodBackup(data)
      return lastGoodBackup === undefined ? (
        <Dash label={data.state === 'unknown' ? 'unknown' : 'never'} />
      ) : (
        <RelativeTime at={lastGoodBackup.createdAt} suffix="ago" />
      )
    },
  },
  {
    id: 'size',
    label: 'Size',
    width: 80,
    priority: 2,
    align: 'right',
    highestFirst: true,
    sortBy: sizeOf,
    cell: (data) => {
      const size = sizeOf(data)
      return size === null ? <Dash label="not measured" /> : formatBytes(size)
    },
  },
  {
    id: 'kept',
    label: 'Destination',
    width: 110,
    priority: 3,
    characters: (data) => formatDestinations(data).length,
    sortBy: (data) => formatDestinations(data) || null,
    text: formatDestinations,
    cell: (data) => formatDestinations(data) || <Dash label="nowhere" />,
  },
  {
    id: 'copies',
    label: 'Backups',
    width: 64,
    align: 'right',
    priority: 4,
    sortBy: ({ copies }) => copies.length,
    cell: ({ copies }) => (copies.length === 0 ? <Dash label="none" /> : copies.length),
  },
  {
    id: 'tested',
    label: 'Restore tested',
    width: 110,
    priority: 1,
    highestFirst: true,
    sortBy: (data) => data.lastTest?.at ?? null,
    cell: (data) => {
      const test = data.lastTest
      if (test === undefined) return data.copies.length === 0 ? <Dash label="no backup" /> : 'not tested'
      return (
        <span title={test.detail}>
          {!test.passed && 'failed '}
          <RelativeTime at={test.at} suffix="ago" />
        </span>
      )
    },
  },
  {
    id: 'deeds',
    label: 'Back up and restore',
    hideLabel: true,
    width: isAllBackedUp ? 96 : 180,
    align: 'right',
    hideable: false,
    cell: (data) => (
      <span className={classes.rowActions}>
        {data.state === 'undersized' && (
          <Button
            size="xs"
            variant="default"
            disabled={blocked !== null}
            aria-label={`Size is OK for ${data.name}`}
            onClick={(event) => {
              event.stopPropagation()
              onAcceptSize(data)
            }}
          >
            Size is OK…
          </Button>
        )}
        {onBackUp !== null &&
          ['none', 'unknown', 'outOfDate', 'untrusted', 'damaged'].includes(data.state) && (
            <Button
              size="xs"
              variant="default"
              disabled={blocked !== null}
              aria-label={`Back up ${data.name}`}
              onClick={(event) => {
                event.stopPropagation()
                onBackUp(data)
              }}
            >
              Back up…
            </Button>
          )}
        {data.copies.length > 0 && (
          <Button
            size="xs"
            variant="subtle"
            disabled={blocked !== null}
            aria-label={`Restore ${data.name}`}
            onClick={(event) => {
              event.stopPropagation()
              onRestore(data)
            }}
          >
            Restore…
          </Button>
        )}
      </span>
    ),
  },
]
