// What is told of an action: its consequences before, and how it stands while it is under way.
import { z } from 'zod'
import { targetKind } from '../actions/describe.ts'
import { action } from '../actions/index.ts'
import { appErrorData } from '../errors.ts'
import { dataRisk } from './dataRisk.ts'
import { planField } from './stack.ts'

/** One thing that will happen, or that stays as it is. */
export const consequence = z.object({
  tone: z.enum(['ok', 'warn', 'bad', 'busy', 'hold', 'idle']),
  /** The fact, as in `14 tasks move.` */
  text: z.string(),
  /** What follows from it; may be empty. */
  detail: z.string(),
})
export type Consequence = z.infer<typeof consequence>

/** What becomes of one service's tasks on a node that is emptied. */
export const servicePlace = z.object({
  service: z.string(),
  /** How many of its tasks are there. */
  tasks: z.number().int(),
  /**
   * `moves`: all find a place; `partly`: some; `nowhere`: none does. `ends`: none is started elsewhere, as of global services.
   * `finishes`: they are a job's, which goes on here.
   */
  fate: z.enum(['moves', 'partly', 'nowhere', 'ends', 'finishes']),
  /** Host names of the nodes that may take them, those with room first. */
  to: z.array(z.string()),
  /** Why none, or not all, are started elsewhere, or what stays behind; may be empty. */
  note: z.string(),
})
export type ServicePlace = z.infer<typeof servicePlace>

export const actionPreview = z.object({
  /** The name of what it is about, where the action holds an id. */
  subject: z.string().optional(),
  /** A question or a statement, as in `Drain node3?` */
  title: z.string(),
  intro: z.string(),
  consequences: z.array(consequence),
  /** The docker command line(s) that would do the same. */
  commands: z.array(z.string()),
  /** The button: verb and thing, as in `Drain node3`. */
  confirm: z.string(),
  /** True where running tasks stop or data may go: a red button. */
  destructive: z.boolean(),
  /** The name to type where it cannot be undone. */
  typedName: z.string().nullable(),
  /** As in `Can be undone with Roll back`. */
  note: z.string().nullable(),
  /** Where a node is emptied: which tasks go where, one line a service. */
  places: z.array(servicePlace).optional(),
  /** Where settings change: the sum of it, as in `3 fields change; 6 tasks restart one at a time`, and each field. */
  settings: z.object({ headline: z.string(), detail: z.string(), changed: z.array(planField) }).optional(),
  /** Where the same change can be written into the file of the stack. */
  stackFile: z.object({ path: z.string(), now: z.string(), after: z.string() }).optional(),
  /** What would go wrong if nobody watches, and the action that prevents it. */
  unattended: z.array(z.object({ text: z.string(), action })).optional(),
  /** Services that would or may be separated from their data. */
  dataRisks: z.array(dataRisk).optional(),
  asOf: z.iso.datetime(),
})
export type ActionPreview = z.infer<typeof actionPreview>

/**
 * How an operation stands. `converged`: everything is as asked. `rolledBack`: the engine undid the update by itself.
 * `paused`: the engine stopped half-way and waits for a decision. `failed`: refused, or it cannot become as asked.
 * `superseded`: another change took its place. `detached`: nobody follows any more; it goes on in the cluster. `stopped`:
 * ended by hand in the middle; what had not begun is left out.
 */
export const operationState = z.enum([
  'running',
  'converged',
  'rolledBack',
  'paused',
  'failed',
  'superseded',
  'detached',
  'stopped',
])
export type OperationState = z.infer<typeof operationState>

/** What a command did in one task. The output can hold secrets, so only callers who may open a terminal get it. */
export const commandResult = z.object({
  serviceName: z.string(),
  task: z.string(),
  node: z.string(),
  /** Null while the command runs, if it was stopped, or if its end is unknown. */
  exitCode: z.number().int().nullable(),
  /** The end of stdout and stderr, in the order received. */
  output: z.string(),
  truncated: z.boolean(),
})
export type CommandResult = z.infer<typeof commandResult>

/** One part of an operation that takes several. */
export const operationStep = z.object({
  title: z.string(),
  state: z.enum(['waiting', 'running', 'done', 'failed', 'skipped']),
  detail: z.string(),
  result: commandResult.optional(),
})
export type OperationStep = z.infer<typeof operationStep>

/** An action under way or ended: what the tray shows. Survives navigation and reloads, kept by main. */
export const operation = z.object({
  id: z.string(),
  connectionId: z.string(),
  action,
  /** As in `Updating shop_api to 2.14.1`. */
  title: z.string(),
  commands: z.array(z.string()),
  /** What it is about, to open it. */
  target: z.object({
    kind: targetKind,
    id: z.string().nullable(),
    name: z.string(),
  }),
  state: operationState,
  /** n of m tasks as asked; null where nothing can be counted. */
  progress: z.object({ done: z.number().int(), total: z.number().int() }).nullable(),
  /** Empty where the engine does it in one. */
  steps: z.array(operationStep),
  /**
   * What ending it by hand means. `detach`: the engine goes on without a follower. `stop`: Swarmdeck itself does the
   * steps, so those that have not begun are left out.
   */
  ending: z.enum(['detach', 'stop']),
  /** What it is doing or how it ended, one clause. */
  detail: z.string(),
  error: appErrorData.nullable(),
  /** Of the job that the operation ran; in a deploy, of a job that failed. */
  exitCode: z.number().int().optional(),
  startedAt: z.iso.datetime(),
  endedAt: z.iso.datetime().nullable(),
  log: z.array(z.object({ at: z.iso.datetime(), text: z.string() })),
  /** What would take it back; null where nothing does. */
  undo: action.nullable(),
})
export type Operation = z.infer<typeof operation>

export const withoutCommandOutput = (full: Operation): Operation =>
  full.action.kind === 'service.exec'
    ? { ...full, steps: full.steps.map(({ title, state, detail }) => ({ title, state, detail })) }
    : full

export const commandResults = ({ steps }: Pick<Operation, 'steps'>): CommandResult[] =>
  steps.flatMap(({ result }) => result ?? [])

const MAX_STORED_OUTPUT_LENGTH = 16_384

/** Shortens the output for the run history, which keeps 100 runs of each rule. */
export function storedResults(results: readonly CommandResult[]): CommandResult[] {
  const maxLength = Math.ceil(MAX_STORED_OUTPUT_LENGTH / results.length)
  return results.map((result) =>
    result.output.length <= maxLength
      ? result
      : { ...result, output: result.output.slice(-maxLength), truncated: true },
  )
}
