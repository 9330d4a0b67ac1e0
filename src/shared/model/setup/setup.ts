// The state of a swarm setup: the servers to add, their check results, the planned steps and the progress.
import { z } from 'zod'
import { appErrorData } from '../../errors.ts'
import { machineCheck, reachProbe, remedy, type Remedy } from './machineCheck.ts'
import { setupChoices, withoutMachineSecrets } from './setupChoices.ts'

export * from './machineCheck.ts'
export * from './setupChoices.ts'

/** A fix that setup can apply to a server before it joins. */
export const repair = z.object({
  id: z.string(),
  machineId: z.string(),
  /** For example, `Install Docker`. */
  label: z.string(),
  /** The step title in the operation, such as `Install Docker on fra-1`. */
  title: z.string(),
  /** The exact commands that run on the server. */
  commands: z.array(z.string()),
  /** What the fix changes and how to undo it. May be empty. */
  note: z.string(),
  /** The problem, such as `Docker is not installed`. */
  finding: z.string(),
  /** True if the server cannot join without this fix. A user who deselects the fix must apply it manually. */
  needed: z.boolean(),
  chosen: z.boolean(),
  ...remedy.pick({ restartWarning: true, persistenceCheck: true }).shape,
})
export type Repair = z.infer<typeof repair>

export const getRepairId = ({ machineId, id }: Remedy): string => `${machineId}/${id}`

export const restrictRemedyId = 'firewall.restrict'
/**
 * Whether this is the fix that restricts the swarm ports. It needs the network test, so it runs after the
 * servers have joined. All other fixes run before the servers join.
 */
export const isPortRestriction = ({ id }: Pick<Repair, 'id'>): boolean => id.endsWith(`/${restrictRemedyId}`)

/** A step that the setup will perform. The running operation shows the step under the same title. */
export const setupStep = z.object({
  /** Null if the step applies to the whole swarm. */
  machineId: z.string().nullable(),
  /** For example, `Join fra-3 as a worker`. */
  title: z.string(),
  /** The equivalent commands, with tokens masked. */
  commands: z.array(z.string()),
})
export type SetupStep = z.infer<typeof setupStep>

/** `stopped` means that a run was interrupted. It can be resumed or undone. */
export const setupState = z.enum(['draft', 'running', 'stopped', 'undone', 'done'])

export const setup = z.object({
  id: z.string(),
  /** `new` creates a swarm. `join` adds servers to the swarm of `connectionId`. */
  kind: z.enum(['new', 'join']),
  /** The ID of the swarm's connection. For a new swarm, the connection is created after the setup starts. */
  connectionId: z.string().nullable(),
  createdAt: z.iso.datetime(),
  updatedAt: z.iso.datetime(),
  state: setupState,
  /** The current or most recent operation. Null if it is no longer available. */
  operationId: z.string().nullable(),
  choices: setupChoices.transform(withoutMachineSecrets),
  /** Servers whose password or passphrase is missing. */
  secretsMissing: z.array(z.string()),
  /** The hops that have a saved secret, by server ID. The key of the shared login is empty. */
  savedSecrets: z.record(z.string(), z.array(z.number().int())).optional(),
  checks: z.array(machineCheck),
  reach: z.array(reachProbe),
  /**
   * The servers that are recommended as managers, in order. `text` explains the recommendation, for example
   * why a swarm should not have exactly two managers.
   */
  recommendation: z.object({ managers: z.array(z.string()), text: z.string() }),
  /** The role that each server will get. It is fixed once the server has started to join. */
  roles: z
    .record(z.string(), z.object({ role: z.enum(['manager', 'worker']), isFixed: z.boolean() }))
    .optional(),
  /** Each server's last known hostname, and its chosen or recommended advertise address. */
  places: z.record(z.string(), z.object({ name: z.string().nullable(), address: z.string().nullable() })),
  /** The chosen or recommended address pools of a new swarm. Empty means Docker's default. */
  addressPools: z.array(z.string()).optional(),
  repairs: z.array(repair),
  /** The steps that the setup will perform, not including `repairs`. Empty until the steps are known. */
  steps: z.array(setupStep),
  /**
   * Why the setup cannot run yet, or null if it is ready. In the error, `details.machineId` identifies the
   * server and `field` identifies the setting.
   */
  notReady: appErrorData.nullable(),
  /** Servers that have already joined the swarm, and so cannot be removed from the setup. */
  inside: z.array(z.string()),
  /** The applied changes that a restart may undo, each with the names of its servers. */
  restartWarnings: z.array(z.string()).optional(),
})
export type Setup = z.infer<typeof setup>

export const setupSummary = z.object({
  id: z.string(),
  kind: z.enum(['new', 'join']),
  name: z.string(),
  machines: z.number().int(),
  connectionId: z.string().nullable(),
  updatedAt: z.iso.datetime(),
  state: setupState,
  /** Whether the setup holds the unlock key of the swarm that it created. */
  holdsKey: z.boolean(),
})
export type SetupSummary = z.infer<typeof setupSummary>
