import { Button } from '@mantine/core'
import { formatList } from '#ui/format.ts'
import { useGlobalRoleBlock } from '../actions/useDisabledReason.ts'
import { useUnconnectedNodes } from '../nodeConnections/useNodeConnections.ts'
import classes from './NodesPage.module.css'

export function UnconnectedNodesNote({ onConnect }: { readonly onConnect: () => void }) {
  const names = useUnconnectedNodes().map(({ hostname }) => hostname)
  const canConnect = useGlobalRoleBlock() === null
  if (names.length === 0 || !canConnect) return null
  return (
    <p className={classes.unconnected}>
      Connect to {formatList(names, 4)} for metrics, terminals and backups.
      <Button size="xs" variant="default" onClick={onConnect}>
        Connect nodes…
      </Button>
    </p>
  )
}
