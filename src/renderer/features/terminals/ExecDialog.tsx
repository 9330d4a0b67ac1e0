// A dialog that runs a command in a service's containers, or creates an automation rule for the command.
import { Button, Checkbox, Group, NumberInput, Select, Textarea, TextInput } from '@mantine/core'
import { useMutation } from '@tanstack/react-query'
import { useState } from 'react'
import { DEFAULT_EXEC_TIMEOUT_SECONDS } from '#shared/actions/exec.ts'
import type { ActionInput } from '#shared/actions/index.ts'
import { commandResults, type Operation } from '#shared/state/operation.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import { shellWords } from '#shared/text/shellWords.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useOperations } from '#api/clusterHooks.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { monoText } from '#ui/form/inputProps.ts'
import { useFormState } from '#ui/form/useFormState.ts'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import { DraftActionForm } from '../actions/DraftActionForm.tsx'
import { validateAction } from '../actions/validateAction.ts'
import { notifyError } from '#ui/notice/notifyError.ts'
import { operationStatus } from '../operations/operationStatus.ts'
import { CommandOutput } from '../operations/CommandOutput.tsx'
import classes from '#ui/form/DialogForm.module.css'
import type { ActionDialogProps } from '../actions/useActionDialog.tsx'

type Exec = Extract<ActionInput, { readonly kind: 'service.exec' }>

const MAX_COMMAND_ROWS = 8
const TASK_CHOICES = [
  { value: 'one', label: 'One task' },
  { value: 'all', label: 'All tasks' },
] as const

interface Fields {
  readonly command: string
  readonly withoutShell: boolean
  readonly user: string
  readonly workdir: string
  readonly tasks: 'one' | 'all'
  readonly timeoutSeconds: number | string
}

const fieldsOf = ({ command, user = '', workdir = '', tasks = 'one', timeoutSeconds }: Exec): Fields => ({
  command: typeof command === 'string' ? command : shellLine(command),
  withoutShell: typeof command !== 'string',
  user,
  workdir,
  tasks,
  timeoutSeconds: timeoutSeconds ?? DEFAULT_EXEC_TIMEOUT_SECONDS,
})

function validateFields(
  base: Exec,
  { command: line, withoutShell, user, workdir, tasks, timeoutSeconds }: Fields,
) {
  const split = withoutShell ? shellWords(line) : null
  const action: Exec = {
    ...base,
    command: split !== null && 'words' in split ? [...split.words] : line,
    user: user.trim() || undefined,
    workdir: workdir.trim() || undefined,
    tasks,
    timeoutSeconds: Number(timeoutSeconds),
  }
  return validateAction(action, { command: split !== null && 'problem' in split && split.problem })
}

export interface ExecDialogProps extends Omit<ActionDialogProps, 'actions'> {
  readonly action: Exec
}

export function ExecDialog({ action: initial, ...common }: ExecDialogProps) {
  const [base] = useState(initial)
  const form = useFormState({
    initial: fieldsOf(base),
    validate: (fields) => validateFields(base, fields),
    quietIfEmpty: ['command'],
  })
  const [started, setStarted] = useState<Operation>()
  if (started !== undefined)
    return <ExecResult started={started} onBack={() => setStarted(undefined)} onClose={common.onClose} />

  return (
    <DraftActionForm
      {...common}
      action={form.data ?? base}
      confirm={`Run a command in ${base.service}`}
      isReady={form.isValid}
      onAccepted={([operation]) => setStarted(operation)}
    >
      <Textarea
        {...monoText}
        label="Command"
        rows={Math.min(MAX_COMMAND_ROWS, form.values.command.split('\n').length + 1)}
        styles={{ input: { height: 'auto' } }}
        {...form.text('command')}
        data-autofocus
      />
      <Checkbox
        label="Run without a shell"
        description="Use this if the image has no shell (sh). Variables, pipes and wildcards are not expanded."
        {...form.checkbox('withoutShell')}
      />
      <Group align="flex-start" grow>
        <Select label="Run in" data={[...TASK_CHOICES]} {...form.select('tasks')} />
        <NumberInput
          label="Timeout in seconds"
          {...form.field('timeoutSeconds')}
          allowDecimal={false}
          allowNegative={false}
        />
      </Group>
      <Group align="flex-start" grow>
        <TextInput {...monoText} label="User" placeholder="Container default" {...form.text('user')} />
        <TextInput
          {...monoText}
          label="Working directory"
          placeholder="Container default"
          {...form.text('workdir')}
        />
      </Group>
    </DraftActionForm>
  )
}

interface ExecResultProps {
  readonly started: Operation
  readonly onBack: () => void
  readonly onClose: () => void
}

function ExecResult({ started, onBack, onClose }: ExecResultProps) {
  const client = useClient()
  // Keep a copy of the operation, so that its result stays visible after it is cleared from the operation list.
  const [operation, setOperation] = useState(started)
  const latestOperation = useOperations().find(({ id }) => id === started.id)
  if (latestOperation !== undefined && latestOperation !== operation) setOperation(latestOperation)
  const stop = useMutation({
    mutationFn: () => client.actions.detach({ operationId: started.id }),
    onError: notifyError,
  })
  const isRunning = operation.state === 'running'
  const { status, word } = operationStatus(operation)
  return (
    <div className={classes.form}>
      {operation.error === null ? (
        <Group gap={8} wrap="nowrap" role="status">
          <StatusGlyph status={status} size={15} label={word} />
          <span>{operation.detail}</span>
        </Group>
      ) : (
        <ErrorNotice error={operation.error} />
      )}
      <CommandOutput results={commandResults(operation)} />
      <div className={classes.foot}>
        <span className={classes.note}>{isRunning && 'The command continues if you close this dialog.'}</span>
        {isRunning ? (
          <Button
            variant="default"
            size="md"
            loading={stop.isPending || stop.isSuccess}
            onClick={() => stop.mutate()}
          >
            Stop command
          </Button>
        ) : (
          <Button variant="default" size="md" onClick={onBack}>
            Edit command
          </Button>
        )}
        <Button size="md" onClick={onClose} autoFocus>
          Close
        </Button>
      </div>
    </div>
  )
}
