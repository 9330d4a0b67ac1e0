// Action previews, and the progress of running operations.
import { z } from 'zod'
import { targetKind } from '../actions/describeAction.ts'
import { action } from '../actions/index.ts'
import { appErrorData } from '../errors.ts'
import { risks } from '../model/data/dataRisk.ts'
import { planField } from '../model/swarm/stack.ts'

/** One line in a preview: something that will change or stay the same. */
export const consequence = z.object({
  tone: z.enum(['ok', 'warn', 'bad', 'busy', 'hold', 'idle']),
  /** For example, `14 tasks move.` */
  text: z.string(),
  /** Further explanation. May be empty. */
  detail: z.string(),
  /** The service that it applies to. A dialog shows several services as one table. */
  service: z.string().optional(),
  /** `text` without the service's name, so that several services can share it. */
  brief: z.string().optional(),
  /** Set if other code must recognize the consequence. */
  code: z.string().optional(),
})
export type Consequence = z.infer<typeof consequence>

/** The facts about one service in the table of a preview. */
const serviceRow = z.object({
  /** Services that move together share a row. */
  name: z.string(),
  /** The current and the new version of its image. */
  now: z.string().optional(),
  after: z.string().optional(),
  /** True if the registry has confirmed that the service runs the newest image. */
  isCurrent: z.boolean().optional(),
  /** The size of the data to copy. */
  bytes: z.number().optional(),
  result: z.string().optional(),
})
export type ServiceRow = z.infer<typeof serviceRow>

/** What happens to one service's tasks when a node is drained. */
export const serviceRelocation = z.object({
  service: z.string(),
  /** The number of the service's tasks on the node. */
  tasks: z.number().int(),
  /**
   * What happens to the tasks:
   * - `moves`, `partly`, `nowhere`: all, some or none of them can be rescheduled.
   * - `ends`: they stop and are not replaced, as with a global service.
   * - `finishes`: they belong to a job and keep running on this node.
   */
  fate: z.enum(['moves', 'partly', 'nowhere', 'ends', 'finishes']),
  /** The hostnames of the nodes that the tasks may move to. Nodes with spare capacity come first. */
  to: z.array(z.string()),
  /** Why some tasks cannot move, or which data is left behind. May be empty. */
  note: z.string(),
})
export type ServiceRelocation = z.infer<typeof serviceRelocation>

/** A field is null if its value is not known yet, or cannot be found out. */
export const copyEstimate = z.object({
  bytes: z.number().nullable(),
  /** `direct`: from node to node. `relay`: through Swarmdeck. */
  route: z.enum(['direct', 'relay']).nullable(),
  /** For the relay, a clause such as `node2 has no SSH client`. */
  relayReason: z.string().nullable(),
  seconds: z.number().nullable(),
})
export type CopyEstimate = z.infer<typeof copyEstimate>

const advice = z.object({
  text: z.string(),
  /** Lines for the user to copy into a stack file. */
  yaml: z.string().optional(),
  offer: z.object({ label: z.string(), action }).optional(),
  /** True if a stack's file lacks the change. */
  isFileStale: z.boolean().optional(),
  /** True if it applies whatever the outcome, so that it need not wait for the operation to succeed. */
  isImmediate: z.boolean().optional(),
  /** True if the dialog waits until the user has promised to add the lines to the stack's file. */
  mustConfirm: z.boolean().optional(),
})
export type Advice = z.infer<typeof advice>

export const actionPreview = z.object({
  /** The display name of the action's target. The action itself may contain only an ID. */
  subject: z.string().optional(),
  /** A question or a statement, such as `Drain node3?` */
  title: z.string(),
  intro: z.string(),
  consequences: z.array(consequence),
  services: z.array(serviceRow).optional(),
  /** The equivalent Docker commands. */
  commands: z.array(z.string()),
  /** The button label, such as `Drain node3`. */
  confirm: z.string(),
  /** True if running tasks stop or data may be lost. The button is then red. */
  destructive: z.boolean(),
  /** The name that the user must type to confirm an irreversible action. */
  typedName: z.string().nullable(),
  /** A footnote, such as how to undo the action. */
  note: z.string().nullable(),
  /** For a drain, where each service's tasks go. */
  places: z.array(serviceRelocation).optional(),
  /**
   * Set if the action changes settings. Contains the changed fields and a summary, such as `3 fields change;
   * 6 tasks restart one at a time`.
   */
  settings: z.object({ headline: z.string(), detail: z.string(), changed: z.array(planField) }).optional(),
  /** Set if the same change can be written to the stack file. */
  stackFile: z.object({ path: z.string(), now: z.string(), after: z.string() }).optional(),
  /**
   * The risks of running this action from an automation rule. Each entry includes an action that fixes the
   * risk.
   */
  unattended: z.array(z.object({ text: z.string(), action })).optional(),
  /** For `cluster.rebuild`, the services that each of these options changes. */
  rebuildOffers: z
    .object({ dropConstraints: z.array(z.string()), useCurrentImages: z.array(z.string()) })
    .optional(),
  /** For `stack.remove`, the rotated secrets and the variables whose values exist nowhere else. */
  lostValues: z.array(z.string()).optional(),
  /** For `secret.rotate`, the kinds of database in which `changePassword` applies, such as `PostgreSQL`. */
  passwordOf: z.string().optional(),
  /** For `service.move`, if there is data to copy. */
  copy: copyEstimate.optional(),
  /** For `service.move`, the requested service and those that share its data. */
  movedServices: z.array(z.string()).optional(),
  advice: z.array(advice).optional(),
  ...risks.shape,
  /** Set if the action would be refused. A preview may also throw its refusal. */
  refusal: appErrorData.optional(),
  asOf: z.iso.datetime(),
})
export type ActionPreview = z.infer<typeof actionPreview>

/**
 * - `converged`: the cluster reached the desired state.
 * - `rolledBack`: Docker rolled the update back automatically.
 * - `paused`: Docker paused the update and is waiting for a decision.
 * - `failed`: the change was rejected, or the desired state cannot be reached.
 * - `superseded`: another change replaced this one.
 * - `detached`: the change continues in the cluster but is no longer tracked.
 * - `stopped`: the user stopped it, and the remaining steps were skipped.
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

/**
 * The result of running a command in one task. The output can contain secrets, so it is shown only to users
 * who may open a terminal.
 */
export const commandResult = z.object({
  serviceName: z.string(),
  task: z.string(),
  node: z.string(),
  /** Null if the command is still running or was stopped, or if Swarmdeck did not observe its exit. */
  exitCode: z.number().int().nullable(),
  /** The end of stdout and stderr, in the order received. */
  output: z.string(),
  truncated: z.boolean(),
})
export type CommandResult = z.infer<typeof commandResult>

/** Decisions read these fields, because a step's title and detail may be reworded. */
const stepFacts = z.object({
  isNotStarted: z.boolean().optional(),
  /** The step follows the wait for another deploy. */
  isReplan: z.boolean().optional(),
  /** The warnings of the plan that the step made. */
  warnings: z.array(z.string()).optional(),
  /** The step builds or copies images. */
  isBuild: z.boolean().optional(),
  /** `services` has the names in the file. */
  build: z.object({ services: z.array(z.string()), node: z.string() }).optional(),
  sentBytes: z.number().optional(),
  /** The hostnames of the nodes that received an image. */
  copiedTo: z.array(z.string()).optional(),
  /** What the step did to its service. */
  outcome: z.enum(['created', 'updated', 'completed', 'removed']).optional(),
  tasks: z.object({ done: z.number().int(), total: z.number().int() }).nullish(),
  /** The services that the step deploys, or found broken. */
  services: z.array(z.string()).optional(),
  /** Null if a setup step applies to the whole swarm. */
  machineId: z.string().nullish(),
  isNetworkTest: z.boolean().optional(),
  decryptsKey: z.boolean().optional(),
  /** Docker was restarted without rejoining the swarm. */
  isOutsideSwarm: z.boolean().optional(),
  /** The hostname of the node that the step makes the only manager. */
  newLeader: z.string().optional(),
  /** Where a restore moved the node's swarm data. */
  previousFolder: z.string().optional(),
})
export type StepFacts = z.infer<typeof stepFacts>

export const operationStep = z.object({
  title: z.string(),
  state: z.enum(['waiting', 'running', 'done', 'failed', 'skipped']),
  detail: z.string(),
  /**
   * True if Docker has accepted the step's change, and the step is only waiting for the change to take
   * effect.
   */
  accepted: z.boolean().optional(),
  result: commandResult.optional(),
  facts: stepFacts.optional(),
})
export type OperationStep = z.infer<typeof operationStep>

/**
 * A running or finished action, as shown in the operations tray. The main process stores operations, so they
 * survive page reloads.
 */
export const operation = z.object({
  id: z.string(),
  connectionId: z.string(),
  action,
  /** For example, `Updating shop_api to 2.14.1`. */
  title: z.string(),
  commands: z.array(z.string()),
  /** The affected object, for linking to it. */
  target: z.object({
    kind: targetKind,
    id: z.string().nullable(),
    name: z.string(),
    /** For a service in a stack, the value of its stack label. */
    stack: z.string().optional(),
  }),
  state: operationState,
  /** How many tasks have reached the desired state. Null if progress cannot be counted. */
  progress: z.object({ done: z.number().int(), total: z.number().int() }).nullable(),
  /** Empty if Docker performs the whole change in one step. */
  steps: z.array(operationStep),
  /**
   * What happens if the user cancels the operation:
   * - `detach`: Docker continues the change, and Swarmdeck stops tracking it.
   * - `stop`: Swarmdeck skips the remaining steps. Used if Swarmdeck runs the steps itself.
   */
  ending: z.enum(['detach', 'stop']),
  /** The current activity or the outcome, in one clause. */
  detail: z.string(),
  error: appErrorData.nullable(),
  /** For a failed deploy or update, the failed tasks' last log lines and health check output. */
  evidence: z.string().optional(),
  /** The exit code of the job that the operation ran, if any. A deploy sets it only if a job failed. */
  exitCode: z.number().int().optional(),
  startedAt: z.iso.datetime(),
  endedAt: z.iso.datetime().nullable(),
  log: z.array(z.object({ at: z.iso.datetime(), text: z.string() })),
  /** After a successful deploy, the log line that lists the published URLs. */
  links: z.string().optional(),
  /** The entries of `links`, such as `http://10.20.0.12:8080 (node2)`. */
  addresses: z.array(z.string()).optional(),
  /** After a successful deploy, why a site could not be verified. `detail` ends with it. */
  unverified: z.string().optional(),
  /** The services that the operation left broken, or whose sites failed the check after the last step. */
  failedServices: z.array(z.string()).optional(),
  /** The services that have no running task after a failed deploy. */
  downServices: z.array(z.string()).optional(),
  /** The revision ID or app image that a deploy rolls out. */
  version: z.string().optional(),
  /** The ID of a later operation that replaced this one's result, such as the rollback of a paused update. */
  supersededBy: z.string().optional(),
  /** Null if the operation cannot be undone, or can no longer be undone after a later operation. */
  undo: action.nullable(),
  /** The side effects of a successful operation, and the actions that avoid them. The log has the same texts. */
  advice: z.array(advice).optional(),
  /** The always-on host's name, if the operation runs there. Set only in the desktop window. */
  host: z.string().optional(),
})
export type Operation = z.infer<typeof operation>

/** Returns true if Swarmdeck exited during the operation. Interrupted operations reappear after a restart. */
export const wasInterrupted = ({ error }: Pick<Operation, 'error'>): boolean =>
  error?.details?.['cutOff'] === true

export const MAX_LISTED_ADDRESSES = 6
const MAX_EVIDENCE_LENGTH = 16_384

export const joinEvidence = (sources: ReadonlyArray<Pick<Operation, 'evidence'>>): string | undefined =>
  sources
    .flatMap(({ evidence }) => evidence ?? [])
    .join('\n')
    .slice(0, MAX_EVIDENCE_LENGTH) || undefined

export const withoutCommandOutput = (full: Operation): Operation =>
  full.action.kind === 'service.exec'
    ? { ...full, steps: full.steps.map(({ title, state, detail }) => ({ title, state, detail })) }
    : full

export const commandResults = ({ steps }: Pick<Operation, 'steps'>): CommandResult[] =>
  steps.flatMap(({ result }) => result ?? [])

const MAX_STORED_OUTPUT_LENGTH = 16_384

/**
 * Truncates command output before it is stored. The history keeps 100 runs of each automation rule, so the
 * full output would take too much space.
 */
export function storedResults(results: readonly CommandResult[]): CommandResult[] {
  const maxLength = Math.ceil(MAX_STORED_OUTPUT_LENGTH / results.length)
  return results.map((result) =>
    result.output.length <= maxLength
      ? result
      : { ...result, output: result.output.slice(-maxLength), truncated: true },
  )
}
