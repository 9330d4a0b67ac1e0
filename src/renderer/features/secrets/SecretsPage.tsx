import { Button } from '@mantine/core'
import { IconPlus, IconTrash } from '@tabler/icons-react'
import { useMemo } from 'react'
import { useCluster } from '#api/clusterHooks.ts'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { EmptyState } from '#ui/page/EmptyState.tsx'
import { ListPage } from '#ui/page/ListPage.tsx'
import { LoadError } from '#ui/page/Page.tsx'
import type { Facet } from '#ui/table/column.ts'
import { ActionButton } from '../actions/ActionButton.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { addressOf, objectColumns } from './secretAndConfigColumns.tsx'
import {
  isUsed,
  objectRows,
  toRemoveAction,
  getRemoveDisabledReason,
  type ObjectRow,
} from './secretAndConfigRows.ts'
import { openCreate } from './openDialogs.tsx'
import { useSecretsAndConfigs } from './useSecretsAndConfigs.ts'
import { ActionMenuItems } from '#ui/page/ObjectActions.tsx'
import { useSecretOrConfigActions } from './useSecretOrConfigActions.ts'

const idOf = ({ object }: ObjectRow): string => `${object.kind}:${object.id}`
const nameOf = ({ object }: ObjectRow): string => object.name
const facets: readonly Facet<ObjectRow>[] = [
  {
    id: 'kind',
    label: 'Kind',
    kind: 'joined',
    of: ({ object }) => (object.kind === 'secret' ? 'Secrets' : 'Configs'),
    order: ['Secrets', 'Configs'],
  },
  { id: 'use', label: 'Usage', kind: 'menu', of: ({ object }) => (isUsed(object) ? 'in use' : 'unused') },
  {
    id: 'versions',
    label: 'Version',
    kind: 'menu',
    of: ({ object, versions }) => (versions[0] === object ? 'newest' : 'older'),
  },
  { id: 'stack', label: 'Stack', kind: 'menu', of: ({ object }) => object.stack ?? 'no stack' },
]
const bulk = (rows: readonly ObjectRow[]) => {
  const objects = rows.map(({ object }) => object)
  const removal = toRemoveAction(objects)
  return (
    <ActionButton
      action={removal ?? []}
      icon={<IconTrash size={15} stroke={1.6} aria-hidden />}
      color="red"
      disabledReason={getRemoveDisabledReason(objects)}
    >
      Remove…
    </ActionButton>
  )
}
const menu = (row: ObjectRow) => <MenuItems row={row} />
const noRows: readonly ObjectRow[] = []

export function SecretsPage() {
  const { connection } = useCluster()
  const { objects, error } = useSecretsAndConfigs(connection.id)
  const rows = useMemo(() => (objects === null ? noRows : objectRows(objects)), [objects])
  const columns = useMemo(() => objectColumns(connection.id), [connection.id])
  if (objects === null && error !== null) {
    return <LoadError error={error} errorTitle="Secrets and configs could not be read." />
  }
  return (
    <ListPage
      title="Secrets & configs"
      rows={rows}
      columns={columns}
      facets={facets}
      rowId={idOf}
      rowName={nameOf}

      href={({ object }) => addressOf(connection.id, object)}
      menu={menu}
      bulk={bulk}
      loading={objects === null ? 'Loading secrets and configs' : null}
      create={<CreateButtons connectionId={connection.id} />}
      empty={
        <EmptyState
          title="No secrets or configs"
          action={<CreateButtons connectionId={connection.id} only="secret" />}
        >
          A secret is a file that only the containers you choose can read. It is encrypted in transit and at
          rest. A config is a file for non-sensitive data. Create one, then add it to a stack file or a
          service.
        </EmptyState>
      }
    />
  )
}

function CreateButtons({ connectionId, only }: { readonly connectionId: string; readonly only?: 'secret' }) {
  const blocked = useDisabledReason('cluster')
  const plus = <IconPlus size={14} stroke={1.8} aria-hidden />
  return (
    <>
      {only === undefined && (
        <DisabledReason reason={blocked}>
          <Button variant="default" leftSection={plus} onClick={() => openCreate(connectionId, 'config')}>
            New config…
          </Button>
        </DisabledReason>
      )}
      <DisabledReason reason={blocked}>
        <Button variant="default" leftSection={plus} onClick={() => openCreate(connectionId, 'secret')}>
          New secret…
        </Button>
      </DisabledReason>
    </>
  )
}

function MenuItems({ row }: { readonly row: ObjectRow }) {
  return <ActionMenuItems actions={useSecretOrConfigActions(row)} />
}
