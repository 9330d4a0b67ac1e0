// Shown if the host is not in a swarm. Offers to create, join, set up or restore a swarm.
import { PasswordInput, TextInput, Button } from '@mantine/core'
import type { ClipboardEvent, ReactNode } from 'react'
import type { ActionInput } from '#shared/actions/index.ts'
import type { Connection } from '#shared/model/connection.ts'
import type { Availability } from '#shared/model/swarm/node.ts'
import { useClusterSelect, useHasServers } from '#api/clusterHooks.ts'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { monoText } from '#ui/form/inputProps.ts'
import { useFormState } from '#ui/form/useFormState.ts'
import type { Validated } from '#ui/form/validation.ts'
import { Panel } from '#ui/page/Panel.tsx'
import { type DialogControl, openDialog } from '#ui/dialog/openDialog.tsx'
import { DraftActionForm } from '../../actions/DraftActionForm.tsx'
import { useBlockedWithoutSwarm } from '../../actions/useDisabledReason.ts'
import { validateAction } from '../../actions/validateAction.ts'
import { useStartSetup } from '../../setup/useStartSetup.ts'
import { ProjectsPanel } from '../../composeProjects/ProjectsPanel.tsx'
import { RestoreDialog } from '../RestoreDialog.tsx'
import { AvailabilitySelect } from './AvailabilitySelect.tsx'
import { InitDialog } from './InitDialog.tsx'
import classes from './Recovery.module.css'
import { ProblemLayout } from './ProblemLayout.tsx'
import { useHostAddresses } from './useHostAddresses.ts'
import { useRecoveryInProgress } from './useRecoveryInProgress.ts'
import { useRunActions } from '../../actions/ActionForm.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'

export interface ProblemPageProps {
  readonly connection: Connection
  readonly onRefresh: () => void
}

export function NoSwarmPage({ connection, onRefresh }: ProblemPageProps) {
  const recoveryInProgress = useRecoveryInProgress(connection.id)
  const blocked = useBlockedWithoutSwarm() ?? recoveryInProgress
  const setup = useStartSetup(connection.id)
  const link = useClusterSelect((state) => state.link)
  const engine = link.state === 'connected' ? `Docker ${link.engineVersion}` : 'Docker'
  const hasServers = useHasServers()
  const init = useRunActions(connection.id, onRefresh)
  const isOneClick = connection.endpoint.kind === 'local'
  const create = () =>
    openDialog('Create a swarm', (control) => <InitDialog connection={connection} control={control} />)
  const join = () =>
    openDialog('Join a swarm', (control) => <JoinDialog connection={connection} control={control} />)
  const restore = () =>
    openDialog(
      'Restore the Raft state',
      (control) => <RestoreDialog connectionId={connection.id} control={control} />,
      560,
    )
  return (
    <ProblemLayout
      connection={connection}
      status="idle"
      title={`${hasServers ? 'This server' : connection.address} is not in a swarm`}
      description={`${engine} is running on ${connection.name}, but services, stacks and nodes exist only in a swarm.`}
      onRefresh={onRefresh}
    >
      {init.error !== null && <ErrorNotice error={init.error} />}
      <Panel title="Get started" flush>
        <ul className={classes.choices}>
          <Choice
            title="Create a swarm here"
            description={
              hasServers
                ? 'This server will become the first manager, a node that controls the swarm. You can add more servers later.'
                : 'The swarm will have one node. Your containers will keep running.'
            }
            button={
              <DisabledReason reason={blocked}>
                {isOneClick && init.error?.field !== 'advertiseAddr' ? (
                  <Button loading={init.busy} onClick={() => init.run([{ kind: 'swarm.init' }])}>
                    Create a swarm
                  </Button>
                ) : (
                  <Button onClick={create}>{isOneClick ? 'Enter an address…' : 'Create a swarm…'}</Button>
                )}
              </DisabledReason>
            }
          />
          {isOneClick && (
            <Choice
              title="Create a swarm with options"
              description="Choose its address, address pools or autolock."
              button={
                <DisabledReason reason={blocked}>
                  <Button variant="default" onClick={create}>
                    Options…
                  </Button>
                </DisabledReason>
              }
            />
          )}
          {hasServers && (
            <>
              <Choice
                title="Join a swarm"
                description="You need a manager’s address and a join token from that swarm’s Add a node dialog."
                button={
                  <DisabledReason reason={blocked}>
                    <Button variant="default" onClick={join}>
                      Join a swarm…
                    </Button>
                  </DisabledReason>
                }
              />
              <Choice
                title="Set up one or more servers"
                description="Swarmdeck checks your servers over SSH, fixes common problems and joins them into one swarm."
                button={
                  <Button variant="default" loading={setup.busy} onClick={() => void setup.start()}>
                    Set up servers…
                  </Button>
                }
              />
              <Choice
                title="Restore a swarm"
                description="If all managers are lost, recover the swarm from a backup of its Raft state."
                button={
                  <DisabledReason reason={blocked}>
                    <Button variant="default" onClick={restore}>
                      Restore Raft state…
                    </Button>
                  </DisabledReason>
                }
              />
            </>
          )}
        </ul>
      </Panel>
      {!connection.demo && <ProjectsPanel connection={connection} />}
    </ProblemLayout>
  )
}

interface ChoiceProps {
  readonly title: string
  readonly description: string
  readonly button: ReactNode
}

function Choice({ title, description, button }: ChoiceProps) {
  return (
    <li className={classes.choice}>
      <div className={classes.choiceText}>
        <h3>{title}</h3>
        <p>{description}</p>
      </div>
      {button}
    </li>
  )
}

export interface JoinDialogProps {
  readonly connection: Connection
  readonly control: DialogControl
}

export function JoinDialog({ connection, control }: JoinDialogProps) {
  const { suggested } = useHostAddresses(connection)
  const form = useFormState({
    initial: emptyJoinForm,
    suggested: { advertiseAddr: suggested },
    validate: validateJoinForm,
    quietIfEmpty: ['joinToken'],
  })
  const paste = (event: ClipboardEvent) => {
    const line = parseJoinCommand(event.clipboardData.getData('text'))
    if (line === null) return
    event.preventDefault()
    form.set(line)
  }
  return (
    <DraftActionForm
      connectionId={connection.id}
      action={form.data ?? undefined}
      masked={{ joinToken: 'SWMTKN-1-…' }}
      onTitle={control.setTitle}
      onClose={control.close}
      confirm="Join swarm"
      provisional="Join a swarm"
      isReady={form.isValid}
    >
      <TextInput
        label="Address of a manager"
        description="Or paste the full docker swarm join command."
        placeholder="10.0.0.11:2377"
        {...form.text('managers')}
        onPaste={paste}
        error={form.values.managers !== '' && form.errors['remoteAddrs']}
        {...monoText}
        data-autofocus
      />
      <PasswordInput
        label="Join token"
        description="Determines whether this server becomes a manager, which controls the swarm, or a worker, which only runs tasks."
        placeholder="SWMTKN-1-…"
        {...form.text('joinToken')}
        onPaste={paste}
        autoComplete="off"
        visibilityToggleButtonProps={{ 'aria-label': 'Show the token' }}
      />
      <div className={classes.twoColumns}>
        <TextInput
          label="Advertise address"
          description="Leave empty to let Docker choose."
          {...form.text('advertiseAddr')}
          {...monoText}
        />
        <AvailabilitySelect {...form.field('availability')} />
      </div>
    </DraftActionForm>
  )
}

export interface JoinForm {
  /** One or more addresses, separated by commas or spaces. */
  readonly managers: string
  readonly joinToken: string
  readonly advertiseAddr: string
  readonly availability: Availability
}

export const emptyJoinForm: JoinForm = {
  managers: '',
  joinToken: '',
  advertiseAddr: '',
  availability: 'active',
}

/** Parses `docker swarm join --token TOKEN ADDRESS`. Returns null for any other text. */
export function parseJoinCommand(
  pasted: string,
): { readonly joinToken: string; readonly managers: string } | null {
  const match = /\bswarm\s+join\b.*?--token[\s=]+(\S+)\s+(\S+)/s.exec(pasted.replaceAll('\\\n', ' '))
  const [, joinToken, managers] = match ?? []
  return joinToken === undefined || managers === undefined ? null : { joinToken, managers }
}

export function validateJoinForm(form: JoinForm): Validated<ActionInput> {
  const input = {
    kind: 'swarm.join',
    remoteAddrs: form.managers.split(/[\s,]+/).filter((each) => each !== ''),
    joinToken: form.joinToken,
    availability: form.availability,
    ...(form.advertiseAddr.trim() === '' ? {} : { advertiseAddr: form.advertiseAddr }),
  }
  // A masked token (`SWMTKN-1-…`) cannot be used to join. The action schema cannot reject it, because the
  // same schema parses stored operations, which contain masked tokens.
  if (form.joinToken.includes('…')) {
    return { errors: { joinToken: 'This token is masked. Paste the full token.' } }
  }
  return validateAction(input)
}
