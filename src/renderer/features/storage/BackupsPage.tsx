// Lists the cluster's volumes, host folders and databases with their backup status.
import { Button, Menu } from '@mantine/core'
import { IconArchive, IconMapPin } from '@tabler/icons-react'
import { useCallback, useMemo } from 'react'
import {
  isAvailable,
  type DataWithBackups,
  type BackupOverview,
} from '../../../shared/storage/backupOverview.ts'
import { isHostPath } from '../../../shared/storage/hostPaths.ts'
import { useConnectionId } from '../../api/clusterHooks.ts'
import { DisabledReason } from '../../ui/DisabledReason.tsx'
import { EmptyState } from '../../ui/EmptyState.tsx'
import { formatBytes } from '../../ui/format.ts'
import { ListPage } from '../../ui/ListPage.tsx'
import type { Facet, RowReason } from '../../ui/table/column.ts'
import { useActionDialog } from '../actions/useActionDialog.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { UnreachableNodesNotice } from '../nodeConnections/UnreachableNodesNotice.tsx'
import { formatReadProgress } from '../nodeConnections/nodeHelpers.ts'
import { StorageTabs } from './StorageTabs.tsx'
import { openAcceptSize } from '../backups/AcceptBackupSizeDialog.tsx'
import { backupColumns } from '../backups/backupColumns.tsx'
import {
  hasSizeWarning,
  idOf,
  findLastGoodBackup,
  stateOrder,
  getDataStatus,
} from '../backups/backupLabels.ts'
import { ClusterDefinitionList } from '../backups/ClusterDefinitionList.tsx'
import { openDestinations } from '../backups/DestinationsDialog.tsx'
import { RebuildButton } from '../backups/clusterRebuild/RebuildButton.tsx'
import { openRemoveBackups } from '../backups/RemoveBackupsDialog.tsx'
import { openRestore } from '../backups/RestoreDialog.tsx'
import { SkippedHostFolders } from '../backups/SkippedHostFolders.tsx'
import { UnsupportedMounts } from '../backups/UnsupportedMounts.tsx'
import { useBackUpDialog } from '../backups/useBackUpDialog.tsx'
import { useBackups } from '../backups/useBackups.ts'
import { useRestoreLink } from '../backups/useRestoreLink.tsx'
import classes from '../backups/Backups.module.css'

const nameOf = ({ name }: DataWithBackups): string => name
const DEFAULT_SORT = { column: 'state', descending: false } as const
const noData: readonly DataWithBackups[] = []
const facets: readonly Facet<DataWithBackups>[] = [
  {
    id: 'state',
    label: 'Status',
    kind: 'menu',
    of: (data) => getDataStatus(data).word,
    order: stateOrder,
  },
  { id: 'stack', label: 'Stack', kind: 'menu', of: ({ stack }) => stack ?? 'none' },
  {
    id: 'kept',
    label: 'Destination',
    kind: 'menu',
    of: ({ copies }) => (copies.length === 0 ? 'nowhere' : copies.map(({ destination }) => destination)),
  },
]
const reasonOf = (data: DataWithBackups): RowReason | null =>
  data.why === null ? null : { status: getDataStatus(data).status, text: data.why }

const rowMenu = (onAcceptSize: RowItemsProps['onAcceptSize']) => (data: DataWithBackups) => (
  <RowItems data={data} onAcceptSize={onAcceptSize} />
)

export function BackupsPage() {
  const connectionId = useConnectionId()
  const { reading, error, refresh } = useBackups(connectionId)
  const backUp = useBackUpDialog()
  const blocked = useDisabledReason()
  const restore = useCallback((data: DataWithBackups) => openRestore(connectionId, data), [connectionId])
  useRestoreLink(connectionId, reading)
  const acceptSize = useCallback(
    (data: DataWithBackups) => openAcceptSize(connectionId, data, refresh),
    [connectionId, refresh],
  )
  const menu = useMemo(() => rowMenu(acceptSize), [acceptSize])
  const backUpRows = useCallback(
    (rows: readonly DataWithBackups[]) =>
      backUp({ kind: 'sources', sources: rows.map(({ source }) => source) }),
    [backUp],
  )
  const columns = useMemo(
    () =>
      backupColumns({
        blocked,
        onBackUp: (data) => backUpRows([data]),
        onAcceptSize: acceptSize,
        onRestore: restore,
      }),
    [blocked, backUpRows, acceptSize, restore],
  )
  const bulk = useCallback(
    (rows: readonly DataWithBackups[]) => {
      const inUse = rows.filter(({ state }) => state !== 'unused')
      return (
        <DisabledReason
          reason={
            blocked ??
            (inUse.length === 0 ? 'Only data that is in use in this cluster can be backed up' : null)
          }
        >
          <Button size="xs" variant="default" onClick={() => backUpRows(inUse)}>
            Back up…
          </Button>
        </DisabledReason>
      )
    },
    [blocked, backUpRows],
  )
  const isLoading = reading === null || (!reading.ended && reading.data.length === 0)
  const hasDestination = (reading?.destinations.length ?? 0) > 0
  return (
    <ListPage
      label="Backups"
      title="Storage"
      tabs={<StorageTabs />}
      rows={reading?.data ?? noData}
      columns={columns}
      facets={facets}
      rowId={idOf}
      rowName={nameOf}
      defaultSort={DEFAULT_SORT}
      reason={reasonOf}

      onOpen={(data) => (data.copies.length > 0 ? restore(data) : backUpRows([data]))}
      menu={menu}
      bulk={bulk}
      error={error}
      errorTitle="The list of backups could not be loaded."
      onRetry={refresh}
      loading={isLoading ? formatReadProgress(reading?.nodes ?? []) : null}
      create={
        <>
          <Button
            variant="default"
            leftSection={<IconMapPin size={14} stroke={1.6} aria-hidden />}
            onClick={() => openDestinations(connectionId, refresh)}
          >
            Destinations…
          </Button>
          <RebuildButton />
          <DisabledReason reason={blocked}>
            <Button
              leftSection={<IconArchive size={14} stroke={1.6} aria-hidden />}
              onClick={() => backUp({ kind: 'sources', sources: [] })}
            >
              Back up all…
            </Button>
          </DisabledReason>
        </>
      }
      empty={
        <EmptyState
          title="No backups yet."
          action={
            hasDestination ? undefined : (
              <Button onClick={() => openDestinations(connectionId, refresh, true)}>
                Add a destination…
              </Button>
            )
          }
        >
          No service in this cluster stores data. Volumes, host folders and databases appear here once they
          are in use.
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
      {hasDestination && (
        <ClusterDefinitionList key={reading?.destinations.length} connectionId={connectionId} />
      )}
      {blocked === null && reading?.data.some(({ name }) => isHostPath(name)) === true && (
        <SkippedHostFolders connectionId={connectionId} data={reading.data} onChanged={refresh} />
      )}
      {reading !== null && <UnsupportedMounts mounts={reading.unsupported} />}
      {reading !== null && reading.data.length > 0 && (
        <Summary reading={reading} onChoose={() => openDestinations(connectionId, refresh, true)} />
      )}
    </ListPage>
  )
}

interface RowItemsProps {
  readonly data: DataWithBackups
  readonly onAcceptSize: (data: DataWithBackups) => void
}

function RowItems({ data, onAcceptSize }: RowItemsProps) {
  const connectionId = useConnectionId()
  const act = useActionDialog()
  const backUp = useBackUpDialog()
  const blocked = useDisabledReason()
  const { name, state, copies } = data
  const isDisabled = blocked !== null || copies.length === 0
  const [newest] = copies
  return (
    <>
      {blocked !== null && <Menu.Label>{blocked}</Menu.Label>}
      <Menu.Item
        disabled={blocked !== null || state === 'unused'}
        onClick={() => backUp({ kind: 'sources', sources: [data.source] })}
      >
        Back up…
      </Menu.Item>
      <Menu.Item disabled={isDisabled} onClick={() => openRestore(connectionId, data)}>
        Restore…
      </Menu.Item>
      <Menu.Item
        disabled={isDisabled}
        onClick={() =>
          newest !== undefined &&
          act({ kind: 'backup.test', destination: newest.destination, copy: newest.path, name })
        }
      >
        Test the newest backup…
      </Menu.Item>
      {hasSizeWarning(data) && (
        <Menu.Item disabled={isDisabled} onClick={() => onAcceptSize(data)}>
          Size is OK…
        </Menu.Item>
      )}
      <Menu.Divider />
      <Menu.Item color="red" disabled={isDisabled} onClick={() => openRemoveBackups(connectionId, data)}>
        Remove backups…
      </Menu.Item>
    </>
  )
}

function Summary({ reading, onChoose }: { readonly reading: BackupOverview; readonly onChoose: () => void }) {
  const { data, destinations } = reading
  const dataNeedingBackup = data.filter(({ state }) => state !== 'unused' && state !== 'excluded')
  const backedUp = dataNeedingBackup.filter(
    (each) =>
      findLastGoodBackup(each) !== undefined && !['untrusted', 'damaged', 'undersized'].includes(each.state),
  )
  const failingDestinations = destinations.filter(({ problem }) => problem !== null)
  return (
    <div className={classes.status} role="status">
      <span>
        {backedUp.length} of {dataNeedingBackup.length} backed up
      </span>
      {destinations.length === 0 && (
        <Button size="xs" variant="subtle" onClick={onChoose}>
          Add a backup destination…
        </Button>
      )}
      {destinations
        .filter(({ copies }) => copies > 0)
        .map(({ name, storedBytes }) => (
          <span key={name}>
            {formatBytes(storedBytes)} in {name}
          </span>
        ))}
      {failingDestinations.map(({ name, problem }) => (
        <span key={name}>
          {name}: {problem?.message}{' '}
          {isAvailable(problem) ? problem?.hint : 'Showing the last known backups at this destination.'}
        </span>
      ))}
    </div>
  )
}
