// Shows one server's details, findings, fixes and prompts, and its progress during a run.
import { Button, SegmentedControl, UnstyledButton } from '@mantine/core'
import { IconCheck } from '@tabler/icons-react'
import { useState } from 'react'
import type { OperationStep } from '../../../../shared/model/operation.ts'
import type { Repair, SetupMachine } from '../../../../shared/model/setup.ts'
import { useClient } from '../../../api/ApiProvider.tsx'
import { formatPlural } from '../../../ui/format.ts'
import { StatusWord } from '../../../ui/StatusWord.tsx'
import typography from '../../../ui/typography.module.css'
import { tellFailure } from '../../connections/tellFailure.ts'
import { machineLogin } from '../machineNames.ts'
import { withoutMachine } from '../machines/addMachines.ts'
import { LoginDialog } from '../machines/LoginDialog.tsx'
import { planOf, withPlan } from '../plans.ts'
import { StepLines } from '../run/StepLines.tsx'
import { useSetup } from '../setupContext.ts'
import { sizeWords, systemWords } from './factWords.ts'
import { FindingLine } from './FindingLine.tsx'
import type { UnknownKey } from './hostKeys.ts'
import { KeyBox } from './KeyBox.tsx'
import { fineWords, machineState } from './machineState.ts'
import { RepairLine } from './Repairs.tsx'
import type { SecretAsk } from './secretAsks.ts'
import { SecretForm } from './SecretForm.tsx'
import classes from '../Setup.module.css'

export interface MachineBlockProps {
  readonly machine: SetupMachine
  /** The unverified host keys of all servers. */
  readonly keys: readonly UnknownKey[]
  readonly asks: readonly SecretAsk[]
  /** Empty before the run starts. */
  readonly steps: readonly OperationStep[]
  /** Set only if this server caused the run to fail. */
  readonly onLeaveOut?: () => void
}

export function MachineBlock({ machine, keys, asks, steps, onLeaveOut }: MachineBlockProps) {
  const { setup, names, change } = useSetup()
  const { id } = machine
  const state = machineState(setup, id)
  const facts = state.check?.facts ?? null
  const name = names.get(id) ?? id
  const isInside = setup.inside.includes(id)
  const isRunning = setup.state === 'running'
  return (
    <li className={classes.machine} aria-label={name} data-machine={id}>
      <div className={classes.identity}>
        <h3>{name}</h3>
        <span className={classes.login}>{machineLogin(machine, setup.choices.shared)}</span>
        {facts === null ? (
          <span>{state.isLooking ? 'Checking' : 'Not checked yet'}</span>
        ) : (
          <>
            <span>{systemWords(facts)}</span>
            <span>{sizeWords(facts)}</span>
          </>
        )}
      </div>
      <div className={classes.findings}>
        {steps.length > 0 && <StepLines steps={steps} of={name} />}
        {steps.length === 0 && isInside && <StatusWord status="ok">In the swarm</StatusWord>}
        {onLeaveOut !== undefined && (
          <div className={classes.line}>
            <Button size="xs" variant="default" onClick={onLeaveOut}>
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
            asks={asks}
            steps={steps}
            isInside={isInside}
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
        disabled={isRunning || isInside}
        onChange={(role) =>
          change((now) => withPlan(now, id, { role: role === 'manager' ? 'manager' : 'worker' }))
        }
      />
    </li>
  )
}

interface FindingsProps extends Pick<MachineBlockProps, 'machine' | 'keys' | 'asks' | 'steps'> {
  readonly state: ReturnType<typeof machineState>
  readonly isInside: boolean
}

function Findings({ machine, state, keys, asks, steps, isInside }: FindingsProps) {
  const { setup, change } = useSetup()
  const client = useClient()
  const [isLoginOpen, setLoginOpen] = useState(false)
  const { id } = machine
  const key = keys.find((each) => each.machineIds.includes(id))
  const ask = asks.find((each) => each.machineId === id)
  const open = state.open.filter(
    ({ error }) =>
      // Hide findings that already have an inline prompt.
      !(key !== undefined && error?.code === 'ssh.hostKeyUnknown') &&
      !(ask !== undefined && error !== null && isAsked(ask, error.code)),
  )
  const hasNoLogin = state.check?.state === 'done' && state.check.facts === null && key === undefined
  // A stopped run may have applied some fixes since the last check.
  const isLeft = (repair: Repair) =>
    !steps.some((each) => each.state === 'done' && each.title === repair.title)
  const again = () => void client.setup.check({ id: setup.id, machineIds: [id] }).catch(tellFailure)
  if (state.isLooking)
    return (
      <>
        <StatusWord status="busy">{state.check?.step || 'Checking'}</StatusWord>
        <span className={classes.skeleton} aria-hidden />
        <span className={classes.skeleton} aria-hidden />
      </>
    )
  return (
    <>
      <FineLine state={state} />
      {key !== undefined &&
        (keys.length === 1 ? (
          <KeyBox keys={keys} />
        ) : (
          <p className={typography.note}>Verify the host key above to check this server.</p>
        ))}
      {ask !== undefined && <SecretForm key={`${ask.what} ${ask.hop}`} ask={ask} asks={asks} />}
      {state.repairs.filter(isLeft).map((each) => (
        <RepairLine key={each.id} repair={each} />
      ))}
      {open.map((each) => (
        <FindingLine key={each.about} machineId={id} finding={each} />
      ))}
      {steps.length === 0 &&
        state.repairedThere.map((each) => (
          <StatusWord key={each.about} status="idle">
            {each.text}: will be fixed on the other server
          </StatusWord>
        ))}
      {hasNoLogin && !isInside && (
        <div className={classes.line}>
          {ask === undefined && (
            <Button size="xs" variant="default" onClick={again}>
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
      {isLoginOpen && <LoginDialog machine={machine} onClose={() => setLoginOpen(false)} />}
    </>
  )
}

const isAsked = ({ what }: SecretAsk, code: string): boolean =>
  what === 'sudo' ? code === 'host.rootNeeded' : code.startsWith('ssh.')

/** A summary that expands to the full list. */
function FineLine({ state }: { readonly state: ReturnType<typeof machineState> }) {
  const [isOpen, setOpen] = useState(false)
  const words = fineWords(state)
  if (words === '') return null
  return (
    <div>
      <p className={classes.passed}>
        <IconCheck size={15} stroke={1.8} aria-hidden />
        <span>{words}</span>
        <UnstyledButton className={classes.link} aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
          {formatPlural(state.fine.length, 'check')} passed
        </UnstyledButton>
      </p>
      {isOpen && (
        <ul className={classes.passedList}>
          {state.fine.map((each) => (
            <li key={each.about}>{each.text}</li>
          ))}
        </ul>
      )}
    </div>
  )
}
