// The start page for many clusters: a table sorted by severity, with each cluster's problem and fullest disk.
import { Button } from '@mantine/core'
import { IconPlug } from '@tabler/icons-react'
import { useCallback, useEffect, useMemo, useState } from 'react'
import { Link, useSearchParams } from 'react-router'
import { address } from '../../api/addresses.ts'
import { useApi } from '../../api/ApiProvider.tsx'
import type { SavedConnection } from '../../api/cluster.ts'
import { ListPage } from '../../ui/ListPage.tsx'
import { Page } from '../../ui/Page.tsx'
import { StatusGlyph } from '../../ui/StatusGlyph.tsx'
import type { Facet, RowReason, TableSort } from '../../ui/table/column.ts'
import { useInUse } from '../../ui/table/useInUse.ts'
import { aboutSecret } from '../connections/LinkRemedy.tsx'
import { useProgramBlock } from '../actions/useBlocked.ts'
import { useConnectionDialogs } from '../connections/connectionDialogsContext.ts'
import { glanceStatus } from '../../../shared/model/connectionStatus.ts'
import { tellFailure } from '../connections/tellFailure.ts'
import { SetupList } from '../setup/SetupList.tsx'
import { AddClusterMenu } from './AddClusterMenu.tsx'
import { clusterColumns } from './clusterColumns.tsx'
import { groupOf, groups, groupStatus, headline, needsAttention, reachedBy } from './clusterStanding.ts'
import { ClusterTrouble } from './ClusterTrouble.tsx'
import { steadyLines } from './steadyLines.ts'
import classes from './ClusterList.module.css'

const idOf = ({ connection }: SavedConnection): string => connection.id
const nameOf = ({ connection }: SavedConnection): string => connection.name
const hrefOf = ({ connection }: SavedConnection): string => address.overview(connection.id)

const facets: readonly Facet<SavedConnection>[] = [
  {
    id: 'status',
    label: 'Status',
    kind: 'joined',
    of: ({ glance }) => groupOf(glance),
    order: groups,
    narrowRoom: 2,
    render: (value) => {
      const group = groups.find((each) => each === value)
      return (
        <>
          {group !== undefined && <StatusGlyph status={groupStatus[group]} size={13} />}
          {value}
        </>
      )
    },
  },
  { id: 'way', label: 'Connection', kind: 'menu', of: ({ connection }) => reachedBy(connection) },
]

export function ClusterListPage({ list }: { readonly list: readonly SavedConnection[] }) {
  const { client } = useApi()
  const inUse = useInUse()
  const [acted, setActed] = useState<ReadonlySet<string>>(() => new Set())
  const noteAct = useCallback((id: string) => setActed((before) => new Set([...before, id])), [])
  const lines = useSteadyLines(list, inUse.isInUse, acted)
  const columns = useMemo(() => clusterColumns(noteAct), [noteAct])
  const reason = useCallback(
    (saved: SavedConnection): RowReason | null => {
      const { id } = saved.connection
      if (!lines.has(id)) return null
      const retry = () => {
        noteAct(id)
        client.connections.connect({ id }).catch(tellFailure)
      }
      return {
        status: glanceStatus(saved.glance).status,
        text: <ClusterTrouble saved={saved} onRetry={retry} />,
      }
    },
    [client, lines, noteAct],
  )
  const isAdmin = useProgramBlock() === null
  return (
    <Page>
      <Headline list={list} />
      <div className={classes.list} {...inUse.handlers}>
        <ListPage
          label="Clusters"
          title="Your clusters"
          rows={list}
          columns={columns}
          facets={facets}
          rowId={idOf}
          rowName={nameOf}
          defaultSort={useKeptSort()}
          reason={reason}

          href={hrefOf}
          create={
            <>
              <ConnectAll list={list} onConnect={noteAct} />
              {isAdmin && <AddClusterMenu hasDemo={list.some(({ connection }) => connection.demo)} />}
            </>
          }
          empty={null}
        />
      </div>
      <div className={classes.setups}>
        <SetupList />
      </div>
    </Page>
  )
}

/** Ids of the rows that show a second line with their problem. */
function useSteadyLines(
  list: readonly SavedConnection[],
  isInUse: boolean,
  acted: ReadonlySet<string>,
): ReadonlySet<string> {
  const wanted = list.filter(({ glance }) => needsAttention(glance)).map(idOf)
  const [last, setLast] = useState<ReadonlySet<string>>(() => new Set(wanted))
  const next = steadyLines(isInUse ? last : null, new Set(wanted), acted)
  const isSame = next.size === last.size && [...next].every((id) => last.has(id))
  // Setting state during render is React's pattern for keeping a previous value. It settles on the next render.
  if (!isSame) setLast(next)
  return isSame ? last : next
}

const sortKey = 'swarmdeck.sort.Clusters'
const worstFirst: TableSort = { column: 'status', descending: false }

/** The last sort order that the user chose on this computer. */
function useKeptSort(): TableSort {
  const chosen = useSearchParams()[0].get('sort')
  const [kept] = useState(() => {
    try {
      return localStorage.getItem(sortKey)
    } catch {
      return null
    }
  })
  useEffect(() => {
    if (chosen === null) return
    try {
      localStorage.setItem(sortKey, chosen)
    } catch {
      // Without storage, the sort order is not saved.
    }
  }, [chosen])
  return kept === null ? worstFirst : { column: kept.replace(/^-/, ''), descending: kept.startsWith('-') }
}

const named = 3

function Headline({ list }: { readonly list: readonly SavedConnection[] }) {
  const troubled = list
    .filter(({ glance }) => needsAttention(glance))
    .toSorted((a, b) => groups.indexOf(groupOf(a.glance)) - groups.indexOf(groupOf(b.glance)))
  const left = troubled.length - named
  return (
    <p className={classes.headline}>
      <b>{headline(list.map(({ glance }) => glance))}</b>
      {troubled.slice(0, named).map(({ connection, glance }, index) => {
        const { status, word } = glanceStatus(glance)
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
      {left > 0 && ` and ${left} more`}
      {troubled.length > 0 && '.'}
    </p>
  )
}

interface ConnectAllProps {
  readonly list: readonly SavedConnection[]
  readonly onConnect: (connectionId: string) => void
}

/** Prompts for missing passwords afterward, one at a time. */
function ConnectAll({ list, onConnect }: ConnectAllProps) {
  const { client, connections } = useApi()
  const dialogs = useConnectionDialogs()
  const [busy, setBusy] = useState(false)
  const idle = list.filter(({ glance }) => glance.link.state === 'idle').map(idOf)
  const connect = async () => {
    setBusy(true)
    idle.forEach(onConnect)
    try {
      await client.connections.connectAll(undefined)
      const waiting = (connections.get().list ?? []).filter(
        ({ connection, glance: { link } }) =>
          idle.includes(connection.id) && link.state === 'failed' && aboutSecret.has(link.error.code),
      )
      dialogs.askSecrets(waiting.map(idOf))
    } catch (error) {
      tellFailure(error)
    } finally {
      setBusy(false)
    }
  }
  return (
    <Button
      variant="default"
      leftSection={<IconPlug size={14} stroke={1.8} aria-hidden />}
      disabled={idle.length === 0}
      title={idle.length === 0 ? 'No cluster is disconnected.' : undefined}
      loading={busy}
      onClick={() => void connect()}
    >
      Connect all
    </Button>
  )
}
