// Selects the node that stores a stack's volumes, and shows each node's free disk space.
import { Select, type SelectProps } from '@mantine/core'
import type { TemplateEntry } from '#shared/model/apps/template.ts'
import type { StorageNode } from '#shared/model/swarm/stack.ts'
import { useCluster } from '#api/clusterHooks.ts'
import { formatBytes } from '#ui/format.ts'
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

const formatChoice = ({ hostname, free }: NodeChoice): string =>
  free === null ? hostname : `${hostname}, ${formatBytes(free)} free`

interface DataNodeFieldProps {
  readonly label: string
  readonly choices: readonly NodeChoice[]
  readonly requiredBytes?: number | undefined
  readonly value: string
  readonly onChange: (hostname: string) => void
  readonly error?: string | undefined
}

export function StorageNodeSelect({
  label,
  choices,
  requiredBytes = 0,
  value,
  onChange,
  error,
}: DataNodeFieldProps) {
  const hasMostFreeSpace = choices.length > 1 && choices[0]?.hostname === value && choices[0].free !== null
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
        label: `${formatChoice(each)}${isFull(each) ? ' (not enough)' : ''}`,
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

interface PlannedNodeSelectProps extends Pick<SelectProps, 'label' | 'aria-label' | 'description'> {
  readonly storage: StorageNode
  /** The node that the user has selected. It is shown while the new plan loads. */
  readonly pending: string | null | undefined
  readonly onChange: (node: string | null) => void
}

const NO_PIN = 'none'

/** Changes or turns off a storage node that the main process has chosen. */
export function PlannedNodeSelect({
  storage,
  pending = storage.node,
  onChange,
  ...props
}: PlannedNodeSelectProps) {
  return (
    <Select
      {...props}
      inputWrapperOrder={['label', 'input', 'description']}
      data={[
        ...storage.nodes.map((each) => ({ value: each.id, label: formatChoice(each) })),
        { value: NO_PIN, label: 'Any node (not pinned)' },
      ]}
      value={pending ?? NO_PIN}
      onChange={(value) => onChange(value === NO_PIN ? null : value)}
      allowDeselect={false}
      searchable={storage.nodes.length > 8}
    />
  )
}
