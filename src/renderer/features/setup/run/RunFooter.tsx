// The buttons that start, stop, resume and undo a swarm setup.
import { Button } from '@mantine/core'
import { IconArrowLeft, IconPlayerStop } from '@tabler/icons-react'
import { useState, type ReactNode } from 'react'
import { Link } from 'react-router'
import type { Operation } from '#shared/state/operation.ts'
import { describeSetupUndo } from '#shared/state/describeSetupUndo.ts'
import { address } from '#api/pageUrls.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { ConfirmDialog } from '#ui/dialog/ConfirmDialog.tsx'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { formatPlural } from '#ui/format.ts'
import { notifyError } from '#ui/notice/notifyError.ts'
import { useSetup } from '../setupContext.ts'
import { useAsyncRequest } from '../useAsyncRequest.ts'
import classes from '../Setup.module.css'

export interface RunControls {
  readonly busy: boolean
  /** @param without IDs of servers to skip */
  readonly start: (without?: readonly string[]) => void
  /** Renders the error that stopped the setup or prevented it from starting. Returns null if there is no error. */
  readonly renderError: (operation: Operation | null) => ReactNode
}

export function useRunControls(): RunControls {
  const { setup, waitForSave } = useSetup()
  const client = useClient()
  const request = useAsyncRequest()
  return {
    busy: request.busy,
    start: (without = []) =>
      void request.run(async () => {
        await waitForSave()
        await client.setup.run({ id: setup.id, ...(without.length === 0 ? {} : { without: [...without] }) })
        // Each attempt creates a new operation. Remove the previous attempt from the operations tray.
        if (setup.operationId !== null) await client.actions.clear({ operationIds: [setup.operationId] })
      }),
    renderError: (operation) => {
      if (request.error !== null)
        return <ErrorNotice error={request.error} title="The setup could not be started." />
      const error = setup.state === 'stopped' ? (operation?.error ?? null) : null
      return error === null ? null : <ErrorNotice error={error} />
    },
  }
}

export interface RunFooterProps {
  readonly run: RunControls
  readonly operation: Operation | null
  /** Describes the input that the user must provide before setup can start. Null if none is needed. */
  readonly requiredInput: string | null
}

export function RunFooter({ run, operation, requiredInput }: RunFooterProps) {
  const { setup } = useSetup()
  const client = useClient()
  const stop = useAsyncRequest()
  const [isUndoOpen, setUndoOpen] = useState(false)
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
              void stop.run(() => client.actions.detach({ operationId: operation.id }).catch(notifyError))
            }
          >
            Stop
          </Button>
        )}
      </>
    )
  const isStopped = setup.state === 'stopped'
  const reason = requiredInput === null ? (setup.notReady?.message ?? null) : `${requiredInput} to continue`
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
          (isStopped ? 'Completed steps will not be repeated' : 'You can stop at any step and resume later')}
      </span>
      {isStopped && (
        <Button size="md" variant="default" onClick={() => setUndoOpen(true)}>
          {isUndone ? 'Continue undoing…' : 'Undo…'}
        </Button>
      )}
      <DisabledReason reason={reason}>
        <Button size="md" loading={run.busy} onClick={() => run.start()}>
          {label}
        </Button>
      </DisabledReason>
      {isUndoOpen && <UndoDialog onClose={() => setUndoOpen(false)} />}
    </>
  )
}

function UndoDialog({ onClose }: { readonly onClose: () => void }) {
  const { setup, names } = useSetup()
  const client = useClient()
  const request = useAsyncRequest()
  const servers = setup.inside.map((id) => names.get(id) ?? id)
  return (
    <ConfirmDialog
      opened
      {...describeSetupUndo(setup.kind, setup.choices.name, servers)}
      busy={request.busy}
      error={request.error}
      errorTitle="The undo could not be started."
      onConfirm={() =>
        void request.run(() => client.setup.undo({ id: setup.id })).then((done) => done && onClose())
      }
      onClose={onClose}
    />
  )
}
