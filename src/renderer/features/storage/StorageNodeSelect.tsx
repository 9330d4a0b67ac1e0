// Selects the node that stores a stack's volumes, and shows each node's free disk space.
import { Select } from '@mantine/core'
import type { TemplateEntry } from '../../../shared/model/apps/template.ts'
import { useCluster } from '../../api/clusterHooks.ts'
import { formatBytes } from '../../ui/format.ts'
import { findDataNodes } from './findDataNodes.ts'
import { useFreeDiskSpace } from '../metrics/useFreeDiskSpace.ts'

export interface NodeChoice {
  readonly hostname: string
  /** Free disk space in bytes; null if it was not measured. */
  readonly free: number | null
}

/** Returns the nodes that can store the app's data. The node with the most free disk space comes first. */
export function useNodeChoices(placement: TemplateEntry['place']): readonly NodeChoice[] {
  const { nodes } = useCluster()
  const freeDisk = useFreeDiskSpace()
  return findDataNodes(placement, { nodes, freeDisk }).map(({ id, hostname }) => ({
    hostname,
    free: freeDisk.get(id) ?? null,
  }))
}

interface DataNodeFieldProps {
  readonly label: string
  readonly choices: readonly NodeChoice[]
  /** The app's storage requirement, such as `5 GiB or more`. */
  readonly storage?: string
  readonly value: string
  readonly onChange: (hostname: string) => void
  readonly error?: string | undefined
}

export function StorageNodeSelect({
  label,
  choices,
  storage = '',
  value,
  onChange,
  error,
}: DataNodeFieldProps) {
  const hasMostFreeSpace = choices.length > 1 && choices[0]?.hostname === value && choices[0].free !== null
  const requiredBytes = Number(/^(\d+) GiB/.exec(storage)?.[1] ?? 0) * 2 ** 30
  const isFull = ({ free }: NodeChoice): boolean => free !== null && free < requiredBytes
  // Nodes with too little space are disabled. If every node is too full, they all stay selectable.
  const anyNodeHasSpace = !choices.every(isFull)
  return (
    <Select
      label={label}
      placeholder="Choose a node"
      inputWrapperOrder={['label', 'input', 'description', 'error']}
      description={
        !anyNodeHasSpace && choices.length > 0
          ? `No node has ${formatBytes(requiredBytes)} free. The app may run out of space.`
          : hasMostFreeSpace
            ? `Of the ${choices.length} nodes, this one has the most free disk space.`
            : 'The data will be stored on this node.'
      }
      data={choices.map((each) => ({
        value: each.hostname,
        label:
          each.free === null
            ? each.hostname
            : `${each.hostname}, ${formatBytes(each.free)} free${isFull(each) ? ' (not enough)' : ''}`,
        disabled: anyNodeHasSpace && isFull(each),
      }))}
      value={value}
      onChange={(hostname) => onChange(hostname ?? '')}
      error={error}
      allowDeselect={false}
      searchable={choices.length > 8}
    />
  )
}
