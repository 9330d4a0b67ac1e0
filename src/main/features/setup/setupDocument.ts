// What is kept of a set-up between runs of the program: the choices, and what a run rests on and has learned. Never a secret,
// and nothing that was found: what a check saw may be otherwise by now.
import { randomUUID } from 'node:crypto'
import { z } from 'zod'
import { setupChoices, swarmOptions, usualVerifyImage } from '../../../shared/model/setup.ts'

/** One machine as the run sees it: decided when it began, so that a later check cannot move it. */
export const sceneMachine = z.object({
  id: z.string(),
  /** Its host name. */
  name: z.string(),
  /** What it advertises. */
  address: z.string(),
  role: z.enum(['manager', 'worker']),
})
export type SceneMachine = z.infer<typeof sceneMachine>

/** What a run rests on, and what it learned on its way. */
export const runScene = z.object({
  setupId: z.string(),
  kind: z.enum(['new', 'join']),
  name: z.string(),
  machines: z.array(sceneMachine),
  /** The machine that the swarm is made on; null where one is joined. */
  first: z.string().nullable(),
  options: swarmOptions,
  verifyImage: z.string().nullable(),
  /** The smallest MTU between the machines, in bytes, where it is less than Docker takes for granted. */
  mtu: z.number().int().nullable().default(null),
  /** The swarm that is joined, or the one made once it is. */
  swarmId: z.string().nullable(),
  /** Node ids of managers known to lead that swarm: a machine that knows one of them is in it. */
  managers: z.array(z.string()),
  /** Where machines were sent to join, as `host:port`. */
  doors: z.array(z.string()).default([]),
  /** By machine, once it has joined. */
  nodeIds: z.record(z.string(), z.string()),
  /** The saved connection; `added` where this set-up saved it, else what it was called before. */
  connection: z.object({ id: z.string(), added: z.boolean(), nameBefore: z.string().optional() }).nullable(),
})
export type RunScene = z.infer<typeof runScene>

const present = z.object({
  id: z.string(),
  kind: z.enum(['new', 'join']),
  connectionId: z.string().nullable(),
  createdAt: z.iso.datetime(),
  updatedAt: z.iso.datetime(),
  choices: setupChoices,
  scene: runScene.nullable(),
  /** Machines that a run has sent into the swarm: what is found there may be its doing. */
  begun: z.array(z.string()),
  /** Written as `stopped` before anything is done, so that a program that is killed leaves the truth. */
  ended: z.enum(['stopped', 'undone', 'done']).nullable(),
  /** The last run took machines out, and has not taken out all. */
  isUndoing: z.boolean().default(false),
  /** The operation that works on its machines or did last, and the program that runs it. */
  operation: z.object({ id: z.string(), program: z.string(), at: z.iso.datetime() }).nullable(),
})
export type SetupDocument = z.infer<typeof present>

/** What releases before had in place of `begun` and `ended`. */
const releasedRun = z.object({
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
const released = z.looseObject({
  choices: z.looseObject({}),
  scene: z.looseObject({}).nullable(),
  run: releasedRun.nullable(),
})

const withVerifyImage = (given: Record<string, unknown>): Record<string, unknown> => {
  const found = extras.safeParse(given)
  return found.success ? { ...given, verifyImage: found.data.extras.verifyImage } : given
}

export const setupDocument = z.preprocess((given) => {
  const before = released.safeParse(given)
  if (!before.success) return given
  const { run, scene, choices, ...rest } = before.data
  const wasSent = (run?.steps ?? []).filter(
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
    scene: scene === null || run?.state === 'undone' ? null : withVerifyImage(scene),
    begun: wasSent.flatMap(({ machineId }) => machineId ?? []),
    ended: run === null ? null : run.state === 'done' || run.state === 'undone' ? run.state : 'stopped',
    isUndoing,
    operation: null,
  }
}, present)

/** An empty draft. @param name of the connection that will be saved, or of the one that is joined */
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
      verifyImage: usualVerifyImage,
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
