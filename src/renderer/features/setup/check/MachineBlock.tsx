// One machine: what it is, what was found and will be repaired, what it waits for; during the run, how far it is.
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
  /** Keys of all machines that wait to be compared. */
  readonly keys: readonly UnknownKey[]
  readonly asks: readonly SecretAsk[]
  /** Of the run; empty before it. */
  readonly steps: readonly OperationStep[]
  /** Goes on without this machine, which held up the run; left out: it did not. */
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
      <div className={classes.who}>
        <h3>{name}</h3>
        <span className={classes.login}>{machineLogin(machine, setup.choices.shared)}</span>
        {facts === null ? (
          <span>{state.isLooking ? 'Being read' : 'Not read yet'}</span>
        ) : (
          <>
            <span>{systemWords(facts)}</span>
            <span>{sizeWords(facts)}</span>
          </>
        )}
      </div>
      <div className={classes.found}>
        {steps.length > 0 && <StepLines steps={steps} of={name} />}
        {steps.length === 0 && isInside && <StatusWord status="ok">In the swarm</StatusWord>}
        {onLeaveOut !== undefined && (
          <div className={classes.line}>
            <Button size="xs" variant="default" onClick={onLeaveOut}>
              Leave {name} out
            </Button>
            <span className={typography.note}>The others go on without it.</span>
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
      // What is asked for in place is no fault.
      !(key !== undefined && error?.code === 'ssh.hostKeyUnknown') &&
      !(ask !== undefined && error !== null && isAsked(ask, error.code)),
  )
  const hasNoLogin = state.check?.state === 'done' && state.check.facts === null && key === undefined
  // A run that stopped has done some of them; the next check will tell, too.
  const isLeft = (repair: Repair) =>
    !steps.some((each) => each.state === 'done' && each.title === repair.title)
  const again = () => void client.setup.check({ id: setup.id, machineIds: [id] }).catch(tellFailure)
  if (state.isLooking)
    return (
      <>
        <StatusWord status="busy">{state.check?.step || 'Looking'}</StatusWord>
        <span className={classes.shape} aria-hidden />
        <span className={classes.shape} aria-hidden />
      </>
    )
  return (
    <>
      <FineLine state={state} />
      {key !== undefined &&
        (keys.length === 1 ? (
          <KeyBox keys={keys} />
        ) : (
          <p className={typography.note}>Nothing is read from it before its key is compared, above.</p>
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
            {each.text}: repaired at the other end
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
            Take it out
          </Button>
        </div>
      )}
      {isLoginOpen && <LoginDialog machine={machine} onClose={() => setLoginOpen(false)} />}
    </>
  )
}

const isAsked = ({ what }: SecretAsk, code: string): boolean =>
  what === 'sudo' ? code === 'host.rootNeeded' : code.startsWith('ssh.')

/** What is well, quietly; all of it on a press. */
function FineLine({ state }: { readonly state: ReturnType<typeof machineState> }) {
  const [isOpen, setOpen] = useState(false)
  const words = fineWords(state)
  if (words === '') return null
  return (
    <div>
      <p className={classes.fine}>
        <IconCheck size={15} stroke={1.8} aria-hidden />
        <span>{words}</span>
        <UnstyledButton className={classes.link} aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
          {formatPlural(state.fine.length, 'check')} passed
        </UnstyledButton>
      </p>
      {isOpen && (
        <ul className={classes.fineList}>
          {state.fine.map((each) => (
            <li key={each.about}>{each.text}</li>
          ))}
        </ul>
      )}
    </div>
  )
}
