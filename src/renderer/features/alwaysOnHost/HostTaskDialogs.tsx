// The dialogs that update and uninstall the always-on host.
import type { Client } from '#shared/contract/index.ts'
import type { HostTaskResult } from '#shared/state/alwaysOn.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { ConfirmForm } from '#ui/dialog/ConfirmForm.tsx'
import { openDialog, type DialogControl } from '#ui/dialog/openDialog.tsx'
import { OperationSteps } from '../operations/OperationSteps.tsx'
import { ProgressFooter } from './ProgressFooter.tsx'
import { useHostTask } from './useHostTask.ts'
import classes from './AlwaysOn.module.css'

interface Task {
  readonly title: string
  readonly intro: string
  readonly notes: readonly string[]
  readonly confirm: string
  readonly destructive?: boolean
  readonly start: (client: Client) => Promise<HostTaskResult>
}

const openTaskDialog = (task: Task): void =>
  openDialog(task.title, (control) => <TaskDialog task={task} control={control} />, 560)

export const openUpdateDialog = (host: string, verb: 'Update' | 'Reinstall'): void =>
  openTaskDialog({
    title: `${verb} Swarmdeck on ${host}`,
    intro: `${host} will restart with this computer’s build, after its running operations have finished.`,
    notes: [
      'Its data folder is copied first. If the new build does not start, the previous build and data are restored.',
    ],
    confirm: verb,
    start: (client) => client.alwaysOn.update(),
  })

export const openUninstallDialog = (host: string): void =>
  openTaskDialog({
    title: `Uninstall Swarmdeck from ${host}`,
    intro: `The rules will return to this computer, and run only while Swarmdeck is open here. The service and its SSH key will be removed.`,
    notes: [
      `Running operations on ${host} finish first.`,
      'The destinations, stacks, alert channels and credentials that the rules need are copied to this computer.',
      `The data folder stays on ${host}, with its history and saved passwords.`,
    ],
    confirm: 'Uninstall',
    destructive: true,
    start: (client) => client.alwaysOn.uninstall(),
  })

function TaskDialog({ task, control }: { readonly task: Task; readonly control: DialogControl }) {
  const { title, intro, notes, confirm, destructive = false, start } = task
  const client = useClient()
  const { phase, steps, detail, error, run, stop } = useHostTask(control)
  if (phase === 'choosing')
    return (
      <ConfirmForm
        intro={intro}
        consequences={notes.map((text) => ({ tone: 'ok', text, detail: '' }))}
        confirm={confirm}
        destructive={destructive}
        error={error}
        onClose={control.close}
        onConfirm={() => void run(() => start(client))}
      >
        {detail !== '' && <p role="status">{detail}.</p>}
      </ConfirmForm>
    )
  return (
    <div className={`${classes.content} ${classes.effects}`}>
      <OperationSteps operation={{ title, steps: [...steps] }} />
      {detail !== '' && <p role="status">{detail}</p>}
      <ProgressFooter phase={phase} onStop={stop} onDone={control.close} />
    </div>
  )
}
