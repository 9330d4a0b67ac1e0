// Shows one server in the setup wizard: its details, problems, fixes and password prompts. While the setup is
// running, shows the server's progress instead of its problems.
import { Button, SegmentedControl, UnstyledButton } from '@mantine/core'
import { IconCheck } from '@tabler/icons-react'
import { useState } from 'react'
import type { OperationStep } from '#shared/state/operation.ts'
import type { MachineFinding, Repair, SetupMachine } from '#shared/model/setup/setup.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { formatPlural } from '#ui/format.ts'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import typography from '#ui/typography.module.css'
import { notifyError } from '#ui/notice/notifyError.ts'
import { formatSshAddress } from '../machineNames.ts'
import { withoutMachine } from '../machines/addMachines.ts'
import { SshSettingsDialog } from '../machines/SshSettingsDialog.tsx'
import { planOf, withPlan } from '../serverRoles.ts'
import { SetupStepList } from '../run/SetupStepList.tsx'
import { useSetup } from '../setupContext.ts'
import { formatResources, formatOs } from './formatMachineFacts.ts'
import { ManualFixRow } from './ManualFixRow.tsx'
import type { UnknownKey } from './hostKeys.ts'
import { summarizePassed, groupCheckResults } from './groupCheckResults.ts'
import { AutomaticFixRow } from './AutomaticFixRow.tsx'
import type { SecretPrompt } from './credentialPrompts.ts'
import { CredentialPromptForm } from './CredentialPromptForm.tsx'
import classes from '../Setup.module.css'

export interface MachineBlockProps {
  readonly machine: SetupMachine
  /** The unverified host keys of all servers. */
  readonly keys: readonly UnknownKey[]
  readonly prompts: readonly SecretPrompt[]
  /** Whether to show a fix or a problem under this server. */
  readonly isShown: (item: Repair | MachineFinding) => boolean
  /** The setup steps for this server. Empty until the setup starts. */
  readonly steps: readonly OperationStep[]
  /** Resumes the setup without this server. Provided only if this server failed and the others can continue. */
  readonly onSkip?: () => void
}

export function MachineStatusPanel({ machine, keys, prompts, isShown, steps, onSkip }: MachineBlockProps) {
  const { setup, names, change } = useSetup()
  const { id } = machine
  const state = groupCheckResults(setup, id)
  const facts = state.check?.facts ?? null
  const name = names.get(id) ?? id
  const hasJoined = setup.inside.includes(id)
  const isRunning = setup.state === 'running'
  return (
    <li className={classes.machine} aria-label={name} data-machine={id}>
      <div className={classes.identity}>
        <h3>{name}</h3>
        <span className={classes.login}>{formatSshAddress(machine, setup.choices.shared)}</span>
        {facts === null ? (
          <span>{state.isChecking ? 'Checking' : 'Not checked yet'}</span>
        ) : (
          <>
            <span>{formatOs(facts)}</span>
            <span>{formatResources(facts)}</span>
          </>
        )}
      </div>
      <div className={classes.findings}>
        {steps.length > 0 && <SetupStepList steps={steps} subject={name} />}
        {steps.length === 0 && hasJoined && <StatusLabel status="ok">In the swarm</StatusLabel>}
        {onSkip !== undefined && (
          <div className={classes.line}>
            <Button
              size="xs"
              variant="default"
              disabled={setup.notReady?.details?.['isChecking'] === true}
              onClick={onSkip}
            >
              Skip {name}
            </Button>
            <span className={typography.note}>Continues the setup without this server.</span>
          </div>
        )}
        {!isRunning && (
          <Findings
            machine={machine}
            state={state}
            keys={keys}
            prompts={prompts}
            isShown={isShown}
            hasJoined={hasJoined}
          />
        )}
      </div>
      <SegmentedControl
        className={classes.role ?? ''}
        aria-label={`Role of ${name}`}
        data={[
          { value: 'manager', label: 'Manager' },
          { value: 'worker', label: 'Worker' },
        ]}
        value={planOf(setup, id).role}
        disabled={isRunning || hasJoined || setup.roles?.[id]?.isFixed === true}
        onChange={(role) =>
          change((current) => withPlan(current, id, { role: role === 'manager' ? 'manager' : 'worker' }))
        }
      />
    </li>
  )
}

interface FindingsProps extends Pick<MachineBlockProps, 'machine' | 'keys' | 'prompts' | 'isShown'> {
  readonly state: ReturnType<typeof groupCheckResults>
  readonly hasJoined: boolean
}

function Findings({ machine, state, keys, prompts, isShown, hasJoined }: FindingsProps) {
  const { setup, change } = useSetup()
  const client = useClient()
  const [isLoginOpen, setLoginOpen] = useState(false)
  const { id } = machine
  const key = keys.find((each) => each.machineIds.includes(id))
  const prompt = prompts.find((each) => each.machineId === id)
  const unresolvedFindings = state.open.filter(isShown).filter(
    ({ error }) =>
      // Hide host key and authentication errors if a prompt to resolve them is already shown.
      !(key !== undefined && error?.code === 'ssh.hostKeyUnknown') &&
      !(prompt !== undefined && error !== null && isCoveredByPrompt(prompt, error.code)),
  )
  const hasLoginFailed = state.check?.state === 'done' && state.check.facts === null && key === undefined
  const recheck = () => void client.setup.check({ id: setup.id, machineIds: [id] }).catch(notifyError)
  if (state.isChecking)
    return (
      <>
        <StatusLabel status="busy" wrap>
          {state.check?.step || 'Checking'}
        </StatusLabel>
        <span className={classes.skeleton} aria-hidden />
        <span className={classes.skeleton} aria-hidden />
      </>
    )
  return (
    <>
      <PassedChecks state={state} />
      {key !== undefined && <p className={typography.note}>Waiting for you to trust the host key.</p>}
      {prompt !== undefined && (
        <CredentialPromptForm key={`${prompt.kind} ${prompt.hop}`} prompt={prompt} prompts={prompts} />
      )}
      {state.repairs.filter(isShown).map((each) => (
        <AutomaticFixRow key={each.id} repairs={[each]} />
      ))}
      {unresolvedFindings.map((each) => (
        <ManualFixRow key={each.about} machineId={id} finding={each} />
      ))}
      {hasLoginFailed && !hasJoined && (
        <div className={classes.line}>
          {prompt === undefined && (
            <Button size="xs" variant="default" onClick={recheck}>
              Try again
            </Button>
          )}
          {machine.way.kind !== 'local' && (
            <Button size="xs" variant="default" onClick={() => setLoginOpen(true)}>
              Change address or login…
            </Button>
          )}
          <Button
            size="xs"
            variant="default"
            onClick={() => change(({ choices }) => withoutMachine(choices, id))}
          >
            Remove
          </Button>
        </div>
      )}
      {isLoginOpen && <SshSettingsDialog machine={machine} onClose={() => setLoginOpen(false)} />}
    </>
  )
}

const isCoveredByPrompt = ({ kind }: SecretPrompt, code: string): boolean =>
  kind === 'sudo' ? code === 'host.rootNeeded' : code.startsWith('ssh.')

/** A one-line summary of the checks that passed, with a button that shows the full list. */
function PassedChecks({ state }: { readonly state: ReturnType<typeof groupCheckResults> }) {
  const [isOpen, setOpen] = useState(false)
  const summary = summarizePassed(state)
  if (summary === '') return null
  return (
    <div>
      <p className={classes.passed}>
        <IconCheck size={15} stroke={1.8} aria-hidden />
        <span>{summary}</span>
        <UnstyledButton className={classes.link} aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
          {formatPlural(state.passed.length, 'check')} passed
        </UnstyledButton>
      </p>
      {isOpen && (
        <ul className={classes.passedList}>
          {state.passed.map((each) => (
            <li key={each.about}>{each.text}</li>
          ))}
        </ul>
      )}
    </div>
  )
}
