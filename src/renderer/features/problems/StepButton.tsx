import { Button } from '@mantine/core'
import { Link } from 'react-router'
import { ActionButton } from '../actions/ActionButton.tsx'
import { PinButton } from '../dataPins/PinButton.tsx'
import { GiveAccessButton } from './GiveAccessButton.tsx'
import type { Step } from './problemSteps.ts'
import { RecoverNodeButton } from './RecoverNodeButton.tsx'
import { RejoinButton } from './RejoinButton.tsx'

interface StepButtonProps {
  readonly step: Step
  /** Called when the button opens a dialog. */
  readonly onAction?: (() => void) | undefined
}

export function StepButton({ step, onAction }: StepButtonProps) {
  if ('rejoin' in step) return <RejoinButton {...step.rejoin} />
  if ('pins' in step) return <PinButton pins={step.pins} />
  if ('to' in step) {
    const { label, to, subject } = step
    const name = subject && `${label === 'Logs' ? 'Logs of' : label} ${subject}`
    return (
      <Button component={Link} to={to} variant="default" size="xs" aria-label={name}>
        {label}
      </Button>
    )
  }
  // Its first dialog would close together with the bell's list.
  if ('action' in step && step.action.kind === 'alwaysOn.authorize')
    return <GiveAccessButton action={step.action} label={step.label} />
  return (
    <div role="presentation" onClick={onAction}>
      {'recover' in step ? (
        <RecoverNodeButton {...step.recover} />
      ) : (
        <ActionButton action={step.action} size="xs">
          {step.label.replace(/…?$/, '…')}
        </ActionButton>
      )}
    </div>
  )
}
