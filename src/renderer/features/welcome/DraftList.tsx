// Lists the unfinished stacks, services, apps and files of all clusters, so that the user finds them after a restart.
import { useQueries } from '@tanstack/react-query'
import { Link } from 'react-router'
import type { DraftId } from '#shared/contract/drafts.ts'
import type { Client } from '#shared/contract/index.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useConnections } from '#api/clusterHooks.ts'
import { matchClusterPage } from '#api/clusterPages.ts'
import { address } from '#api/pageUrls.ts'
import { keys } from '#api/queries.ts'
import { Panel } from '#ui/page/Panel.tsx'
import { SimpleTable } from '#ui/table/SimpleTable.tsx'
import table from '../setup/SetupTable.module.css'

export function DraftList() {
  const client = useClient()
  const clusters = (useConnections().list ?? []).filter(({ connection }) => connection.role !== 'viewer')
  const rows = useQueries({
    queries: clusters.map(({ connection: { id, name } }) => ({
      queryKey: [...keys.connection(id), 'drafts'],
      queryFn: () => client.drafts.list({ connectionId: id }),
      select: (drafts: readonly DraftId[]) =>
        drafts.flatMap((draft) => toLink(draft) ?? []).map((link) => ({ link, cluster: name })),
      gcTime: 0,
      retry: false,
    })),
  }).flatMap(({ data }) => data ?? [])
  if (rows.length === 0) return null
  return (
    <Panel title="Drafts" count={rows.length} flush>
      <SimpleTable
        label="Drafts"
        rows={rows}
        rowId={({ link }) => link.to}
        muted
        className={table.table}
        columns={[
          { isRowHeader: true, render: ({ link }) => <Link to={link.to}>{link.label}</Link> },
          { render: ({ cluster }) => cluster },
        ]}
      />
    </Panel>
  )
}

/** Whether the list has a row for this cluster. */
export const hasListedDrafts = (client: Client, connectionId: string): Promise<boolean> =>
  client.drafts.list({ connectionId }).then(
    (drafts) => drafts.some((draft) => toLink(draft) !== null),
    () => false,
  )

/** Returns null for the draft of a dialog, which has no URL. */
function toLink({ connectionId, form, subject }: DraftId): { label: string; to: string } | null {
  if (form === 'stack')
    return subject === ''
      ? { label: 'New stack', to: address.stackDraft(connectionId) }
      : { label: `Changes to ${subject}`, to: address.editStack(connectionId, subject) }
  if (form === 'service')
    return subject === ''
      ? { label: 'New service', to: address.newService(connectionId) }
      : { label: 'Changes to a service', to: address.editService(connectionId, subject) }
  if (form === 'files')
    return { label: `Changes to files of ${matchClusterPage(subject)?.name ?? 'a mount'}`, to: subject }
  return form === 'app' && subject === '' ? { label: 'New app', to: address.newApp(connectionId) } : null
}
