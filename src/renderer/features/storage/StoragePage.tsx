// Lists the volumes on all reachable nodes, grouped by name.
import { Button } from '@mantine/core'
import { IconPlus, IconRuler2 } from '@tabler/icons-react'
import { useCallback, useMemo, useState } from 'react'
import { Link } from 'react-router'
import { listCopies, type Volume } from '#shared/model/data/volume.ts'
import { address } from '#api/pageUrls.ts'
import { useConnectionId } from '#api/clusterHooks.ts'
import { Dash } from '#ui/Dash.tsx'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { EmptyState } from '#ui/page/EmptyState.tsx'
import { formatBytes } from '#ui/format.ts'
import { ListPage } from '#ui/page/ListPage.tsx'
import { ObjectName } from '#ui/ObjectName.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import type { Column, Facet } from '#ui/table/column.ts'
import { RowLink } from '#ui/table/RowLink.tsx'
import typography from '#ui/typography.module.css'
import { useActionDialog } from '../actions/useActionDialog.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { sourcesOf } from '#shared/storage/backup.ts'
import { useBackUpDialog } from '../backups/useBackUpDialog.tsx'
import { UnreachableNodesNotice } from '../nodeConnections/UnreachableNodesNotice.tsx'
import { formatReadProgress } from '../nodeConnections/nodeHelpers.ts'
import classes from './Storage.module.css'
import { StorageTabs } from './StorageTabs.tsx'
import { useVolumes } from './useVolumes.ts'
import { VolumePane } from './VolumePage.tsx'
import {
  formatVolumeKind,
  sizeBytes,
  formatVolumeSize,
  getVolumeSource,
  formatVolumeUsers,
  listStandaloneUsers,
  getScanState,
  type ScanState,
  volumeStatus,
  describeVolumeProblem,
  formatCopy,
} from './volumeLabels.ts'
import { useStackScope, useStacksBlock } from '#api/useStackScope.ts'
import { ActionMenuItems } from '#ui/page/ObjectActions.tsx'
import { useVolumeActions } from './useVolumeActions.tsx'

const nameOf = ({ name }: Volume): string => name
const noVolumes: readonly Volume[] = []
const volumeFacets = (scan: ScanState): readonly Facet<Volume>[] => [
  {
    id: 'status',
    label: 'Status',
    kind: 'menu',
    of: (volume) => volumeStatus(volume, scan).word,
    order: [
      'No response',
      'Mount failed',
      'Low space',
      'Differs',
      'Drifted',
      'In use',
      'Mounted',
      'Not found',
      'Unused',
    ],
  },
  { id: 'kind', label: 'Kind', kind: 'menu', of: ({ kind }) => formatVolumeKind(kind) },
]

export function StoragePage() {
  const connectionId = useConnectionId()
  const hasClusterAccess = useStackScope() === null
  const [measureSizes, setMeasureSizes] = useState(false)
  const { reading, isReading, error, refresh } = useVolumes(connectionId, measureSizes)
  const hasSpace = reading?.volumes.some(({ space }) => space !== undefined) ?? false
  const scan = getScanState(reading)
  const facets = useMemo(() => volumeFacets(scan), [scan])
  const columns = useMemo(
    () => volumeColumns(connectionId, measureSizes, hasSpace, scan),
    [connectionId, measureSizes, hasSpace, scan],
  )
  const reason = useCallback((volume: Volume) => {
    const text = describeVolumeProblem(volume)
    return text === null ? null : { status: volumeStatus(volume).status, text }
  }, [])
  const bulk = useCallback((volumes: readonly Volume[]) => <BulkActions volumes={volumes} />, [])
  const isComplete = reading?.ended ?? false
  const menu = useCallback(
    (volume: Volume) => <VolumeMenuItems volume={volume} isComplete={isComplete} />,
    [isComplete],
  )
  const isInitialLoad = reading === null || (!reading.ended && reading.volumes.length === 0)
  return (
    <ListPage
      tableKey={measureSizes ? 'sized' : 'plain'}
      label="Volumes"
      title="Storage"
      tabs={hasClusterAccess && <StorageTabs />}
      rows={reading?.volumes ?? noVolumes}
      columns={columns}
      facets={facets}
      rowId={nameOf}
      rowName={nameOf}

      reason={reason}

      href={({ name }) => address.volume(connectionId, name)}
      pane={VolumePane}
      menu={menu}
      bulk={bulk}
      error={error}
      errorTitle="The volumes could not be read."
      onRetry={refresh}
      loading={isInitialLoad ? formatReadProgress(reading?.nodes ?? []) : null}
      create={
        <>
          <Button
            variant="default"
            leftSection={<IconRuler2 size={14} stroke={1.6} aria-hidden />}
            loading={measureSizes && isReading}
            onClick={() => (measureSizes ? refresh() : setMeasureSizes(true))}
          >
            {measureSizes ? 'Measure again' : 'Measure sizes'}
          </Button>
          {hasClusterAccess && (
            <>
              <Button component={Link} to={`${address.newVolume(connectionId)}?kind=local`} variant="default">
                New volume
              </Button>{' '}
              <Button
                variant="default"
                component={Link}
                to={address.newVolume(connectionId)}
                leftSection={<IconPlus size={14} stroke={1.8} aria-hidden />}
              >
                New NFS volume
              </Button>
            </>
          )}
        </>
      }
      empty={
        <EmptyState
          title="No volumes"
          action={
            hasClusterAccess && (
              <Button variant="default" component={Link} to={address.newVolume(connectionId)}>
                New NFS volume
              </Button>
            )
          }
        >
          A volume stores a service’s data. With an NFS or CIFS share, every node sees the same data.
        </EmptyState>
      }
    >
      {reading !== null && (
        <UnreachableNodesNotice
          connectionId={connectionId}
          nodes={reading.nodes}
          subject="volumes"
          onRetry={refresh}
        />
      )}
      <span role="status" className={classes.reading} data-shown={(isReading && !isInitialLoad) || undefined}>
        {isReading && !isInitialLoad && reading !== null ? formatReadProgress(reading.nodes) : ''}
      </span>
    </ListPage>
  )
}

function VolumeMenuItems({ volume, isComplete }: { readonly volume: Volume; readonly isComplete: boolean }) {
  return <ActionMenuItems actions={useVolumeActions(volume, isComplete)} />
}

function BulkActions({ volumes }: { readonly volumes: readonly Volume[] }) {
  const openActionDialog = useActionDialog()
  const backUp = useBackUpDialog()
  const accessDisabledReason = useStacksBlock()
  const blocked = useDisabledReason()
  const targets = volumes.flatMap(listCopies)
  const reason = blocked ?? (targets.length === 0 ? 'None of these volumes is on a reachable node' : null)
  return (
    <>
      <DisabledReason reason={accessDisabledReason ?? reason}>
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
          onClick={() => openActionDialog({ kind: 'volume.remove', volumes: targets })}
        >
          Remove…
        </Button>
      </DisabledReason>
    </>
  )
}

const formatNodes = (on: Volume['on']): string =>
  on.length <= 2 ? on.map(formatCopy).join(', ') : `${on.length} nodes`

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

function volumeColumns(
  connectionId: string,
  showSizes: boolean,
  hasSpace: boolean,
  scan: ScanState,
): readonly Column<Volume>[] {
  return [
    {
      id: 'status',
      label: 'Status',
      width: 110,
      sortBy: (volume) => volumeStatus(volume, scan).word,
      cell: (volume) => {
        const { status, word } = volumeStatus(volume, scan)
        return <StatusLabel status={status}>{word}</StatusLabel>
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
      sortBy: ({ kind }) => formatVolumeKind(kind),
      cell: ({ kind }) => formatVolumeKind(kind),
    },
    {
      id: 'source',
      label: 'Source',
      width: 170,
      characters: (volume) => getVolumeSource(volume)?.length ?? 0,
      priority: 2,
      sortBy: getVolumeSource,
      text: (volume) => getVolumeSource(volume) ?? '',
      cell: (volume) => {
        const source = getVolumeSource(volume)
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
      characters: ({ on }) => formatNodes(on).length,
      sortBy: ({ on }) => on.length,
      text: ({ on }) => on.map(({ hostname }) => hostname).join(' '),
      cell: ({ on }) =>
        on.length === 0 ? (
          <Dash label={scan === 'complete' ? 'not on any node yet' : 'unknown'} />
        ) : (
          <span title={on.map(({ hostname }) => hostname).join('\n')}>{formatNodes(on)}</span>
        ),
    },
    {
      id: 'users',
      label: 'Used by',
      width: 170,
      characters: (volume) => formatVolumeUsers(volume).length,
      sortBy: (volume) => formatVolumeUsers(volume) || null,
      text: formatVolumeUsers,
      cell: (volume) => {
        const services = [...new Set(volume.services.map(({ name }) => name))]
        const users = formatVolumeUsers(volume)
        if (users === '') return <Dash label="unused" />
        const containers = listStandaloneUsers(volume)
        return (
          <span title={users}>
            {containers.join(', ')}
            {services.map((name, index) => (
              <span key={name}>
                {containers.length + index > 0 && ', '}
                <RowLink to={address.service(connectionId, name)} className="quiet">
                  {name}
                </RowLink>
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
      hidden: !showSizes,
      sortBy: sizeBytes,
      cell: (volume) => formatVolumeSize(volume) ?? <Dash label="not measured" />,
    },
    ...(hasSpace ? [spaceColumn] : []),
  ]
}
