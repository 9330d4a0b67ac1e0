// Lists the volumes on all reachable nodes, grouped by name.
import { Button } from '@mantine/core'
import { IconPlus, IconRuler2 } from '@tabler/icons-react'
import { useCallback, useMemo, useState } from 'react'
import { Link } from 'react-router'
import type { Volume } from '../../../shared/model/volume.ts'
import { address } from '../../api/addresses.ts'
import { useConnectionId } from '../../api/cluster.ts'
import { Dash } from '../../ui/Dash.tsx'
import { DisabledReason } from '../../ui/DisabledReason.tsx'
import { EmptyState } from '../../ui/EmptyState.tsx'
import { formatBytes } from '../../ui/format.ts'
import { ListPage } from '../../ui/ListPage.tsx'
import { ObjectName } from '../../ui/ObjectName.tsx'
import { StatusWord } from '../../ui/StatusWord.tsx'
import type { Column, Facet } from '../../ui/table/column.ts'
import { RowLink } from '../../ui/table/RowLink.tsx'
import typography from '../../ui/typography.module.css'
import { useAct } from '../actions/useAct.tsx'
import { useBlocked } from '../actions/useBlocked.ts'
import { sourcesOf } from '../backups/backupWords.ts'
import { useBackUp } from '../backups/useBackUp.tsx'
import { NodesMissing } from '../nodes/NodesMissing.tsx'
import { readingWords } from '../nodes/nodeWords.ts'
import classes from './Storage.module.css'
import { StorageTabs } from './StorageTabs.tsx'
import { useVolumes } from './useVolumes.ts'
import { VolumePane } from './VolumePage.tsx'
import {
  kindWord,
  sizeBytes,
  sizeWords,
  sourceOf,
  usersWords,
  volumeStatus,
  volumeTrouble,
} from './volumeWords.ts'
import { useOwnStacks, useStacksBlock } from '../people/useOwnStacks.ts'

const nameOf = ({ name }: Volume): string => name
const noVolumes: readonly Volume[] = []
const facets: readonly Facet<Volume>[] = [
  {
    id: 'status',
    label: 'Status',
    kind: 'menu',
    of: (volume) => volumeStatus(volume).word,
    order: [
      'No response',
      'Mount fails',
      'Low space',
      'Differs',
      'Drifted',
      'In use',
      'Mounted',
      'Not seen',
      'Unused',
    ],
  },
  { id: 'kind', label: 'Kind', kind: 'menu', of: ({ kind }) => kindWord(kind) },
]

export function StoragePage() {
  const connectionId = useConnectionId()
  const isWhole = useOwnStacks() === null
  const [sizes, setSizes] = useState(false)
  const { reading, isReading, error, again } = useVolumes(connectionId, sizes)
  const hasSpace = reading?.volumes.some(({ space }) => space !== undefined) ?? false
  const columns = useMemo(() => volumeColumns(connectionId, sizes, hasSpace), [connectionId, sizes, hasSpace])
  const reason = useCallback((volume: Volume) => {
    const text = volumeTrouble(volume)
    return text === null ? null : { status: volumeStatus(volume).status, text }
  }, [])
  const bulk = useCallback((volumes: readonly Volume[]) => <Ticked volumes={volumes} />, [])
  const isFirst = reading === null || (!reading.ended && reading.volumes.length === 0)
  return (
    <ListPage
      key={sizes ? 'sized' : 'plain'}
      label="Volumes"
      title="Storage"
      tabs={isWhole && <StorageTabs />}
      rows={reading?.volumes ?? noVolumes}
      columns={columns}
      facets={facets}
      rowId={nameOf}
      rowName={nameOf}

      reason={reason}

      href={({ name }) => address.volume(connectionId, name)}
      pane={VolumePane}
      bulk={bulk}
      error={error}
      errorTitle="The volumes could not be read."
      onRetry={again}
      loading={isFirst ? readingWords(reading?.nodes ?? []) : null}
      create={
        <>
          <Button
            variant="default"
            leftSection={<IconRuler2 size={14} stroke={1.6} aria-hidden />}
            loading={sizes && isReading}
            onClick={() => (sizes ? again() : setSizes(true))}
          >
            {sizes ? 'Measure again' : 'Measure sizes'}
          </Button>
          {isWhole && (
            <Button
              component={Link}
              to={address.newVolume(connectionId)}
              leftSection={<IconPlus size={14} stroke={1.8} aria-hidden />}
            >
              New volume
            </Button>
          )}
        </>
      }
      empty={
        <EmptyState
          title="No volumes"
          action={
            isWhole && (
              <Button component={Link} to={address.newVolume(connectionId)}>
                New volume
              </Button>
            )
          }
        >
          A volume stores a service’s data. With an NFS or CIFS share, every node sees the same data.
        </EmptyState>
      }
    >
      {reading !== null && (
        <NodesMissing connectionId={connectionId} nodes={reading.nodes} what="volumes" onRetry={again} />
      )}
      <span role="status" className={classes.reading} data-shown={(isReading && !isFirst) || undefined}>
        {isReading && !isFirst && reading !== null ? readingWords(reading.nodes) : ''}
      </span>
    </ListPage>
  )
}

function Ticked({ volumes }: { readonly volumes: readonly Volume[] }) {
  const act = useAct()
  const backUp = useBackUp()
  const beyond = useStacksBlock()
  const blocked = useBlocked()
  const places = volumes.flatMap(({ name, on }) => on.map(({ nodeId }) => ({ node: nodeId, name })))
  const reason = blocked ?? (places.length === 0 ? 'None of these volumes is on a reachable node' : null)
  return (
    <>
      <DisabledReason reason={beyond ?? reason}>
        <Button
          size="xs"
          variant="default"
          onClick={() => backUp({ kind: 'sources', sources: volumes.flatMap(sourcesOf) })}
        >
          Back up…
        </Button>
      </DisabledReason>
      <DisabledReason reason={reason}>
        <Button
          size="xs"
          variant="default"
          color="red"
          onClick={() => act({ kind: 'volume.remove', volumes: places })}
        >
          Remove…
        </Button>
      </DisabledReason>
    </>
  )
}

const nodesWords = (on: Volume['on']): string =>
  on.length <= 2 ? on.map(({ hostname }) => hostname).join(', ') : `${on.length} nodes`

const spaceColumn: Column<Volume> = {
  id: 'space',
  label: 'Free',
  width: 80,
  align: 'right',
  priority: 3,
  sortBy: ({ space }) => space?.freeBytes ?? null,
  cell: ({ space }) =>
    space === undefined ? <Dash label="not a mounted share" /> : formatBytes(space.freeBytes ?? 0),
}

function volumeColumns(connectionId: string, sized: boolean, hasSpace: boolean): readonly Column<Volume>[] {
  return [
    {
      id: 'status',
      label: 'Status',
      width: 110,
      sortBy: (volume) => volumeStatus(volume).word,
      cell: (volume) => {
        const { status, word } = volumeStatus(volume)
        return <StatusWord status={status}>{word}</StatusWord>
      },
    },
    {
      id: 'name',
      label: 'Name',
      width: 190,
      characters: ({ name, anonymous }) => (anonymous ? 22 : name.length),
      hideable: false,
      sortBy: ({ name }) => name,
      cell: ({ name, stack, anonymous }) =>
        anonymous ? (
          <span className={typography.mono} title={name}>
            {name.slice(0, 12)} <span className={typography.small}>anonymous</span>
          </span>
        ) : (
          <RowLink to={address.volume(connectionId, name)} className="quiet" title={name}>
            <ObjectName name={name} stack={stack} />
          </RowLink>
        ),
    },
    {
      id: 'kind',
      label: 'Kind',
      width: 72,
      sortBy: ({ kind }) => kindWord(kind),
      cell: ({ kind }) => kindWord(kind),
    },
    {
      id: 'source',
      label: 'Source',
      width: 170,
      characters: (volume) => sourceOf(volume)?.length ?? 0,
      priority: 2,
      sortBy: sourceOf,
      text: (volume) => sourceOf(volume) ?? '',
      cell: (volume) => {
        const source = sourceOf(volume)
        return source === null ? (
          <Dash label="local disk" />
        ) : (
          <code className={typography.mono}>{source}</code>
        )
      },
    },
    {
      id: 'nodes',
      label: 'Nodes',
      width: 150,
      characters: ({ on }) => nodesWords(on).length,
      sortBy: ({ on }) => on.length,
      text: ({ on }) => on.map(({ hostname }) => hostname).join(' '),
      cell: ({ on }) =>
        on.length === 0 ? (
          <Dash label="not on any node yet" />
        ) : (
          <span title={on.map(({ hostname }) => hostname).join('\n')}>{nodesWords(on)}</span>
        ),
    },
    {
      id: 'users',
      label: 'Used by',
      width: 170,
      characters: (volume) => usersWords(volume).length,
      sortBy: (volume) => usersWords(volume) || null,
      text: usersWords,
      cell: (volume) => {
        const services = [...new Set(volume.services.map(({ name }) => name))]
        const words = usersWords(volume)
        if (words === '') return <Dash label="unused" />
        if (services.length === 0) return <span title={words}>{words}</span>
        return (
          <span title={words}>
            {services.map((name, index) => (
              <span key={name}>
                {index > 0 && ', '}
                <RowLink to={address.service(connectionId, name)}>{name}</RowLink>
              </span>
            ))}
          </span>
        )
      },
    },
    {
      id: 'size',
      label: 'Size',
      width: 80,
      align: 'right',
      priority: 3,
      hidden: !sized,
      sortBy: sizeBytes,
      cell: (volume) => sizeWords(volume) ?? <Dash label="not measured" />,
    },
    ...(hasSpace ? [spaceColumn] : []),
  ]
}
