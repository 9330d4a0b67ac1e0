import { Button } from '@mantine/core'
import type { BackedData } from '../../../shared/model/backupReading.ts'
import { Dash } from '../../ui/Dash.tsx'
import { formatBytes } from '../../ui/format.ts'
import { ObjectName } from '../../ui/ObjectName.tsx'
import { RelativeTime } from '../../ui/RelativeTime.tsx'
import { StatusWord } from '../../ui/StatusWord.tsx'
import type { Column } from '../../ui/table/column.ts'
import typography from '../../ui/typography.module.css'
import { keptIn, kindWords, lastGood, lastTest, stateOrder, stateWords } from './backupWords.ts'
import classes from './Backups.module.css'

interface Deeds {
  /** Why the actions are disabled, or null if they are enabled. */
  readonly blocked: string | null
  readonly onBackUp: (data: BackedData) => void
  readonly onAcceptSize: (data: BackedData) => void
  readonly onRestore: (data: BackedData) => void
}

const sizeOf = ({ sizeBytes, copies }: BackedData): number | null => copies[0]?.bytes ?? sizeBytes

export const backupColumns = ({
  blocked,
  onBackUp,
  onAcceptSize,
  onRestore,
}: Deeds): readonly Column<BackedData>[] => [
  {
    id: 'state',
    label: 'Status',
    width: 116,
    hideable: false,
    sortBy: (data) => stateOrder.indexOf(stateWords(data).word),
    cell: (data) => {
      const { status, word } = stateWords(data)
      return (
        <span title={data.excluded ? 'Excluded by its label swarmdeck.backup=false' : undefined}>
          <StatusWord status={status}>{word}</StatusWord>
        </span>
      )
    },
  },
  {
    id: 'name',
    label: 'Data',
    width: 180,
    characters: ({ name }) => name.length,
    hideable: false,
    sortBy: ({ name }) => name,
    text: ({ services }) => services.join(' '),
    cell: ({ name, stack, cluster, otherSwarmId }) => (
      <span title={otherSwarmId === undefined ? name : `${name} of the swarm ${otherSwarmId}`}>
        <ObjectName name={name} stack={stack} />
        {cluster !== null && <span className={typography.faint}> of {cluster}</span>}
      </span>
    ),
  },
  {
    id: 'kind',
    label: 'Kind',
    width: 150,
    characters: (data) => kindWords(data).length + 2,
    priority: 2,
    sortBy: kindWords,
    text: kindWords,
    cell: kindWords,
  },
  {
    id: 'last',
    label: 'Last good',
    width: 90,
    align: 'right',
    highestFirst: true,
    sortBy: (data) => lastGood(data)?.createdAt ?? null,
    cell: (data) => {
      const good = lastGood(data)
      return good === undefined ? <Dash label="never" /> : <RelativeTime at={good.createdAt} suffix="ago" />
    },
  },
  {
    id: 'size',
    label: 'Size',
    width: 80,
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
    characters: (data) => keptIn(data).length,
    sortBy: (data) => keptIn(data) || null,
    text: keptIn,
    cell: (data) => keptIn(data) || <Dash label="nowhere" />,
  },
  {
    id: 'copies',
    label: 'Backups',
    width: 64,
    align: 'right',
    priority: 3,
    sortBy: ({ copies }) => copies.length,
    cell: ({ copies }) => (copies.length === 0 ? <Dash label="none" /> : copies.length),
  },
  {
    id: 'tested',
    label: 'Restore tested',
    width: 110,
    priority: 1,
    highestFirst: true,
    sortBy: (data) => lastTest(data)?.at ?? null,
    cell: (data) => {
      const test = lastTest(data)
      if (test === undefined) return data.copies.length === 0 ? <Dash label="no backup" /> : 'never'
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
    unlabelled: true,
    width: 204,
    align: 'right',
    hideable: false,
    cell: (data) => (
      <span className={classes.rowActions}>
        {data.state === 'undersized' && (
          <Button
            size="xs"
            variant="default"
            disabled={blocked !== null}
            aria-label={`Accept size of ${data.name}`}
            onClick={(event) => {
              event.stopPropagation()
              onAcceptSize(data)
            }}
          >
            Accept size…
          </Button>
        )}
        {['none', 'outOfDate', 'untrusted', 'damaged'].includes(data.state) && (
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
