// The engine is in no swarm: create one, join one, set up several machines, or bring one back from a backup.
import { PasswordInput, TextInput, Button } from '@mantine/core'
import type { ClipboardEvent, ReactNode } from 'react'
import type { ActionInput } from '../../../../shared/actions/index.ts'
import type { Connection } from '../../../../shared/model/connection.ts'
import type { Availability } from '../../../../shared/model/node.ts'
import { useClusterSelect } from '../../../api/cluster.ts'
import { DisabledReason } from '../../../ui/DisabledReason.tsx'
import { monoText } from '../../../ui/form/inputProps.ts'
import { useFormState } from '../../../ui/form/useFormState.ts'
import type { Validated } from '../../../ui/form/validation.ts'
import { Panel } from '../../../ui/Panel.tsx'
import { type DialogControl, openDialog } from '../../../ui/openDialog.tsx'
import { DraftActionForm } from '../../actions/DraftActionForm.tsx'
import { useBlockedWithoutSwarm } from '../../actions/useBlocked.ts'
import { validateAction } from '../../actions/validateAction.ts'
import { useStartSetup } from '../../setup/useStartSetup.ts'
import { ProjectsPanel } from '../../standalone/ProjectsPanel.tsx'
import { RestoreDialog } from '../RestoreDialog.tsx'
import { AvailabilitySelect } from './AvailabilitySelect.tsx'
import { InitDialog } from './InitDialog.tsx'
import classes from './Recovery.module.css'
import { Situation } from './Situation.tsx'
import { useAddresses } from './useAddresses.ts'
import { useUnderWay } from './useUnderWay.ts'

export interface ProblemPageProps {
  readonly connection: Connection
  readonly onLookAgain: () => void
}

export function NoSwarmPage({ connection, onLookAgain }: ProblemPageProps) {
  const underWay = useUnderWay(connection.id)
  const blocked = useBlockedWithoutSwarm() ?? underWay
  const setup = useStartSetup()
  const link = useClusterSelect((picture) => picture.link)
  const engine = link.state === 'connected' ? `Engine ${link.engineVersion}` : 'The engine'
  const create = () =>
    openDialog('Create a swarm', (control) => <InitDialog connection={connection} control={control} />)
  const join = () =>
    openDialog('Join a swarm', (control) => <JoinDialog connection={connection} control={control} />)
  const restore = () =>
    openDialog(
      'Restore a backup',
      (control) => <RestoreDialog connectionId={connection.id} control={control} />,
      560,
    )
  return (
    <Situation
      connection={connection}
      status="idle"
      title="This engine is in no swarm"
      why={`${engine} answers on ${connection.name}, but services, stacks and nodes exist only in a swarm.`}
      onLookAgain={onLookAgain}
    >
      <Panel title="Ways into one" flush>
        <ul className={classes.ways}>
          <Way
            title="Create a swarm here"
            words="This engine becomes its first manager, and other machines join it later."
            button={
              <DisabledReason reason={blocked}>
                <Button onClick={create}>Create a swarm…</Button>
              </DisabledReason>
            }
          />
          <Way
            title="Join a swarm"
            words="With the address of one of its managers and a token from its Cluster page."
            button={
              <DisabledReason reason={blocked}>
                <Button variant="default" onClick={join}>
                  Join a swarm…
                </Button>
              </DisabledReason>
            }
          />
          <Way
            title="Set up several machines"
            words="Looks at machines over SSH, finds what would go wrong, and makes one swarm of them step by step."
            button={
              <Button variant="default" loading={setup.busy} onClick={() => void setup.start()}>
                Set up machines…
              </Button>
            }
          />
          <Way
            title="Bring a swarm back"
            words="From a copy of its Raft state, where all its managers are gone."
            button={
              <DisabledReason reason={blocked}>
                <Button variant="default" onClick={restore}>
                  Restore a backup…
                </Button>
              </DisabledReason>
            }
          />
        </ul>
      </Panel>
      {!connection.demo && <ProjectsPanel connection={connection} />}
    </Situation>
  )
}

interface WayProps {
  readonly title: string
  readonly words: string
  readonly button: ReactNode
}

function Way({ title, words, button }: WayProps) {
  return (
    <li className={classes.way}>
      <div className={classes.wayWords}>
        <h3>{title}</h3>
        <p>{words}</p>
      </div>
      {button}
    </li>
  )
}

// Joins the connected engine to a swarm that exists: where a manager is, and the token that lets it in.

export interface JoinDialogProps {
  readonly connection: Connection
  readonly control: DialogControl
}

export function JoinDialog({ connection, control }: JoinDialogProps) {
  const { offered } = useAddresses(connection)
  const form = useFormState({
    initial: emptyJoin,
    suggested: { advertiseAddr: offered },
    validate: readJoin,
    quietIfEmpty: ['joinToken'],
  })
  const paste = (event: ClipboardEvent) => {
    const line = joinLineOf(event.clipboardData.getData('text'))
    if (line === null) return
    event.preventDefault()
    form.set(line)
  }
  return (
    <DraftActionForm
      connectionId={connection.id}
      action={form.data ?? placeholder}
      masked={{ joinToken: 'SWMTKN-1-…' }}
      onTitle={control.setTitle}
      onClose={control.close}
      confirm="Join swarm"
      provisional="Join a swarm"
      isReady={form.isValid}
    >
      <TextInput
        label="Address of a manager"
        description="Or paste the whole docker swarm join line here."
        placeholder="10.0.0.11:2377"
        {...form.text('managers')}
        onPaste={paste}
        error={form.values.managers !== '' && form.errors['remoteAddrs']}
        {...monoText}
        data-autofocus
      />
      <PasswordInput
        label="Join token"
        description="It decides whether this machine becomes a worker or a manager."
        placeholder="SWMTKN-1-…"
        {...form.text('joinToken')}
        onPaste={paste}
        autoComplete="off"
        visibilityToggleButtonProps={{ 'aria-label': 'Show the token' }}
      />
      <div className={classes.two}>
        <TextInput
          label="Its own address"
          description="Empty: the engine chooses."
          {...form.text('advertiseAddr')}
          {...monoText}
        />
        <AvailabilitySelect {...form.field('availability')} />
      </div>
    </DraftActionForm>
  )
}

/** Never asked about nor run: the form waits while a field is wrong. */
const placeholder: ActionInput = { kind: 'swarm.leave' }

// The form that joins a swarm. The line that docker swarm join-token prints may be pasted whole. Pure.

export interface JoinForm {
  /** Addresses parted by commas or spaces; one is enough. */
  readonly managers: string
  readonly joinToken: string
  readonly advertiseAddr: string
  readonly availability: Availability
}

export const emptyJoin: JoinForm = {
  managers: '',
  joinToken: '',
  advertiseAddr: '',
  availability: 'active',
}

/** What a pasted `docker swarm join --token T A` says; null where it is no such line. */
export function joinLineOf(pasted: string): { readonly joinToken: string; readonly managers: string } | null {
  const match = /\bswarm\s+join\b.*?--token[\s=]+(\S+)\s+(\S+)/s.exec(pasted.replaceAll('\\\n', ' '))
  const [, joinToken, managers] = match ?? []
  return joinToken === undefined || managers === undefined ? null : { joinToken, managers }
}

export function readJoin(form: JoinForm): Validated<ActionInput> {
  const wanted = {
    kind: 'swarm.join',
    remoteAddrs: form.managers.split(/[\s,]+/).filter((each) => each !== ''),
    joinToken: form.joinToken,
    availability: form.availability,
    ...(form.advertiseAddr.trim() === '' ? {} : { advertiseAddr: form.advertiseAddr }),
  }
  // As tokens are shown everywhere; the field takes them, because operations keep them so.
  if (form.joinToken.includes('…')) {
    return { errors: { joinToken: 'This token is shortened: copy the whole one.' } }
  }
  return validateAction(wanted)
}
