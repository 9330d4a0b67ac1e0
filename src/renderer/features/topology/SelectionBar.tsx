// The bar below the topology map that describes the selected item and offers actions. It is always visible.
import { Button } from '@mantine/core'
import { Link } from 'react-router'
import { address } from '#api/pageUrls.ts'
import { useConnectionId } from '#api/clusterHooks.ts'
import { nodeStatus, serviceStatus, type Status } from '#ui/status/status.ts'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import { ActionButton } from '../actions/ActionButton.tsx'
import { describeSelection, type MapItemRef, type Topology } from './topology.ts'
import classes from './Topology.module.css'

export interface SelectionBarProps {
  readonly topology: Topology
  readonly selected: MapItemRef | null
  readonly onClear: () => void
}

export function SelectionBar({ topology, selected, onClear }: SelectionBarProps) {
  const summary = selected === null ? null : describeSelection(topology, selected)
  if (selected === null || summary === null) {
    return (
      <div className={classes.foot}>
        Select an item to see its connections. Use the arrow keys to move and Enter to open.
      </div>
    )
  }
  const { name, status } = titleOf(topology, selected)
  return (
    <div className={classes.foot} data-selected role="region" aria-label="Selected">
      {status !== null && <StatusGlyph status={status} size={14} />}
      <b title={name}>{name}</b>
      <span className={classes.sentence} title={summary} aria-live="polite">
        {summary}
      </span>
      <SelectionActions topology={topology} selected={selected} />
      <Button
        variant="subtle"
        color="gray"
        onClick={onClear}
        rightSection={<span className={classes.esc}>Esc</span>}
      >
        Clear
      </Button>
    </div>
  )
}

function titleOf(
  { services, nodes }: Topology,
  { kind, id }: MapItemRef,
): { name: string; status: Status | null } {
  if (kind === 'node') {
    const node = nodes.find((each) => each.id === id)
    return node === undefined
      ? { name: id, status: null }
      : { name: node.hostname, status: nodeStatus(node).status }
  }
  if (kind !== 'service') return { name: id === '-' ? `No ${kind}` : id, status: null }
  const found = services.find(({ service }) => service.name === id)
  return { name: id, status: found === undefined ? null : serviceStatus(found.service).status }
}

function SelectionActions({
  topology,
  selected: { kind, id },
}: Omit<SelectionBarProps, 'onClear'> & { readonly selected: MapItemRef }) {
  const connectionId = useConnectionId()
  const link = (label: string, to: string) => (
    <Button component={Link} to={to} variant="default" size="xs">
      {label}
    </Button>
  )
  switch (kind) {
    case 'service': {
      const mode = topology.services.find(({ service }) => service.name === id)?.service.mode
      return (
        <>
          {link('Open', address.service(connectionId, id))}
          {link('Logs', address.service(connectionId, id, 'logs'))}
          {mode?.kind === 'replicated' && (
            <ActionButton
              size="xs"
              action={{ kind: 'service.scale', service: id, replicas: mode.replicas, from: mode.replicas }}
            >
              Scale…
            </ActionButton>
          )}
        </>
      )
    }
    case 'node':
      return (
        <>
          {link('Open', address.node(connectionId, id))}
          {link('If this node fails', address.node(connectionId, id, 'failure'))}
        </>
      )
    case 'network':
      return link('Open', address.network(connectionId, id))
    case 'stack':
      return id === '-' ? null : link('Open', address.stack(connectionId, id))
    default:
      return null
  }
}
