// The JSON document that is stored for each setup. It holds the user's choices and the setup's progress.
// Secrets are stored separately. Server check results are not stored, because they soon become outdated.
import { randomUUID } from 'node:crypto'
import { z } from 'zod'
import { setupChoices, swarmOptions, defaultVerifyImage } from '#shared/model/setup/setup.ts'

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

/** The configuration that a setup runs with, plus the swarm and node IDs that Docker has assigned so far. */
const runSpec = z.object({
  setupId: z.string(),
  kind: z.enum(['new', 'join']),
  name: z.string(),
  machines: z.array(machineSpec),
  /** The ID of the server that creates the swarm. Null when joining an existing swarm. */
  first: z.string().nullable(),
  options: swarmOptions,
  verifyImage: z.string().nullable(),
  /** The smallest MTU among the servers, in bytes. Null if all servers support Docker's default MTU. */
  mtu: z.number().int().nullable().default(null),
  /** Null until the setup has created the swarm or has inspected the existing swarm. */
  swarmId: z.string().nullable(),
  /**
   * Node IDs of the swarm's managers. A worker reports its managers but no swarm ID, so these IDs show
   * whether it is in this swarm.
   */
  managers: z.array(z.string()),
  /** The manager addresses (`host:port`) that servers were told to join. */
  doors: z.array(z.string()).default([]),
  /**
   * `hasRules` is true if the swarm already has firewall rules that the new servers must be added to.
   * `machineIds` lists the servers whose swarm ports will be restricted. `swarmRules` is set if a server has
   * its own firewall. `except` lists the servers whose firewall fix the user deselected.
   */
  firewall: z
    .object({
      hasRules: z.boolean(),
      machineIds: z.array(z.string()),
      swarmRules: z.object({ except: z.array(z.string()) }).optional(),
    })
    .optional(),
  /** The applied fixes that a restart may undo. They are stored, because a resumed setup does not repeat fixes. */
  restartWarnings: z
    .array(z.object({ repairId: z.string(), machineId: z.string(), name: z.string(), text: z.string() }))
    .optional(),
  /** Node IDs by server ID, for servers that have joined. */
  nodeIds: z.record(z.string(), z.string()),
  /**
   * The saved connection to the swarm. `added` is true if the setup created the connection. If the setup
   * renamed an existing connection instead, `nameBefore` holds the original name.
   */
  connection: z.object({ id: z.string(), added: z.boolean(), nameBefore: z.string().optional() }).nullable(),
})
export type RunSpec = NonNullable<SetupDocument['spec']>

const storedSetup = z.object({
  id: z.string(),
  kind: z.enum(['new', 'join']),
  connectionId: z.string().nullable(),
  createdAt: z.iso.datetime(),
  updatedAt: z.iso.datetime(),
  choices: setupChoices,
  scene: runSpec.nullable(),
  /** IDs of the servers on which the setup has attempted `docker swarm init` or `docker swarm join`. */
  begun: z.array(z.string()),
  /**
   * The result of the last run, or null if the setup has never run. It is set to `stopped` as soon as a run
   * starts, so that the stored value is correct if Swarmdeck is killed during the run.
   */
  ended: z.enum(['stopped', 'undone', 'done']).nullable(),
  /** True if an undo has started but not finished. */
  isUndoing: z.boolean().default(false),
  /** The current or most recent operation, and the process that runs it. */
  operation: z.object({ id: z.string(), program: z.string(), at: z.iso.datetime() }).nullable(),
})
type StoredDocument = z.infer<typeof storedSetup>

/** Three fields are stored under other names, which released data folders use. */
function fromStored({ scene, begun, ...rest }: StoredDocument) {
  const toSpec = ({ doors, ...spec }: z.infer<typeof runSpec>) => ({ ...spec, joinAddresses: doors })
  return { ...rest, spec: scene && toSpec(scene), attemptedIds: begun }
}
export type SetupDocument = ReturnType<typeof fromStored>

export function toStored({ spec, attemptedIds, ...rest }: SetupDocument): StoredDocument {
  const toScene = ({ joinAddresses, ...scene }: RunSpec) => ({ ...scene, doors: joinAddresses })
  return { ...rest, scene: spec && toScene(spec), begun: attemptedIds }
}

export const setupDocument = storedSetup.transform(fromStored)

/** Creates a draft setup. If `connectionId` is null, the setup creates a new swarm instead of joining one. */
export function emptyDocument(name: string, connectionId: string | null): SetupDocument {
  const now = new Date().toISOString()
  return {
    id: randomUUID(),
    kind: connectionId === null ? 'new' : 'join',
    connectionId,
    createdAt: now,
    updatedAt: now,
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
    spec: null,
    attemptedIds: [],
    ended: null,
    isUndoing: false,
    operation: null,
  }
}
