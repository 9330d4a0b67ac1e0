// Rotate a secret or config: a new version, every service led to it one after the other, old versions that nobody uses
// removed. Where a service does not take it, the rest stays as it is and it is said who uses what; the same rotation with
// the version that is there goes on from there.
import { z } from 'zod'
import { AppError } from '../../../shared/errors.ts'
import type { ObjectKind } from '../../../shared/model/swarmObject.ts'
import type { StepTools, Accepted } from '../../core/actions/accepted.ts'
import { counted, listed } from '../../core/actions/consequence.ts'
import { followService } from '../../core/actions/followService.ts'
import { readTasks } from '../../core/actions/readTasks.ts'
import { insist, watch, type Glimpse, type Outcome, type Step, takeSteps } from '../../core/actions/steps.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { type RawSpec, readService } from '../../core/state/read/rawService.ts'
import { listObjects } from '../../core/state/read/swarmObjects.ts'
import { changeService } from '../services/index.ts'
import { objectBytes } from './objectBytes.ts'
import { deleteObject, makeObject } from './rawObject.ts'
import { rotationCommands } from './rotationCommands.ts'
import {
  type Mover,
  firstLabel,
  firstOf,
  labelsOn,
  planRotation,
  type RotateAction,
  type RotationPlan,
} from './rotationPlan.ts'

/** The new version is made before the first step. Errors: those of the plan, of the value, `object.name`. */
export async function rotateObject(
  engine: Engine,
  action: RotateAction,
  signal: AbortSignal,
): Promise<Accepted> {
  const kind = action.kind === 'secret.rotate' ? 'secret' : 'config'
  const plan = planRotation(action, await listObjects(engine, kind, signal))
  const { from, to, existing, movers, pruned } = plan
  const id = existing?.id ?? (await make(engine, action, plan, signal))
  const moved = new Set<string>()
  const left = new Set([...plan.kept, ...pruned].map((each) => each.id))
  const move: Move = { kind, left, to: { id, name: to } }
  const steps = [
    ...movers.map((mover) => movingStep(move, mover, () => moved.add(mover.id))),
    ...pruned.map((object) => pruning(plan, object)),
  ]
  const name = from.name
  const data = action.data.from === 'version' ? action.data : { from: 'hidden' as const }
  return {
    target: { kind, id, name: to },
    follow: {
      kind: 'steps',
      run: (tools, stop) => takeSteps(steps, closingOf(plan, moved), tools, stop),
    },
    warnings: [],
    undo: undoOf(plan),
    action:
      action.kind === 'secret.rotate' ? { ...action, secret: name, data } : { ...action, config: name, data },
    commands: rotationCommands(plan),
  }
}

function make(
  engine: Engine,
  { data }: RotateAction,
  plan: RotationPlan,
  signal: AbortSignal,
): Promise<string> {
  const { kind, from, to } = plan
  const bytes = objectBytes(kind, data)
  return makeObject(
    engine,
    kind,
    {
      name: to,
      labels: { ...Object.fromEntries(labelsOn(from)), [firstLabel]: firstOf(from) },
      template: from.templating !== null,
      bytes,
    },
    signal,
  )
}

function closingOf({ to, movers }: RotationPlan, moved: ReadonlySet<string>) {
  return {
    done: () =>
      moved.size === 0
        ? `${to} is there; no service uses it yet`
        : `${counted(moved.size, 'service')} ${moved.size === 1 ? 'uses' : 'use'} ${to}`,
    standing: () => {
      const on = movers.filter(({ id }) => moved.has(id)).map(({ name }) => name)
      const off = movers
        .filter(({ id }) => !moved.has(id))
        .map(({ name, uses }) =>
          uses.length === 0
            ? `${name} (paused)`
            : `${name} (${listed([...new Set(uses.map(({ from }) => from))])})`,
        )
      const first =
        on.length === 0
          ? `No service uses ${to}`
          : `${listed(on, 20)} ${on.length === 1 ? 'uses' : 'use'} ${to}`
      return off.length === 0 ? first : `${first}; not moved: ${off.join(', ')}`
    },
  }
}

function pruning({ kind }: RotationPlan, object: Destination): Step {
  return {
    title: `Remove ${object.name}`,
    async *take(tools: StepTools, signal: AbortSignal): AsyncGenerator<Glimpse, Outcome> {
      try {
        const gone = yield* insist(tools, signal, (engine, each) => deleteObject(engine, kind, object, each))
        return gone === null ? { state: 'stopped' } : { state: 'done', detail: 'Removed' }
      } catch (error) {
        if (!(error instanceof AppError)) throw error
        if (error.code === 'engine.notFound') return { state: 'done', detail: 'It was gone already' }
        if (error.code === 'object.inUse')
          return { state: 'skipped', detail: 'A service uses it by now; it stays' }
        throw error
      }
    },
  }
}

/**
 * Back to the version before, where all services had that one and it stays. None where others used the new one already:
 * they would be led to the old one, too.
 */
function undoOf({ kind, to, existing, movers, kept }: RotationPlan): Accepted['undo'] {
  if (existing !== null && existing.users.length > 0) return null
  const was = [...new Set(movers.flatMap(({ uses }) => uses.map((each) => each.from)))]
  const [before] = was
  if (was.length !== 1 || before === undefined || !kept.some(({ name }) => name === before)) return null
  const back = { data: { from: 'version' as const, name: before }, keep: 50 }
  return kind === 'secret'
    ? { kind: 'secret.rotate', secret: to, ...back }
    : { kind: 'config.rotate', config: to, ...back }
}

// One step of a rotation: leads a service to the new version and follows it until its tasks have that. Where somebody else
// changes the service meanwhile, it is looked at which version it uses by then: the old ones go only after that.

interface Move {
  readonly kind: ObjectKind
  /** Ids of the versions that are left. */
  readonly left: ReadonlySet<string>
  readonly to: Destination
}

/** @param onMoved called once the service is on its way to the new version, and stays on it */
function movingStep(move: Move, { id, name, uses }: Mover, onMoved: () => void): Step {
  const { to } = move
  return {
    title: uses.length === 0 ? `Resume the update of ${name} to ${to.name}` : `Move ${name} to ${to.name}`,
    async *take(tools: StepTools, signal: AbortSignal): AsyncGenerator<Glimpse, Outcome> {
      try {
        const begun = yield* insist(tools, signal, (engine, each) => lead(engine, id, move, each))
        if (begun === null) return { state: 'stopped' }
        if (begun.value === 'runsNowhere') {
          onMoved()
          return { state: 'done', detail: 'No node fits it now; its next tasks have the new version' }
        }
        for (;;) {
          // A job that fails or takes hours must not keep the other services on the old version.
          const ended = yield* watch(tools, signal, followService(id, false, { skipJob: true }))
          // The engine was told: the service goes on to the new version by itself.
          if (ended === null) {
            onMoved()
            return { state: 'stopped' }
          }
          if (ended.state === 'rolledBack') {
            throw failed(name, `${ended.detail}; it has the old version again`)
          }
          if (ended.state !== 'superseded') {
            onMoved()
            if (ended.state === 'converged') return { state: 'done', detail: ended.detail }
            throw failed(name, ended.detail)
          }
          const now = yield* insist(tools, signal, (engine, each) => readService(engine, id, each))
          if (now === null) return { state: 'stopped' }
          // Scaled, say: it still has to show that it runs with the new version.
          if (usesOnlyNew(now.value.Spec, move)) continue
          return { state: 'superseded', detail: `Someone else led ${name} away from ${to.name} meanwhile` }
        }
      } catch (error) {
        if (!(error instanceof AppError) || error.code !== 'engine.notFound') throw error
        return { state: 'skipped', detail: 'Someone removed it meanwhile' }
      }
    },
  }
}

const failed = (name: string, detail: string): AppError =>
  new AppError('engine.failed', `${name} did not take the new version. ${detail}.`, {
    hint: 'Look at that service. Rotate again with the version that is there to go on, or with the old one to go back.',
  })

const usesOnlyNew = (spec: RawSpec, { kind, left, to }: Move): boolean =>
  movedSpec(spec, kind, left, to) === null && movedSpec(spec, kind, new Set([to.id]), to) !== null

/**
 * Sends nothing where the service is there already, as after an attempt whose answer was lost; one whose update is paused
 * there is sent as it is, which resumes that.
 * @returns `runsNowhere` for a global service that no node fits: it has no task to follow
 */
async function lead(
  engine: Engine,
  id: string,
  { kind, left, to }: Move,
  signal: AbortSignal,
): Promise<'runs' | 'runsNowhere'> {
  const { Spec: spec, UpdateStatus: update } = await readService(engine, id, signal)
  const filters = { service: [id], 'desired-state': ['running'] }
  const names = { service: () => undefined, nodeName: () => undefined }
  const runsNowhere = spec.Mode.Global && (await readTasks(engine, filters, names, signal)).length === 0
  if (movedSpec(spec, kind, left, to) !== null || update?.State === 'paused') {
    await changeService(
      engine,
      id,
      { apply: ({ Spec: now }) => movedSpec(now, kind, left, to) ?? now },
      signal,
    )
  }
  return runsNowhere ? 'runsNowhere' : 'runs'
}

// A service's spec with its references to some secrets or configs led to another one; targets, owners and modes stay. Pure.

export interface Destination {
  readonly id: string
  readonly name: string
}

const references = z
  .array(z.looseObject({ SecretID: z.string().optional(), ConfigID: z.string().optional() }))
  .nullish()
const privileges = z
  .looseObject({ CredentialSpec: z.looseObject({ Config: z.string().nullish() }).nullish() })
  .nullish()

/** @param from ids that are left. @returns null where the spec refers to none of them */
export function movedSpec(
  spec: RawSpec,
  kind: ObjectKind,
  from: ReadonlySet<string>,
  to: Destination,
): RawSpec | null {
  const { TaskTemplate: template } = spec
  const container = template.ContainerSpec
  if (!container) return null
  const field = kind === 'secret' ? 'Secrets' : 'Configs'
  let touched = false
  const lead = (each: z.infer<NonNullable<typeof references>>): typeof each =>
    each?.map((reference) => {
      const id = kind === 'secret' ? reference.SecretID : reference.ConfigID
      if (id === undefined || !from.has(id)) return reference
      touched = true
      return kind === 'secret'
        ? { ...reference, SecretID: to.id, SecretName: to.name }
        : { ...reference, ConfigID: to.id, ConfigName: to.name }
    })
  const led = lead(references.parse(container[field]))
  const held = kind === 'config' ? privileges.parse(container['Privileges']) : null
  const credential = held?.CredentialSpec?.Config
  const isCredential = typeof credential === 'string' && from.has(credential)
  if (!touched && !isCredential) return null
  return {
    ...spec,
    TaskTemplate: {
      ...template,
      ContainerSpec: {
        ...container,
        ...(led === undefined ? {} : { [field]: led }),
        ...(isCredential
          ? { Privileges: { ...held, CredentialSpec: { ...held?.CredentialSpec, Config: to.id } } }
          : {}),
      },
    },
  }
}
