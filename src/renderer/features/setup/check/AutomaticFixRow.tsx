// Shows a fix and its commands, with a checkbox to apply the fix before the server joins the swarm.
import { Checkbox, UnstyledButton } from '@mantine/core'
import { useState } from 'react'
import type { Repair } from '#shared/model/setup/setup.ts'
import { formatList } from '#ui/format.ts'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { useSetup } from '../setupContext.ts'
import { CommandDisclosure } from '../CommandDisclosure.tsx'
import { isRepairSelected } from './groupCheckResults.ts'
import classes from '../Setup.module.css'
import typography from '#ui/typography.module.css'

/** @param repairs the same fix for one or more servers */
export function AutomaticFixRow({ repairs }: { readonly repairs: readonly [Repair, ...Repair[]] }) {
  const { setup, names, change } = useSetup()
  const [showsServers, setShowsServers] = useState(false)
  const [{ machineId, label, commands, finding, note, needed, restartWarning }] = repairs
  const deselected = repairs.filter((each) => !isRepairSelected(setup, each))
  const isMixed = deselected.length > 0 && deselected.length < repairs.length
  // A fix can address a problem that was found on another server. For example, if server A cannot connect to
  // server B, the problem is reported for A, but the fix opens the port on B.
  const isLocalFinding = setup.checks.some(
    (check) => check.machineId === machineId && check.findings.some(({ text }) => text === finding),
  )
  const formatNames = (list: readonly Repair[]) =>
    formatList(list.map((each) => names.get(each.machineId) ?? ''))
  const select = (list: readonly Repair[], isOn: boolean) =>
    change(({ choices }) => ({
      repairs: { ...choices.repairs, ...Object.fromEntries(list.map(({ id }) => [id, isOn])) },
    }))
  return (
    <div className={classes.repair}>
      <CommandDisclosure commands={commands} note={note} subject={`${label}, ${formatNames(repairs)}`}>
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
          checked={deselected.length === 0}
          indeterminate={isMixed}
          onChange={() => select(repairs, deselected.length > 0)}
        />
        {repairs.length > 1 && !isMixed && (
          <UnstyledButton
            className={classes.link}
            aria-expanded={showsServers}
            aria-label={`Choose servers: ${label}`}
            onClick={() => setShowsServers(!showsServers)}
          >
            Choose servers
          </UnstyledButton>
        )}
      </CommandDisclosure>
      {(showsServers || isMixed) && (
        <div className={classes.repairServers} role="group" aria-label={label}>
          {repairs.map((each) => (
            <Checkbox
              key={each.id}
              label={names.get(each.machineId)}
              checked={isRepairSelected(setup, each)}
              onChange={(event) => select([each], event.currentTarget.checked)}
            />
          ))}
        </div>
      )}
      {restartWarning !== undefined && deselected.length < repairs.length && (
        <p className={classes.restartWarning}>
          <StatusLabel status="warn" size={12} wrap>
            {restartWarning}.
          </StatusLabel>
        </p>
      )}
      {needed && deselected.length > 0 && (
        <p className={classes.requiredWarning}>
          {formatNames(deselected)} cannot join without this fix. Select the fix, or apply it yourself and
          check again.
        </p>
      )}
    </div>
  )
}

/** Lowercases the first word if it is an ordinary word like "The". Names like "Docker" or "MTU" are unchanged. */
const lowercaseFirstWord = (text: string): string =>
  /^(The|Its|It|No|A|An) /.test(text) ? text.charAt(0).toLowerCase() + text.slice(1) : text
