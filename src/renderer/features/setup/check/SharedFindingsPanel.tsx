// Shows the fixes and problems that several servers have in common.
import { formatList } from '#ui/format.ts'
import { useSetup } from '../setupContext.ts'
import { AutomaticFixRow } from './AutomaticFixRow.tsx'
import { ManualFixRow } from './ManualFixRow.tsx'
import type { SharedGroup } from './sharedFindings.ts'
import classes from '../Setup.module.css'

export function SharedFindingsPanel({ machineIds, repairs, findings }: SharedGroup) {
  const { setup, names } = useSetup()
  const title =
    machineIds.length === setup.choices.machines.length
      ? 'All servers'
      : formatList(machineIds.map((id) => names.get(id) ?? id))
  return (
    <li className={classes.machine} aria-label={title}>
      <div className={classes.identity}>
        <h3>{title}</h3>
      </div>
      <div className={classes.findings}>
        {repairs.map((copies) => (
          <AutomaticFixRow key={copies[0].id} repairs={copies} />
        ))}
        {findings.map((each) => (
          <ManualFixRow key={each.about} machineId={machineIds[0] ?? ''} finding={each} />
        ))}
      </div>
    </li>
  )
}
