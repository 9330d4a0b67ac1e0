// Shows a fix and its commands, with a checkbox to apply the fix before the server joins the swarm.
import { Checkbox } from '@mantine/core'
import type { Repair } from '../../../../shared/model/setup.ts'
import { useSetup } from '../setupContext.ts'
import { CommandDisclosure } from '../CommandDisclosure.tsx'
import { isRepairSelected } from './groupCheckResults.ts'
import classes from '../Setup.module.css'
import typography from '../../../ui/typography.module.css'

export function AutomaticFixRow({ repair }: { readonly repair: Repair }) {
  const { setup, names, change } = useSetup()
  const { id, label, commands, finding, note, needed } = repair
  const chosen = isRepairSelected(setup, repair)
  // A fix can address a problem that was found on another server. For example, if server A cannot connect to
  // server B, the problem is reported for A, but the fix opens the port on B.
  const isLocalFinding = setup.checks.some(
    (check) => check.machineId === repair.machineId && check.findings.some(({ text }) => text === finding),
  )
  const name = names.get(repair.machineId) ?? ''
  return (
    <div className={classes.repair}>
      <CommandDisclosure commands={commands} note={note} subject={`${label}, ${name}`}>
        <Checkbox
          classNames={{ label: classes.repairLabel ?? '' }}
          label={
            <>
              <b>{label}</b>{' '}
              <span className={typography.note}>
                {isLocalFinding ? lowercaseFirstWord(finding) : 'needed by the other servers'}
              </span>
            </>
          }
          checked={chosen}
          onChange={(event) => {
            const isOn = event.currentTarget.checked
            change(({ choices }) => ({ repairs: { ...choices.repairs, [id]: isOn } }))
          }}
        />
      </CommandDisclosure>
      {needed && !chosen && (
        <p className={classes.requiredWarning}>
          {name} cannot join without this fix. Select the fix, or apply it yourself and check again.
        </p>
      )}
    </div>
  )
}

/** Lowercases the first word if it is an ordinary word like "The". Names like "Docker" or "MTU" are unchanged. */
const lowercaseFirstWord = (text: string): string =>
  /^(The|Its|It|No|A|An) /.test(text) ? text.charAt(0).toLowerCase() + text.slice(1) : text
