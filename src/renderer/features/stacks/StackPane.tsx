// Shows the selected stack's services and metrics next to the stack list in wide windows.
import { address } from '../../api/addresses.ts'
import { useConnectionId } from '../../api/cluster.ts'
import { Panel } from '../../ui/Panel.tsx'
import type { PaneProps } from '../../ui/table/DataTable.tsx'
import { PaneFrame, PaneList } from '../../ui/table/PaneFrame.tsx'
import { MetricsPane } from '../metrics/MetricsPane.tsx'
import { StackFacts, StackServices } from './StackPage.tsx'
import type { StackRow } from './stackRows.ts'
import { stackStatus } from './stackStatus.ts'
import classes from './StacksPage.module.css'

export function StackPane({ row: stack, isBeside, onClose }: PaneProps<StackRow>) {
  const connectionId = useConnectionId()
  const { name, services } = stack
  return (
    <PaneFrame
      label={`Details of ${name}`}
      status={stackStatus(stack)}
      name={name}
      to={address.stack(connectionId, name)}
      isBeside={isBeside}
      onClose={onClose}
    >
      <StackFacts stack={stack} connectionId={connectionId} />
      <div className={classes.panels}>
        <PaneList rows={services.length}>
          <Panel title="Services" count={services.length} flush grow>
            <StackServices stack={stack} connectionId={connectionId} />
          </Panel>
        </PaneList>
        <Panel title="Metrics" flush grow>
          <MetricsPane subject={{ kind: 'stack', id: name }} name={name} />
        </Panel>
      </div>
    </PaneFrame>
  )
}
