// Lists the cluster's volumes, host folders and databases with their backup status.
import { Button, Menu } from '@mantine/core'
import { IconArchive } from '@tabler/icons-react'
import { useCallback, useMemo, useState } from 'react'
import type { DataWithBackups } from '#shared/storage/backupOverview.ts'
import { isHostPath } from '#shared/storage/hostPaths.ts'
import { useClusterSelect, useConnectionId, useOperations, useHasServers } from '#api/clusterHooks.ts'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { useOpenLink } from '#ui/navigation/useOpenLink.ts'
import { EmptyState } from '#ui/page/EmptyState.tsx'
import { ListPage } from '#ui/page/ListPage.tsx'
import type { Facet, RowReason } from '#ui/table/column.ts'
import { useActionDialog } from '../actions/useActionDialog.tsx'
import { useDisabledReason, useGlobalRoleBlock } from '../actions/useDisabledReason.ts'
import { HostNotice } from '#ui/notice/HostNotice.tsx'
import { UnreachableNodesNotice } from '../nodeConnections/UnreachableNodesNotice.tsx'
import { formatReadProgress } from '../nodeConnections/nodeHelpers.ts'
import { openAcceptSize } from '../backups/AcceptBackupSizeDialog.tsx'
import { backupColumns } from '../backups/backupColumns.tsx'
import { hasSizeWarning, idOf, stateOrder, getDataStatus } from '../backups/backupLabels.ts'
import { findBrowsableBackups, openBrowseBackup } from '../backups/BrowseBackupDialog.tsx'
import { openDestinations, openPassphrase } from '../backups/DestinationsDialog.tsx'
import { RebuildButton } from '../backups/clusterRebuild/RebuildButton.tsx'
import { openRemoveBackups } from '../backups/RemoveBackupsDialog.tsx'
import { openRestore } from '../backups/RestoreDialog.tsx'
import { openSetUpBackups } from '../backups/SetUpBackupsDialog.tsx'
import { SkippedHostFolders } from '../backups/SkippedHostFolders.tsx'
import { UnsupportedMounts } from '../backups/UnsupportedMounts.tsx'
import { useBackUpDialog } from '../backups/useBackUpDialog.tsx'
import { useBackups, useRules } from '../backups/useBackups.ts'
import { useRestoreLink } from '../backups/useRestoreLink.tsx'
import { RaftBackupPanel } from '../cluster/RaftBackupPanel.tsx'
import { BackupStatusBar } from './BackupStatusBar.tsx'
import { getClusterBackupStatus } from './clusterBackupStatus.ts'
import { ClusterDefinitionList, useDefinitions } from './ClusterDefinitionList.tsx'
import classes from './BackupsPage.module.css'
import { withoutShownError } from '../operations/repeatedErrors.ts'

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
const reasonOf = (data: DataWithBackups, shownError: string): RowReason | null =>
  data.why === null
    ? null
    : {
        status: data.state === 'backedUp' ? 'warn' : getDataStatus(data).status,
        text: withoutShownError(data.why, shownError),
      }

const rowMenu = (onAcceptSize: RowItemsProps['onAcceptSize']) => (data: DataWithBackups) => (
  <RowItems data={data} onAcceptSize={onAcceptSize} />
)

export function BackupsPage() {
  const connectionId = useConnectionId()
  const { reading, error, refresh } = useBackups(connectionId)
  const rules = useRules(connectionId)
  const definitions = useDefinitions(connectionId)
  const swarmId = useClusterSelect(({ info }) => info?.swarmId)
  const isRunning = useOperations().some(
    (each) =>
      each.connectionId === connectionId && each.action.kind === 'backup.create' && each.endedAt === null,
  )
  // A list that was read during a backup is outdated, so the backup counts as running until the next one arrives.
  const [outdated, setOutdated] = useState<typeof reading>(null)
  if (isRunning && outdated !== reading) setOutdated(reading)
  const status =
    reading?.ended !== true || rules === null || (definitions.reading === null && definitions.error === null)
      ? null
      : getClusterBackupStatus({
          overview: reading,
          rules,
          definitions: definitions.reading?.rows.filter((each) => each.swarmId === swarmId) ?? [],
          isRunning: isRunning || (reading === outdated && error === null),
        })
  // Until the cluster has its first backup, the rows do not repeat the status as warnings.
  const isQuiet =
    reading?.data.every(({ cluster, copies }) => cluster !== null || copies.length === 0) === true
  const offersSetup = status !== null && status.nextRule === undefined && reading?.missingHost === undefined
  const hasBackups = reading?.data.some(({ copies }) => copies.length > 0) === true
  const isFirstUse = !hasBackups && offersSetup && status.kind === 'none'
  // False while loading, so that buttons do not appear and then vanish.
  const offersBackUp = hasBackups || (status !== null && !isFirstUse)
  const shownError = status?.kind === 'problem' ? status.detail : ''
  const reason = useCallback((data: DataWithBackups) => reasonOf(data, shownError), [shownError])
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
  const isAllBackedUp = reading?.data.every(({ state }) => state === 'backedUp') === true
  const columns = useMemo(
    () =>
      backupColumns({
        blocked,
        isQuiet,
        isAllBackedUp,
        onBackUp: offersBackUp ? (data) => backUpRows([data]) : null,
        onAcceptSize: acceptSize,
        onRestore: restore,
      }),
    [blocked, isQuiet, isAllBackedUp, offersBackUp, backUpRows, acceptSize, restore],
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
  const hasServers = useHasServers()
  const [isAdvancedOpen, setAdvancedOpen] = useState(false)
  const refreshAll = () => {
    refresh()
    definitions.refresh()
  }
  const showDestinations = () => openDestinations(connectionId, refreshAll)
  const locked = status?.kind === 'problem' ? status.locked : undefined
  const adminBlock = useGlobalRoleBlock()
  useOpenLink({
    setup: () => openSetUpBackups(connectionId),
    backUpAll: () => backUpRows([]),
    destinations: showDestinations,
    advanced: () => setAdvancedOpen(true),
  })
  return (
    <ListPage
      title="Backups"
      rows={reading?.data ?? noData}
      columns={columns}
      facets={facets}
      rowId={idOf}
      rowName={nameOf}
      defaultSort={DEFAULT_SORT}
      {...(!isQuiet && { reason })}
      onOpen={(data) => (data.copies.length > 0 ? restore(data) : backUpRows([data]))}
      menu={menu}
      bulk={bulk}
      error={error}
      errorTitle="The list of backups could not be loaded."
      onRetry={refresh}
      loading={isLoading ? formatReadProgress(reading?.nodes ?? []) : null}
      create={
        <>
          {!isFirstUse && <RebuildButton />}
          {offersBackUp && (
            <DisabledReason reason={blocked}>
              <Button
                variant="default"
                leftSection={<IconArchive size={14} stroke={1.6} aria-hidden />}
                onClick={() => backUpRows([])}
              >
                Back up all…
              </Button>
            </DisabledReason>
          )}
        </>
      }
      note={
        <>
          <HostNotice subject="backups" inset />
          <BackupStatusBar status={status}>
            {locked !== undefined && (
              <DisabledReason reason={adminBlock}>
                <Button
                  size="xs"
                  variant="default"
                  onClick={() => openPassphrase(connectionId, locked, refreshAll)}
                >
                  Enter passphrase…
                </Button>
              </DisabledReason>
            )}
            {!isFirstUse && (
              <Button size="xs" variant="default" onClick={showDestinations}>
                Destinations…
              </Button>
            )}
            {offersSetup && (
              <DisabledReason reason={blocked}>
                <Button size={isFirstUse ? 'sm' : 'xs'} onClick={() => openSetUpBackups(connectionId)}>
                  Set up backups…
                </Button>
              </DisabledReason>
            )}
          </BackupStatusBar>
        </>
      }
      empty={
        <EmptyState title="No service stores data.">
          Volumes, host folders and databases appear here once they are in use.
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
      {blocked === null && reading?.data.some(({ name }) => isHostPath(name)) === true && (
        <SkippedHostFolders connectionId={connectionId} data={reading.data} onChanged={refresh} />
      )}
      {reading !== null && <UnsupportedMounts mounts={reading.unsupported} />}
      {isFirstUse && (
        <div className={classes.existing}>
          Already have backups?
          <RebuildButton size="xs" variant="subtle" />
          <Button size="xs" variant="subtle" onClick={showDestinations}>
            Destinations…
          </Button>
        </div>
      )}
      <details
        className={classes.advanced}
        open={isAdvancedOpen}
        onToggle={(event) => setAdvancedOpen(event.currentTarget.open)}
      >
        <summary>Advanced</summary>
        {isAdvancedOpen && (
          <div className={classes.sections}>
            <ClusterDefinitionList definitions={definitions} />
            {hasServers && <RaftBackupPanel connectionId={connectionId} />}
          </div>
        )}
      </details>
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
      {findBrowsableBackups(data).length > 0 && (
        <Menu.Item disabled={isDisabled} onClick={() => openBrowseBackup(connectionId, data)}>
          Browse files…
        </Menu.Item>
      )}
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
