// Runs a command in the running containers of a service.
import { z } from 'zod'
import { shellLine } from '../text/shellQuote.ts'
import { toStackResources } from '../access/stackScope.ts'
import { describeAction, labelsFor } from './describeAction.ts'
import { reference } from '../model/reference.ts'

export const DEFAULT_EXEC_TIMEOUT_SECONDS = 600
export const MAX_EXEC_TIMEOUT_SECONDS = 86_400
/** The placeholder that is displayed instead of a redacted command. */
export const HIDDEN_COMMAND = '…'

const MAX_COMMAND_LENGTH = 16_384
const NO_COMMAND = 'Enter a command.'
const TIMEOUT_RANGE = `Enter a timeout from 1 to ${MAX_EXEC_TIMEOUT_SECONDS} seconds.`

const command = z
  .union([z.string(), z.array(z.string())], 'Enter a shell command or a list of arguments.')
  .refine((value) => ([value].flat()[0] ?? '').trim() !== '', NO_COMMAND)
  .refine((value) => !String(value).includes('\0'), 'A command cannot contain a NUL character.')
  .refine(
    (value) => String(value).length <= MAX_COMMAND_LENGTH,
    `Enter at most ${MAX_COMMAND_LENGTH} characters.`,
  )

const schema = z.object({
  kind: z.literal('service.exec'),
  service: reference,
  /** A string runs with `sh -c`. A list is a program with its arguments and needs no shell. */
  command,
  user: z
    .string()
    .max(100)
    .regex(/^[\w.][\w.-]*(?::[\w.-]+)?$/, 'Enter a username or ID, such as root or 1000.')
    .optional(),
  workdir: z
    .string()
    .max(4096)
    .regex(/^\/[^\0\n]*$/, 'Enter an absolute path, such as /app.')
    .optional(),
  /** `all` runs the command in every running task, one after the other. */
  tasks: z.enum(['one', 'all']).default('one'),
  /** The timeout applies to each task separately. */
  timeoutSeconds: z
    .number(TIMEOUT_RANGE)
    .int(TIMEOUT_RANGE)
    .min(1, TIMEOUT_RANGE)
    .max(MAX_EXEC_TIMEOUT_SECONDS, TIMEOUT_RANGE)
    .default(DEFAULT_EXEC_TIMEOUT_SECONDS),
})
export const commandInput = schema.pick({ command: true, user: true, workdir: true })
export type ExecAction = z.infer<typeof schema>

export const dockerExecLine = (action: ExecAction, container: string): string =>
  shellLine([
    'docker',
    'exec',
    ...(action.user === undefined ? [] : ['--user', action.user]),
    ...(action.workdir === undefined ? [] : ['--workdir', action.workdir]),
    container,
    ...(typeof action.command === 'string' ? ['sh', '-c', action.command] : action.command),
  ])

/** Requires the same role and stack access as opening a terminal in a task. */
export const execInService = describeAction(schema, {
  repeats: true,
  storesSecretsInRule: true,
  offers: [
    {
      on: 'service',
      label: 'Run a command in',
      keywords: 'exec execute cron script',
      toAction: ({ name }) => ({ kind: 'service.exec', service: name, command: '' }),
    },
  ],
  resources: ({ service }) => toStackResources('service', service),
  verb: () => 'Run a command in',
  labels: ({ service, tasks, user }) =>
    labelsFor('service')(
      service,
      `Running a command in ${service}`,
      `run a command in ${tasks === 'all' ? 'every task' : 'one task'}${user === undefined ? '' : ` as ${user}`}`,
    ),
  commands: (action) => [dockerExecLine(action, 'CONTAINER')],
  withoutSecrets: (action) => ({ ...action, command: HIDDEN_COMMAND }),
})

export const execDescriptions = [execInService] as const
