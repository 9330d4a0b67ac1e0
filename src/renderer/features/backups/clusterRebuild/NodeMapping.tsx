import { Select } from '@mantine/core'
import type { RebuildProposal } from '#shared/contract/rebuild.ts'
import { useLiveCluster } from '#api/clusterHooks.ts'
import { formatList } from '#ui/format.ts'
import { searchableSelectProps } from '../../../theme/searchableSelectProps.ts'
import { SimpleTable } from '#ui/table/SimpleTable.tsx'
import classes from './Rebuild.module.css'

interface NodeMappingProps {
  readonly connectionId: string
  readonly oldNodes: RebuildProposal['nodes']
  /** Maps each node in the backup (by `key`) to its replacement in this cluster (by node ID). */
  readonly mapping: ReadonlyMap<string, string>
  readonly onChange: (key: string, nodeId: string) => void
}

export function NodeMapping({ connectionId, oldNodes, mapping, onChange }: NodeMappingProps) {
  const nodes = useLiveCluster(connectionId)?.get().nodes ?? []
  if (oldNodes.length === 0) return null
  const byHostname = Map.groupBy(nodes, ({ hostname }) => hostname)
  const options = nodes.map(({ id, hostname, role, address, state, availability }) => {
    const unavailableReason = state === 'ready' ? (availability === 'active' ? null : availability) : state
    const detail = unavailableReason ?? (byHostname.get(hostname)?.length === 1 ? role : address)
    return { value: id, label: `${hostname} (${detail})`, disabled: unavailableReason !== null }
  })
  return (
    <div className={classes.scroll}>
      <SimpleTable
        label="Node mapping"
        rows={oldNodes.toSorted((a, b) => Number(b.data.length > 0) - Number(a.data.length > 0))}
        rowId={({ key }) => key}
        overflow="break"
        columns={[
          {
            label: 'Old node',
            isRowHeader: true,
            width: '28%',
            render: ({ hostname, role }) => `${hostname} (${role})`,
          },
          { label: 'Data', render: ({ data }) => (data.length === 0 ? 'None' : formatList(data, 3)) },
          {
            label: 'Restore to',
            width: '38%',
            render: ({ key, hostname }) => (
              <Select
                aria-label={`Restore ${hostname} to`}
                placeholder="Choose a node"
                data={options}
                value={mapping.get(key) ?? null}
                onChange={(nodeId) => nodeId !== null && onChange(key, nodeId)}
                comboboxProps={{ keepMounted: false }}
                {...searchableSelectProps}
              />
            ),
          },
        ]}
      />
    </div>
  )
}
