// What the run repairs on a machine before it joins: ticked as proposed, each with its commands.
import { Checkbox } from '@mantine/core'
import type { Repair } from '../../../../shared/model/setup.ts'
import { useSetup } from '../setupContext.ts'
import { Unfold } from '../Unfold.tsx'
import { isChosen } from './machineState.ts'
import classes from '../Setup.module.css'
import typography from '../../../ui/typography.module.css'

export function RepairLine({ repair }: { readonly repair: Repair }) {
  const { setup, names, change } = useSetup()
  const { id, label, commands, finding, note, needed } = repair
  const chosen = isChosen(setup, repair)
  // A way that is blocked is found by the machine that sends.
  const isOwn = setup.checks.some(
    (check) => check.machineId === repair.machineId && check.findings.some(({ text }) => text === finding),
  )
  const name = names.get(repair.machineId) ?? ''
  return (
    <div className={classes.repair}>
      <Unfold commands={commands} note={note} of={`${label}, ${name}`}>
        <Checkbox
          classNames={{ label: classes.repairLabel ?? '' }}
          label={
            <>
              <b>{label}</b>{' '}
              <span className={typography.note}>{isOwn ? lower(finding) : 'for the other machines'}</span>
            </>
          }
          checked={chosen}
          onChange={(event) => {
            const isOn = event.currentTarget.checked
            change(({ choices }) => ({ repairs: { ...choices.repairs, [id]: isOn } }))
          }}
        />
      </Unfold>
      {needed && !chosen && (
        <p className={classes.needed}>
          {name} cannot join without it. Tick it, or do it yourself and check again.
        </p>
      )}
    </div>
  )
}

/** In the middle of a line; names such as `Docker` and `MTU` keep their capital. */
const lower = (text: string): string =>
  /^(The|Its|It|No|A|An) /.test(text) ? text.charAt(0).toLowerCase() + text.slice(1) : text
