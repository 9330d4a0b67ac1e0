// Rotates a secret or config: creates a new version, updates the services one at a time, checks their sites,
// then removes unused old versions. If a step fails, the rotation reports which version each service uses.
// To resume a stopped rotation, the user rotates again and selects the version that was already created.
import { z } from 'zod'
import { withoutKey } from '#shared/actions/secrets.ts'
import { AppError } from '#shared/errors.ts'
import type { ObjectKind } from '#shared/model/swarm/secretOrConfig.ts'
import { CERTIFICATE_LABEL, toCertificateLabel } from '#shared/network/ownCertificates.ts'
import type { StepTools, AcceptedAction } from '#core/actions/acceptedAction.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import { pluralize, formatList } from '#core/actions/previewText.ts'
import { watchServiceUpdate } from '#core/actions/watchServiceUpdate.ts'
import { unverifiedSuffix } from '#core/actions/siteCheckAfterDeploy.ts'
import { readTasks } from '#core/actions/readTasks.ts'
import { retryRequest } from '#core/actions/retryRequest.ts'
import { watch, type StepProgress, type Outcome, type Step, runSteps } from '#core/actions/steps.ts'
import type { Engine } from '#core/docker/engine.ts'
import { isNotFound } from '#core/docker/notFound.ts'
import { type RawSpec, readService } from '#core/state/read/rawService.ts'
import { updateServiceSpec } from '../services/index.ts'
import { markOldPasswords } from './oldPasswords.ts'
import { PasswordChange } from './passwordChange.ts'
import { planRequestedPassword } from './passwordPlan.ts'
import { createPasswordSteps } from './passwordSteps.ts'
import { inspectPem } from './pemFiles.ts'
import { toObjectBytes } from './secretOrConfigValue.ts'
import { deleteObject, postObject } from './secretAndConfigRequests.ts'
import { rotationCommands } from './rotationCommands.ts'
import {
  type AffectedService,
  versionOfLabel,
  getOriginalName,
  getInheritedLabels,
  listStacks,
  listVersions,
  PASSWORD_LABEL,
  toFileRotation,
  withKeys,
  type RotateAction,
  type RotationPlan,
} from './rotationPlan.ts'
import { prepareCertificateCheck } from './renewalCheck.ts'
import { planRenewal, RENEWED_LABEL } from './renewalPlan.ts'
import { prepareSiteCheck } from './rotationSiteCheck.ts'

/**
 * Creates the new version immediately, and returns the steps that update the services. Throws AppError
 * `object.name` if the new name is taken. Errors from `planRenewal` and `toObjectBytes` are passed
 * on.
 */
export async function rotateSecretOrConfig(
  action: RotateAction,
  context: ActionContext,
): Promise<AcceptedAction> {
  const { engine, signal } = context
  const { plan, renewal, warning } = await planRenewal(action, context)
  const { kind, from, to, affected } = plan
  const plans = withKeys(plan)
  let siteNote = ''
  let certificateNote = ''
  const siteCheck = await prepareSiteCheck(plan, context, (verdict) => (siteNote = unverifiedSuffix(verdict)))
  const certificateCheck =
    renewal && (await prepareCertificateCheck(plan, renewal, context, (note) => (certificateNote = note)))
  const passwordPlan = await planRequestedPassword(action, plan, context)
  const password = passwordPlan && new PasswordChange(plan, passwordPlan, context.tools)
  const moves: VersionChange[] = []
  for (const each of plans) {
    let id = each.existing?.id
    if (id === undefined) {
      const bytes = toObjectBytes(each.kind, renewal ? await renewal.readValue(each) : action.data)
      if (password) await password.prepare(bytes, context)
      id = await createVersion(engine, bytes, each, renewal !== undefined, signal)
    }
    const oldIds = new Set([...each.kept, ...each.pruned].map((old) => old.id))
    moves.push({ kind: each.kind, oldIds, to: { id, name: each.to } })
  }
  // The user manages the password, so it is no longer known which version the database accepts.
  if (!password && listVersions(plan).some(({ labels }) => PASSWORD_LABEL in labels))
    await markOldPasswords(engine, plan, [], signal)
  const updatedServiceIds = new Set<string>()
  const move = (service: AffectedService, edit?: SpecEdit): Step =>
    moveServiceStep(plan, moves, service, () => updatedServiceIds.add(service.id), edit)
  const passwordSteps = password ? createPasswordSteps(plan, password, move) : undefined
  const steps = [
    ...(passwordSteps?.steps ?? affected.map((service) => move(service))),
    ...(action.stackFile === false
      ? []
      : listStacks(plan).map((stack) => stackFileStep(plan, stack, context))),
    ...(certificateCheck ? [certificateCheck] : []),
    ...siteCheck,
    ...plans.flatMap((each) =>
      each.pruned.map((object) => ({ ...pruneStep(each, object), gates: passwordSteps?.gates ?? [] })),
    ),
  ]
  const { done, describeState } = createSummary(plan, updatedServiceIds)
  const name = from.name
  const summary = {
    done: () => passwordSteps?.describeFailures() ?? done() + certificateNote + siteNote,
    describeState: () => (passwordSteps?.describeState() ?? '') + describeState(),
  }
  const masked = withoutKey(action)
  return {
    target: { kind, id: moves[0]?.to.id ?? null, name: to },
    follow: { kind: 'steps', run: (tools, stop) => runSteps(steps, summary, tools, stop) },
    warnings: warning === undefined ? [] : [warning],
    // Switching a certificate to its old version also switches its keys.
    undo: createUndoAction(plan, action, password !== undefined),
    // The journal keeps this action, and the next start finishes it if it changes a password.
    action:
      masked.kind === 'secret.rotate'
        ? { ...masked, secret: name, ...(masked.changePassword && !password && { changePassword: false }) }
        : { ...masked, config: name },
    ...(passwordSteps && { leftovers: passwordSteps.leftovers }),
    commands: rotationCommands(plan),
  }
}

function createVersion(
  engine: Engine,
  bytes: Buffer,
  plan: RotationPlan,
  isRenewal: boolean,
  signal: AbortSignal,
): Promise<string> {
  const { kind, from, to } = plan
  return postObject(
    engine,
    kind,
    {
      name: to,
      labels: {
        ...Object.fromEntries(getInheritedLabels(from)),
        [versionOfLabel]: getOriginalName(from),
        ...(isRenewal && { [RENEWED_LABEL]: 'true' }),
        ...(CERTIFICATE_LABEL in from.labels && {
          [CERTIFICATE_LABEL]: toCertificateLabel(inspectPem(bytes).certificate),
        }),
      },
      template: from.templating !== null,
      bytes,
    },
    signal,
  )
}

function createSummary({ to, affected }: RotationPlan, updatedServiceIds: ReadonlySet<string>) {
  return {
    done: () =>
      updatedServiceIds.size === 0
        ? `${to} is ready; no service uses it yet`
        : `${pluralize(updatedServiceIds.size, 'service')} ${updatedServiceIds.size === 1 ? 'uses' : 'use'} ${to}`,
    describeState: () => {
      const movedNames = affected.filter(({ id }) => updatedServiceIds.has(id)).map(({ name }) => name)
      const remaining = affected
        .filter(({ id }) => !updatedServiceIds.has(id))
        .map(({ name, uses }) =>
          uses.length === 0
            ? `${name} (paused)`
            : `${name} (${formatList([...new Set(uses.map(({ from }) => from))])})`,
        )
      const first =
        movedNames.length === 0
          ? `No service uses ${to}`
          : `${formatList(movedNames, 20)} ${movedNames.length === 1 ? 'uses' : 'use'} ${to}`
      return remaining.length === 0 ? first : `${first}; services not updated: ${remaining.join(', ')}`
    },
  }
}

function stackFileStep(plan: RotationPlan, stack: string, { tools }: ActionContext): Step {
  return {
    title: `Update the stack file of ${stack}`,
    async *run(cluster: StepTools, stop: AbortSignal): AsyncGenerator<StepProgress, Outcome> {
      const saved = yield* retryRequest(cluster, stop, (engine, signal) =>
        tools.stackFile.saveRotation({ engine, tools, signal }, toFileRotation(plan, true), stack),
      )
      if (saved === null) return { state: 'stopped' }
      if (saved.value instanceof AppError) return { state: 'skipped', detail: saved.value.message }
      return { state: 'done', detail: saved.value === null ? 'No change is needed' : `Saved ${saved.value}` }
    },
  }
}

function pruneStep({ kind }: RotationPlan, object: ObjectRef): Step {
  return {
    title: `Remove ${object.name}`,
    async *run(tools: StepTools, signal: AbortSignal): AsyncGenerator<StepProgress, Outcome> {
      try {
        const removed = yield* retryRequest(tools, signal, (engine, each) =>
          deleteObject(engine, kind, object, each),
        )
        return removed === null ? { state: 'stopped' } : { state: 'done', detail: 'Removed' }
      } catch (error) {
        if (!(error instanceof AppError)) throw error
        if (isNotFound(error)) return { state: 'done', detail: 'Already removed' }
        if (error.code === 'object.inUse')
          return { state: 'skipped', detail: 'Kept because a service now uses this version' }
        throw error
      }
    },
  }
}

/**
 * A rotation can be undone only if all of these are true:
 * - All updated services used the same previous version.
 * - The rotation keeps that version.
 * - No other service already used the new version. An undo would wrongly switch that service too.
 */
function createUndoAction(
  { kind, to, existing, affected, kept }: RotationPlan,
  { stackFile }: RotateAction,
  changePassword: boolean,
): AcceptedAction['undo'] {
  if (existing !== null && existing.users.length > 0) return null
  const previousNames = [...new Set(affected.flatMap(({ uses }) => uses.map((each) => each.from)))]
  const [previousName] = previousNames
  if (
    previousNames.length !== 1 ||
    previousName === undefined ||
    !kept.some(({ name }) => name === previousName)
  )
    return null
  const undoFields = {
    data: { from: 'version' as const, name: previousName },
    keep: 50,
    ...(stackFile === false && { stackFile }),
  }
  return kind === 'secret'
    ? { kind: 'secret.rotate', secret: to, ...undoFields, ...(changePassword && { changePassword }) }
    : { kind: 'config.rotate', config: to, ...undoFields }
}

// Each step updates one service and waits until its tasks use the new version. If someone else edits the
// service meanwhile, the step confirms that it still uses the new version. Old versions are removed only
// afterward.

type SpecEdit = (spec: RawSpec) => RawSpec

interface VersionChange {
  readonly kind: ObjectKind
  /** IDs of the versions being replaced. */
  readonly oldIds: ReadonlySet<string>
  readonly to: ObjectRef
}

/**
 * @param onMoved called if the service's spec refers to the new version when the step ends, even if some
 * tasks still use the old version
 * @param edit set if the old version no longer works, so that the service must not roll back to it
 */
function moveServiceStep(
  { to }: RotationPlan,
  moves: readonly VersionChange[],
  { id, name, uses }: AffectedService,
  onMoved: () => void,
  edit?: SpecEdit,
): Step {
  return {
    title: uses.length === 0 ? `Resume the update of ${name} to ${to}` : `Move ${name} to ${to}`,
    async *run(tools: StepTools, signal: AbortSignal): AsyncGenerator<StepProgress, Outcome> {
      try {
        const started = yield* retryRequest(tools, signal, (engine, each) =>
          switchVersion(engine, id, moves, edit, each),
        )
        if (started === null) return { state: 'stopped' }
        if (started.value === 'runsNowhere') {
          onMoved()
          return {
            state: 'done',
            detail: 'No node is eligible right now; future tasks will use the new version',
          }
        }
        for (;;) {
          // Do not wait for jobs: a slow or failing job must not block the rotation of other services.
          const result = yield* watch(
            tools,
            signal,
            watchServiceUpdate(id, started.value === 'rolledBack', { skipJob: true }),
          )
          // The rotation was stopped, but Docker has already accepted this update and will finish it.
          if (result === null) {
            onMoved()
            return { state: 'stopped' }
          }
          if (result.state === 'rolledBack' && edit === undefined) {
            throw updateFailedError(name, `${result.detail}; the service is back on the old version`)
          }
          if (result.state !== 'superseded') {
            onMoved()
            if (result.state === 'converged') return { state: 'done', detail: result.detail }
            throw updateFailedError(name, result.detail)
          }
          const current = yield* retryRequest(tools, signal, (engine, each) => readService(engine, id, each))
          if (current === null) return { state: 'stopped' }
          // Someone made an unrelated change, such as scaling the service. The spec still refers to the new
          // version, so keep waiting for the tasks.
          const { Spec } = current.value
          if (edit ? edit(applyMoves(Spec, moves)) === Spec : usesOnlyNew(Spec, moves)) continue
          return {
            state: 'superseded',
            detail: `During the rotation, someone else changed ${name} so that it no longer uses ${to}`,
          }
        }
      } catch (error) {
        if (!isNotFound(error)) throw error
        return { state: 'skipped', detail: 'Someone else removed the service' }
      }
    },
  }
}

const updateFailedError = (name: string, detail: string): AppError =>
  new AppError('engine.failed', `${name} failed to update to the new version. ${detail}.`, {
    hint: 'Check the service. To continue, rotate again and select the version that was just created. To revert, rotate to the old version.',
  })

/** Returns `spec` itself if there is nothing to replace. */
const applyMoves = (spec: RawSpec, moves: readonly VersionChange[]): RawSpec =>
  moves.reduce((result, { kind, oldIds, to }) => replaceReferences(result, kind, oldIds, to) ?? result, spec)

const usesOnlyNew = (spec: RawSpec, moves: readonly VersionChange[]): boolean =>
  applyMoves(spec, moves) === spec &&
  moves.some(({ kind, to }) => replaceReferences(spec, kind, new Set([to.id]), to) !== null)

/**
 * Updates the service to use the new version. Safe to retry. If an earlier update to that version is paused,
 * resumes it by sending the unchanged spec again.
 * @returns `runsNowhere` for a global service with no eligible node, which has no tasks to wait for, and
 * `rolledBack` if an earlier rollback led to the new version
 */
async function switchVersion(
  engine: Engine,
  id: string,
  moves: readonly VersionChange[],
  edit: SpecEdit | undefined,
  signal: AbortSignal,
): Promise<'runs' | 'runsNowhere' | 'rolledBack'> {
  const { Spec: spec, UpdateStatus: update } = await readService(engine, id, signal)
  const filters = { service: [id], 'desired-state': ['running', 'ready'] }
  const runsNowhere = spec.Mode.Global && (await readTasks(engine, filters, signal)).length === 0
  const apply = ({ Spec }: { readonly Spec: RawSpec }): RawSpec => applyMoves(edit?.(Spec) ?? Spec, moves)
  if (apply({ Spec: spec }) !== spec || update?.State === 'paused') {
    await updateServiceSpec(engine, id, { apply }, signal)
    // Docker rolls back to the previous spec. After a second update, that spec has the new version too.
    if (edit && spec.UpdateConfig?.FailureAction === 'rollback')
      await updateServiceSpec(engine, id, { apply }, signal)
  } else if (edit && update?.State?.startsWith('rollback')) return 'rolledBack'
  return runsNowhere ? 'runsNowhere' : 'runs'
}

export interface ObjectRef {
  readonly id: string
  readonly name: string
}

const references = z
  .array(z.looseObject({ SecretID: z.string().optional(), ConfigID: z.string().optional() }))
  .nullish()
const privileges = z
  .looseObject({ CredentialSpec: z.looseObject({ Config: z.string().nullish() }).nullish() })
  .nullish()

/**
 * Replaces the spec's references to the secrets or configs in `from` with references to `to`. The target
 * path, owner and mode stay the same. Returns null if there is nothing to replace.
 */
export function replaceReferences(
  spec: RawSpec,
  kind: ObjectKind,
  from: ReadonlySet<string>,
  to: ObjectRef,
): RawSpec | null {
  const { TaskTemplate: template } = spec
  const container = template.ContainerSpec
  if (!container) return null
  const field = kind === 'secret' ? 'Secrets' : 'Configs'
  let changed = false
  const switchVersion = (each: z.infer<NonNullable<typeof references>>): typeof each =>
    each?.map((reference) => {
      const id = kind === 'secret' ? reference.SecretID : reference.ConfigID
      if (id === undefined || !from.has(id)) return reference
      changed = true
      return kind === 'secret'
        ? { ...reference, SecretID: to.id, SecretName: to.name }
        : { ...reference, ConfigID: to.id, ConfigName: to.name }
    })
  const updated = switchVersion(references.parse(container[field]))
  const currentPrivileges = kind === 'config' ? privileges.parse(container['Privileges']) : null
  const credential = currentPrivileges?.CredentialSpec?.Config
  const isCredential = typeof credential === 'string' && from.has(credential)
  if (!changed && !isCredential) return null
  return {
    ...spec,
    TaskTemplate: {
      ...template,
      ContainerSpec: {
        ...container,
        ...(updated === undefined ? {} : { [field]: updated }),
        ...(isCredential
          ? {
              Privileges: {
                ...currentPrivileges,
                CredentialSpec: { ...currentPrivileges?.CredentialSpec, Config: to.id },
              },
            }
          : {}),
      },
    },
  }
}
