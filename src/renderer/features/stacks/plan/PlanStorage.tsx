// Shows one line for each storage node that the deploy adds to the files.
import type { StackPlan, StorageChoices } from '#shared/model/swarm/stack.ts'
import { Panel } from '#ui/page/Panel.tsx'
import { PlannedNodeSelect } from '../../storage/StorageNodeSelect.tsx'
import { nameInFile } from './planLabels.ts'
import classes from './Plan.module.css'

interface PlanStorageProps {
  readonly plan: StackPlan
  /** The choices that the plan does not reflect yet. */
  readonly pending: StorageChoices | undefined
  readonly onChange: (changed: StorageChoices) => void
}

export function PlanStorage({ plan: { stack, storage = [] }, pending, onChange }: PlanStorageProps) {
  if (storage.length === 0) return null
  return (
    <Panel title="Storage node" flush>
      <ul className={classes.items}>
        {storage.map((each) => {
          const names = each.services.map((name) => nameInFile(stack, name)).join(', ')
          return (
            <li key={names} className={classes.storage}>
              <span className={classes.itemName}>{names}</span>
              <PlannedNodeSelect
                aria-label={`Storage node of ${names}`}
                storage={each}
                pending={pending?.[each.services[0] ?? '']}
                onChange={(node) => onChange(Object.fromEntries(each.services.map((name) => [name, node])))}
              />
              <span>{each.description}</span>
            </li>
          )
        })}
      </ul>
    </Panel>
  )
}
