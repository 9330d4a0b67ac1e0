// The start page for users with many clusters. It lists the clusters in a table, least healthy first.
// Each row shows the cluster's problem and the usage of its fullest disk.
import { Button } from '@mantine/core'
import { IconPlug } from '@tabler/icons-react'
import { useCallback, useEffect, useState } from 'react'
import { Link, useSearchParams } from 'react-router'
import { address } from '#api/pageUrls.ts'
import { useApi } from '#api/ApiProvider.tsx'
import type { SavedConnection } from '#api/clusterHooks.ts'
import { ListPage } from '#ui/page/ListPage.tsx'
import { Page } from '#ui/page/Page.tsx'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import type { Facet, RowReason, TableSort } from '#ui/table/column.ts'
import { useHoverOrFocus } from '#ui/table/useHoverOrFocus.ts'
import { missingSecretCodes } from '../connections/ConnectionFixButtons.tsx'
import { useGlobalRoleBlock } from '../actions/useDisabledReason.ts'
import { useConnectionDialogs } from '../connections/connectionDialogsContext.ts'
import { getClusterStatus } from '#shared/state/connectionStatus.ts'
import { notifyError } from '#ui/notice/notifyError.ts'
import { SetupList } from '../setup/SetupList.tsx'
import { DraftList } from './DraftList.tsx'
import { AddClusterMenu } from './AddClusterMenu.tsx'
import { clusterColumns } from './clusterColumns.tsx'
import {
  statusGroupOf,
  statusGroups,
  groupStatus,
  formatHeadline,
  needsAttention,
  describeConnectionType,
} from './clusterStatusGroups.ts'
import { ClusterProblemLine } from './ClusterProblemLine.tsx'
import classes from './ClusterList.module.css'
import { ClusterMenuItems } from './ClusterMenu.tsx'

const idOf = ({ connection }: SavedConnection): string => connection.id
const nameOf = ({ connection }: SavedConnection): string => connection.name
const hrefOf = ({ connection }: SavedConnection): string => address.overview(connection.id)

const facets: readonly Facet<SavedConnection>[] = [
  {
    id: 'status',
    label: 'Status',
    kind: 'joined',
    of: ({ glance }) => statusGroupOf(glance),
    order: statusGroups,
    render: (value) => {
      const group = statusGroups.find((each) => each === value)
      return (
        <>
          {group !== undefined && <StatusGlyph status={groupStatus[group]} size={13} />}
          {value}
        </>
      )
    },
  },
  {
    id: 'way',
    label: 'Connection',
    kind: 'menu',
    of: ({ connection }) => describeConnectionType(connection),
  },
]

export function ClusterListPage({ list }: { readonly list: readonly SavedConnection[] }) {
  const { client } = useApi()
  const inUse = useHoverOrFocus()
  const [touchedIds, setTouchedIds] = useState<ReadonlySet<string>>(() => new Set())
  const markTouched = useCallback((id: string) => setTouchedIds((previous) => new Set([...previous, id])), [])
  const detailRows = useStableDetailRows(list, inUse.isInUse, touchedIds)
  const menu = useCallback(
    ({ connection, glance }: SavedConnection) => (
      <ClusterMenuItems connection={connection} link={glance.link} onConnect={markTouched} />
    ),
    [markTouched],
  )
  const reason = useCallback(
    (saved: SavedConnection): RowReason | null => {
      const { id } = saved.connection
      if (!detailRows.has(id)) return null
      const retry = () => {
        markTouched(id)
        client.connections.connect({ id }).catch(notifyError)
      }
      return {
        status: getClusterStatus(saved.glance).status,
        text: <ClusterProblemLine saved={saved} onRetry={retry} />,
      }
    },
    [client, detailRows, markTouched],
  )
  const isAdmin = useGlobalRoleBlock() === null
  return (
    <Page>
      <Headline list={list} />
      <div className={classes.list} {...inUse.handlers}>
        <ListPage
          label="Clusters"
          title="Your clusters"
          rows={list}
          columns={clusterColumns}
          menu={menu}
          facets={facets}
          rowId={idOf}
          rowName={nameOf}
          defaultSort={useSavedSort()}
          reason={reason}

          href={hrefOf}
          create={
            <>
              <ConnectAllButton list={list} onConnect={markTouched} />
              {isAdmin && <AddClusterMenu hasDemo={list.some(({ connection }) => connection.demo)} />}
            </>
          }
          empty={null}
        />
      </div>
      <div className={classes.setups}>
        <DraftList />
        <SetupList />
      </div>
    </Page>
  )
}

/** Returns the IDs of the clusters whose row has a second line that describes a problem. */
function useStableDetailRows(
  list: readonly SavedConnection[],
  isInUse: boolean,
  touchedIds: ReadonlySet<string>,
): ReadonlySet<string> {
  const problemIds = list.filter(({ glance }) => needsAttention(glance)).map(idOf)
  const [last, setLast] = useState<ReadonlySet<string>>(() => new Set(problemIds))
  const next = getStableDetailRows(isInUse ? last : null, new Set(problemIds), touchedIds)
  const isSame = next.size === last.size && [...next].every((id) => last.has(id))
  // Save the IDs for the next render. This does not cause a render loop, because `isSame` will then be true.
  if (!isSame) setLast(next)
  return isSame ? last : next
}

const sortKey = 'swarmdeck.sort.Clusters'
const worstFirst: TableSort = { column: 'status', descending: false }

/** The last sort order that the user chose on this computer. */
function useSavedSort(): TableSort {
  const urlSort = useSearchParams()[0].get('sort')
  const [saved] = useState(() => {
    try {
      return localStorage.getItem(sortKey)
    } catch {
      return null
    }
  })
  useEffect(() => {
    if (urlSort === null) return
    try {
      localStorage.setItem(sortKey, urlSort)
    } catch {
      // If browser storage is unavailable, the sort order is not saved.
    }
  }, [urlSort])
  return saved === null ? worstFirst : { column: saved.replace(/^-/, ''), descending: saved.startsWith('-') }
}

const MAX_HEADLINE_CLUSTERS = 3

function Headline({ list }: { readonly list: readonly SavedConnection[] }) {
  const unhealthy = list
    .filter(({ glance }) => needsAttention(glance))
    .toSorted(
      (a, b) => statusGroups.indexOf(statusGroupOf(a.glance)) - statusGroups.indexOf(statusGroupOf(b.glance)),
    )
  const remaining = unhealthy.length - MAX_HEADLINE_CLUSTERS
  return (
    <p className={classes.headline}>
      <b>{formatHeadline(list.map(({ glance }) => glance))}</b>
      {unhealthy.slice(0, MAX_HEADLINE_CLUSTERS).map(({ connection, glance }, index) => {
        const { status, word } = getClusterStatus(glance)
        return (
          <span key={connection.id} data-status={status}>
            {index === 0 ? ': ' : ', '}
            <StatusGlyph status={status} size={15} />{' '}
            <Link to={address.overview(connection.id)} title={word}>
              {connection.name}
            </Link>
          </span>
        )
      })}
      {remaining > 0 && ` and ${remaining} more`}
      {unhealthy.length > 0 && '.'}
    </p>
  )
}

interface ConnectAllButtonProps {
  readonly list: readonly SavedConnection[]
  readonly onConnect: (connectionId: string) => void
}

/** Connects to all disconnected clusters, then prompts for each missing password. */
function ConnectAllButton({ list, onConnect }: ConnectAllButtonProps) {
  const { client, connections } = useApi()
  const dialogs = useConnectionDialogs()
  const [busy, setBusy] = useState(false)
  const disconnectedIds = list.filter(({ glance }) => glance.link.state === 'idle').map(idOf)
  const connect = async () => {
    setBusy(true)
    disconnectedIds.forEach(onConnect)
    try {
      await client.connections.connectAll(undefined)
      const needingSecrets = (connections.get().list ?? []).filter(
        ({ connection, glance: { link } }) =>
          disconnectedIds.includes(connection.id) &&
          link.state === 'failed' &&
          missingSecretCodes.has(link.error.code),
      )
      dialogs.promptForSecrets(needingSecrets.map(idOf))
    } catch (error) {
      notifyError(error)
    } finally {
      setBusy(false)
    }
  }
  return (
    <Button
      variant="default"
      leftSection={<IconPlug size={14} stroke={1.8} aria-hidden />}
      disabled={disconnectedIds.length === 0}
      title={disconnectedIds.length === 0 ? 'There are no disconnected clusters.' : undefined}
      loading={busy}
      onClick={() => void connect()}
    >
      Connect all
    </Button>
  )
}

/**
 * Determines which cluster rows show their problem on a second line. The result is frozen while the list is
 * hovered or focused, so that rows do not shift.
 * @param frozenIds the rows that currently have a second line, or null if the list is not frozen
 * @param problemIds the rows that have a problem to show
 * @param touchedIds the rows in which the user clicked Connect or Retry. These rows show their problem even
 * while the list is frozen.
 */
function getStableDetailRows(
  frozenIds: ReadonlySet<string> | null,
  problemIds: ReadonlySet<string>,
  touchedIds: ReadonlySet<string>,
): ReadonlySet<string> {
  if (frozenIds === null) return problemIds
  const next = new Set([...frozenIds, ...[...problemIds].filter((id) => touchedIds.has(id))])
  return next.size === frozenIds.size ? frozenIds : next
}
