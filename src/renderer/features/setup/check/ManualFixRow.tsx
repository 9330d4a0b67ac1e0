// Shows a problem that the wizard cannot fix, with instructions for fixing it manually.
// For a connectivity problem, the user can choose to continue anyway.
import { Button } from '@mantine/core'
import type { MachineFinding } from '#shared/model/setup/setup.ts'
import { Fixes } from '#ui/notice/Fixes.tsx'
import { CopyButton } from '#ui/CopyButton.tsx'
import { errorReport } from '#ui/notice/ErrorNotice.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import typography from '#ui/typography.module.css'
import { useSetup } from '../setupContext.ts'
import { CommandDisclosure } from '../CommandDisclosure.tsx'
import { getIgnoredProblemKey } from './groupCheckResults.ts'
import classes from '../Setup.module.css'

export function ManualFixRow({
  machineId,
  finding,
}: {
  readonly machineId: string
  readonly finding: MachineFinding
}) {
  const { setup, change } = useSetup()
  const { about, severity, text, reason, remedies, error } = finding
  const key = getIgnoredProblemKey(machineId, about)
  const isAccepted = setup.choices.accepted.includes(key)
  const accept = () =>
    change(({ choices: { accepted } }) => ({
      accepted: isAccepted ? accepted.filter((each) => each !== key) : [...accepted, key],
    }))
  return (
    <div>
      <div className={classes.line}>
        <StatusLabel status={isAccepted ? 'hold' : severity === 'blocking' ? 'bad' : 'warn'}>
          {text}
        </StatusLabel>
        {error !== null && <CopyButton text={errorReport(error)} label="Copy details" />}
      </div>
      <div className={classes.details}>
        {reason !== '' && <p className={classes.explanation}>{reason}</p>}
        {error !== null && error.hint !== reason && <p className={classes.explanation}>{error.hint}</p>}
        <Fixes fixes={error?.fixes} />
        {remedies.map(({ id, label, commands, note }) => (
          <CommandDisclosure key={id} commands={commands} note={note} subject={label}>
            <span>Manual fix: {label}</span>
          </CommandDisclosure>
        ))}
        {about === 'reachability' && severity === 'blocking' && (
          <div className={classes.line}>
            <Button size="xs" variant="default" onClick={accept}>
              {isAccepted ? 'Stop ignoring' : 'Continue anyway'}
            </Button>
            {isAccepted && <span className={typography.note}>The setup will ignore this problem.</span>}
          </div>
        )}
      </div>
    </div>
  )
}
