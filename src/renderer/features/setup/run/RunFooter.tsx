// The buttons that start, stop, resume and undo a run.
import { Button } from '@mantine/core'
import { IconArrowLeft, IconPlayerStop } from '@tabler/icons-react'
import { useState, type ReactNode } from 'react'
import { Link } from 'react-router'
import type { Consequence, Operation } from '../../../../shared/model/operation.ts'
import type { Setup } from '../../../../shared/model/setup.ts'
import { address } from '../../../api/addresses.ts'
import { useClient } from '../../../api/ApiProvider.tsx'
import { ConfirmDialog } from '../../../ui/ConfirmDialog.tsx'
import { DisabledReason } from '../../../ui/DisabledReason.tsx'
import { ErrorNotice } from '../../../ui/ErrorNotice.tsx'
import { formatList, formatPlural } from '../../../ui/format.ts'
import { tellFailure } from '../../connections/tellFailure.ts'
import { useSetup } from '../setupContext.ts'
import { useDeed } from '../useDeed.ts'
import classes from '../Setup.module.css'

export interface Run {
  readonly busy: boolean
  /** @param without IDs of servers to skip */
  readonly begin: (without?: readonly string[]) => void
  /** Shows why the run failed to start or stopped. Returns null if there is no error. */
  readonly problem: (operation: Operation | null) => ReactNode
}

export function useRun(): Run {
  const { setup, saved } = useSetup()
  const client = useClient()
  const deed = useDeed()
  return {
    busy: deed.busy,
    begin: (without = []) =>
      void deed.run(async () => {
        await saved()
        await client.setup.run({ id: setup.id, ...(without.length === 0 ? {} : { without: [...without] }) })
        // The new run replaces the stopped operation, so clear that one from the tray.
        if (setup.operationId !== null) await client.actions.clear({ operationIds: [setup.operationId] })
      }),
    problem: (operation) => {
      if (deed.error !== null)
        return <ErrorNotice error={deed.error} title="The setup could not be started." />
      const error = setup.state === 'stopped' ? (operation?.error ?? null) : null
      return error === null ? null : <ErrorNotice error={error} />
    },
  }
}

export interface RunFooterProps {
  readonly run: Run
  readonly operation: Operation | null
  /** The input that the user must provide first, if any. */
  readonly waits: string | null
}

export function RunFooter({ run, operation, waits }: RunFooterProps) {
  const { setup } = useSetup()
  const client = useClient()
  const stop = useDeed()
  const [asksUndo, setAsksUndo] = useState(false)
  if (setup.state === 'running')
    return (
      <>
        <span className={classes.footerStatus} role="status">
          {operation?.detail}
        </span>
        {operation !== null && (
          <Button
            size="md"
            variant="default"
            loading={stop.busy}
            leftSection={<IconPlayerStop size={15} stroke={1.8} aria-hidden />}
            onClick={() =>
              void stop.run(() => client.actions.detach({ operationId: operation.id }).catch(tellFailure))
            }
          >
            Stop
          </Button>
        )}
      </>
    )
  const isStopped = setup.state === 'stopped'
  const reason = waits === null ? (setup.notReady?.message ?? null) : `${waits} to continue`
  const count = formatPlural(setup.choices.machines.length, 'server')
  const isUndone = operation?.action.kind === 'swarm.removeMachines'
  const hasFailed = operation?.steps.some((each) => each.state === 'failed') === true
  const label = isStopped
    ? isUndone
      ? 'Set up again'
      : hasFailed
        ? 'Run again'
        : 'Resume'
    : setup.kind === 'new'
      ? `Set up ${count}`
      : `Add ${count}`
  return (
    <>
      <Button
        size="md"
        variant="default"
        component={Link}
        to={address.setup(setup.id, 'machines')}
        leftSection={<IconArrowLeft size={15} stroke={1.8} aria-hidden />}
      >
        Servers
      </Button>
      <span className={classes.footerStatus} role="status">
        {reason ??
          (isStopped ? 'Completed steps are not repeated' : 'You can stop at any step and resume later')}
      </span>
      {isStopped && (
        <Button size="md" variant="default" onClick={() => setAsksUndo(true)}>
          {isUndone ? 'Undo the rest…' : 'Undo…'}
        </Button>
      )}
      <DisabledReason reason={reason}>
        <Button size="md" loading={run.busy} onClick={() => run.begin()}>
          {label}
        </Button>
      </DisabledReason>
      {asksUndo && <UndoDialog onClose={() => setAsksUndo(false)} />}
    </>
  )
}

function UndoDialog({ onClose }: { readonly onClose: () => void }) {
  const { setup, names } = useSetup()
  const client = useClient()
  const deed = useDeed()
  const isLost = setup.kind === 'new' && setup.inside.length > 0
  return (
    <ConfirmDialog
      opened
      title="Undo this setup?"
      intro="Unreachable servers are left unchanged and reported."
      consequences={undoConsequences(setup, names)}
      typedName={isLost ? setup.choices.name : null}
      confirm="Undo setup"
      destructive
      note="Your settings are kept, so you can run the setup again."
      busy={deed.busy}
      error={deed.error}
      errorTitle="The undo could not be started."
      onConfirm={() =>
        void deed.run(() => client.setup.undo({ id: setup.id })).then((done) => done && onClose())
      }
      onClose={onClose}
    />
  )
}

function undoConsequences(
  { kind, inside }: Setup,
  names: ReadonlyMap<string, string>,
): readonly Consequence[] {
  const of = inside.map((id) => names.get(id) ?? id)
  const who = of.length > 3 ? formatPlural(of.length, 'server') : formatList(of)
  return [
    ...(of.length === 0
      ? []
      : [
          {
            tone: 'warn' as const,
            text: `${who} ${of.length === 1 ? 'leaves' : 'leave'} the swarm.`,
            detail: kind === 'join' ? 'Their tasks are rescheduled on other nodes.' : '',
          },
        ]),
    ...(kind === 'new' && of.length > 0
      ? [
          {
            tone: 'bad' as const,
            text: 'The swarm is deleted.',
            detail: 'Everything deployed to it is lost.',
          },
        ]
      : []),
    {
      tone: 'ok',
      text: 'Installed software and opened ports remain.',
      detail: 'Docker, its packages and firewall rules are left as they are.',
    },
  ]
}
