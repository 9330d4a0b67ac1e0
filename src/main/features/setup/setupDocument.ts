// The stored form of a setup, with the user's choices and the inputs of the run. Secrets are not included.
// Neither are check results, which become outdated.
import { randomUUID } from 'node:crypto'
import { z } from 'zod'
import { setupChoices, swarmOptions, defaultVerifyImage } from '../../../shared/model/setup.ts'

/** A server's settings, frozen when the run starts so that a later check cannot change them. */
export const machineSpec = z.object({
  id: z.string(),
  /** The hostname. */
  name: z.string(),
  /** The advertise address. */
  address: z.string(),
  role: z.enum(['manager', 'worker']),
})
export type MachineSpec = z.infer<typeof machineSpec>

/**
 * The inputs of a setup run, plus the IDs that it gets from Docker. This is stored in the setup document's
 * `scene` field.
 */
export const runSpec = z.object({
  setupId: z.string(),
  kind: z.enum(['new', 'join']),
  name: z.string(),
  machines: z.array(machineSpec),
  /** The ID of the server that creates the swarm. Null when joining an existing swarm. */
  first: z.string().nullable(),
  options: swarmOptions,
  verifyImage: z.string().nullable(),
  /** The smallest MTU among the servers, in bytes. Null unless it is below Docker's default. */
  mtu: z.number().int().nullable().default(null),
  /** Null until the swarm has been created or read. */
  swarmId: z.string().nullable(),
  /** Node IDs of the swarm's managers. A server is in the swarm if it lists any of them as a manager. */
  managers: z.array(z.string()),
  /** The manager addresses (`host:port`) that servers were told to join. */
  doors: z.array(z.string()).default([]),
  /**
   * `hasRules` is true if the swarm already has firewall rules that the new servers must be added to.
   * `machineIds` lists the servers whose swarm ports will be restricted.
   */
  firewall: z.object({ hasRules: z.boolean(), machineIds: z.array(z.string()) }).optional(),
  /** Node IDs by server ID, for servers that have joined. */
  nodeIds: z.record(z.string(), z.string()),
  /** `added` is true if this setup created the connection. Otherwise, `nameBefore` is the connection's original name. */
  connection: z.object({ id: z.string(), added: z.boolean(), nameBefore: z.string().optional() }).nullable(),
})
export type RunSpec = z.infer<typeof runSpec>

const currentDocument = z.object({
  id: z.string(),
  kind: z.enum(['new', 'join']),
  connectionId: z.string().nullable(),
  createdAt: z.iso.datetime(),
  updatedAt: z.iso.datetime(),
  choices: setupChoices,
  scene: runSpec.nullable(),
  /** IDs of the servers on which a run has started an init or join. */
  begun: z.array(z.string()),
  /**
   * This is set to `stopped` before a run starts, so that the stored value is correct if Swarmdeck is
   * killed.
   */
  ended: z.enum(['stopped', 'undone', 'done']).nullable(),
  /** True if an undo has started but not finished. */
  isUndoing: z.boolean().default(false),
  /** The current or most recent operation, and the process that runs it. */
  operation: z.object({ id: z.string(), program: z.string(), at: z.iso.datetime() }).nullable(),
})
export type SetupDocument = z.infer<typeof currentDocument>

/** The run state that earlier releases stored instead of `begun` and `ended`. */
const legacyRun = z.object({
  state: z.enum(['running', 'stopped', 'undoing', 'undone', 'done']),
  steps: z.array(
    z.object({
      kind: z.string(),
      machineId: z.string().nullable(),
      state: z.string(),
      startedAt: z.string().nullable(),
    }),
  ),
})
const extras = z.object({ extras: z.object({ verifyImage: z.string().nullable() }) })
const legacyDocument = z.looseObject({
  choices: z.looseObject({}),
  scene: z.looseObject({}).nullable(),
  run: legacyRun.nullable(),
})

const withVerifyImage = (input: Record<string, unknown>): Record<string, unknown> => {
  const found = extras.safeParse(input)
  return found.success ? { ...input, verifyImage: found.data.extras.verifyImage } : input
}

export const setupDocument = z.preprocess((input) => {
  const legacy = legacyDocument.safeParse(input)
  if (!legacy.success) return input
  const { run, scene: spec, choices, ...rest } = legacy.data
  const startedSteps = (run?.steps ?? []).filter(
    ({ kind, state, startedAt }) =>
      ['init', 'joinManager', 'joinWorker'].includes(kind) &&
      startedAt !== null &&
      state !== 'undone' &&
      state !== 'skipped',
  )
  const isUndoing = run?.state === 'undoing' || run?.steps.some(({ state }) => state === 'undoFailed')
  return {
    ...rest,
    choices: withVerifyImage(choices),
    scene: spec === null || run?.state === 'undone' ? null : withVerifyImage(spec),
    begun: startedSteps.flatMap(({ machineId }) => machineId ?? []),
    ended: run === null ? null : run.state === 'done' || run.state === 'undone' ? run.state : 'stopped',
    isUndoing,
    operation: null,
  }
}, currentDocument)

/** @param name the name of the new or existing connection */
export function emptyDocument(name: string, connectionId: string | null): SetupDocument {
  const at = new Date().toISOString()
  return {
    id: randomUUID(),
    kind: connectionId === null ? 'new' : 'join',
    connectionId,
    createdAt: at,
    updatedAt: at,
    choices: {
      name,
      shared: { user: 'root', port: 22, auth: { kind: 'auto' }, jump: [] },
      machines: [],
      plans: {},
      options: swarmOptions.parse({}),
      verifyImage: defaultVerifyImage,
      repairs: {},
      accepted: [],
    },
    scene: null,
    begun: [],
    ended: null,
    isUndoing: false,
    operation: null,
  }
}
