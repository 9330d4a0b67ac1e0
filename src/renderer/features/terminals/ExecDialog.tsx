// Runs a command in a service and shows its result, or creates a rule that runs it.
import { Button, Checkbox, Group, NumberInput, Select, Textarea, TextInput } from '@mantine/core'
import { useDebouncedValue } from '@mantine/hooks'
import { useMutation } from '@tanstack/react-query'
import { useMemo, useState } from 'react'
import { DEFAULT_EXEC_TIMEOUT_SECONDS, execInService } from '../../../shared/actions/exec.ts'
import type { ActionInput } from '../../../shared/actions/index.ts'
import { commandResults, type Operation } from '../../../shared/model/operation.ts'
import { shellLine } from '../../../shared/text/shellQuote.ts'
import { shellWords } from '../../../shared/text/shellWords.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { useOperations } from '../../api/cluster.ts'
import { ErrorNotice } from '../../ui/ErrorNotice.tsx'
import { StatusGlyph } from '../../ui/StatusGlyph.tsx'
import { ActionForm } from '../actions/ActionForm.tsx'
import { tellFailure } from '../connections/tellFailure.ts'
import { operationStatus } from '../operations/operationStatus.ts'
import { CommandOutput } from './CommandOutput.tsx'
import classes from '../../ui/DialogForm.module.css'

type Exec = Extract<ActionInput, { readonly kind: 'service.exec' }>

const TYPING_DELAY_MS = 200
const MAX_COMMAND_ROWS = 8
const TASK_CHOICES = [
  { value: 'one', label: 'One task' },
  { value: 'all', label: 'All tasks' },
] as const

interface Fields {
  readonly line: string
  readonly withoutShell: boolean
  readonly user: string
  readonly workdir: string
  readonly tasks: 'one' | 'all'
  readonly timeoutSeconds: number | string
}

const fieldsOf = ({ command, user = '', workdir = '', tasks = 'one', timeoutSeconds }: Exec): Fields => ({
  line: typeof command === 'string' ? command : shellLine(command),
  withoutShell: typeof command !== 'string',
  user,
  workdir,
  tasks,
  timeoutSeconds: timeoutSeconds ?? DEFAULT_EXEC_TIMEOUT_SECONDS,
})

/** @returns the action, and the validation errors by field */
function readFields(base: Exec, { line, withoutShell, user, workdir, tasks, timeoutSeconds }: Fields) {
  const split = withoutShell ? shellWords(line) : null
  const action: Exec = {
    ...base,
    command: split !== null && 'words' in split ? [...split.words] : line,
    user: user.trim() || undefined,
    workdir: workdir.trim() || undefined,
    tasks,
    timeoutSeconds: Number(timeoutSeconds),
  }
  const issues = execInService.schema.safeParse(action).error?.issues ?? []
  const errors = new Map(issues.map(({ path, message }) => [path[0], message]))
  if (split !== null && 'problem' in split) errors.set('command', split.problem)
  return { action, errors }
}

export interface ExecDialogProps {
  readonly connectionId: string
  readonly action: Exec
  readonly onTitle: (title: string) => void
  readonly onClose: () => void
}

export function ExecDialog({ action: initial, ...common }: ExecDialogProps) {
  const [base] = useState(initial)
  const [fields, setFields] = useState(() => fieldsOf(base))
  const [started, setStarted] = useState<Operation>()
  const typed = useMemo(() => readFields(base, fields), [base, fields])
  const [settled] = useDebouncedValue(typed, TYPING_DELAY_MS)
  const actions = useMemo(() => [settled.action] as const, [settled])
  if (started !== undefined)
    return <ExecResult started={started} onBack={() => setStarted(undefined)} onClose={common.onClose} />

  const { errors } = typed
  const change = (part: Partial<Fields>): void => setFields({ ...fields, ...part })
  const plainText = { classNames: { input: classes.mono ?? '' }, autoComplete: 'off', spellCheck: false }
  return (
    <ActionForm
      {...common}
      actions={actions}
      confirm={`Run a command in ${base.service}`}
      asked={errors.size === 0}
      settling={settled !== typed}
      onAccepted={([operation]) => setStarted(operation)}
    >
      <Textarea
        {...plainText}
        label="Command"
        rows={Math.min(MAX_COMMAND_ROWS, fields.line.split('\n').length + 1)}
        styles={{ input: { height: 'auto' } }}
        value={fields.line}
        onChange={(event) => change({ line: event.currentTarget.value })}
        error={fields.line === '' ? null : errors.get('command')}
        data-autofocus
      />
      <Checkbox
        label="Run without a shell"
        description="For images that have no sh. Variables, pipes and wildcards are not expanded."
        checked={fields.withoutShell}
        onChange={(event) => change({ withoutShell: event.currentTarget.checked })}
      />
      <Group align="flex-start" grow>
        <Select
          label="Run in"
          data={[...TASK_CHOICES]}
          value={fields.tasks}
          allowDeselect={false}
          onChange={(tasks) => change({ tasks: tasks ?? 'one' })}
        />
        <NumberInput
          label="Timeout in seconds"
          value={fields.timeoutSeconds}
          onChange={(timeoutSeconds) => change({ timeoutSeconds })}
          error={errors.get('timeoutSeconds')}
          allowDecimal={false}
          allowNegative={false}
        />
      </Group>
      <Group align="flex-start" grow>
        <TextInput
          {...plainText}
          label="User"
          placeholder="Container default"
          value={fields.user}
          onChange={(event) => change({ user: event.currentTarget.value })}
          error={errors.get('user')}
        />
        <TextInput
          {...plainText}
          label="Working directory"
          placeholder="Container default"
          value={fields.workdir}
          onChange={(event) => change({ workdir: event.currentTarget.value })}
          error={errors.get('workdir')}
        />
      </Group>
    </ActionForm>
  )
}

interface ExecResultProps {
  readonly started: Operation
  readonly onBack: () => void
  readonly onClose: () => void
}

function ExecResult({ started, onBack, onClose }: ExecResultProps) {
  const client = useClient()
  // The last state stays on screen if the operation is cleared from the list.
  const [operation, setOperation] = useState(started)
  const listed = useOperations().find(({ id }) => id === started.id)
  if (listed !== undefined && listed !== operation) setOperation(listed)
  const stop = useMutation({
    mutationFn: () => client.actions.detach({ operationId: started.id }),
    onError: tellFailure,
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
