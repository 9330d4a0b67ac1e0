import { keepsOldFiles } from '#shared/compose/planSummary.ts'
import { AppError } from '#shared/errors.ts'
import type { Action, ActionOf } from '#shared/actions/index.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import type { Step } from '#core/actions/steps.ts'
import type { Engine } from '#core/docker/engine.ts'
import { runDeploySteps } from './deploySteps.ts'
import { assertUnchanged } from './applyService.ts'
import type { PendingPlan } from '../plan/pendingPlans.ts'
import { networkNames, readLiveSwarm, type LiveSwarm } from '../model/readLiveSwarm.ts'
import { proposeDeploy } from '../plan/planServices.ts'
import { recordDeploy } from './recordDeploy.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import type { StackActionTools } from '../plan/stackActionTools.ts'
import { deployInTurn, type AcceptedDeploy, type Preparation, type Turn } from './deployInTurn.ts'
import { checkReplacement } from '../plan/replacement.ts'
import { usedObjects } from '#core/compose/convert/secretsAndConfigs.ts'
import { scopedName } from '#core/compose/convert/conversionContext.ts'
import { clusterTime } from '#core/state/clusterState.ts'
import { markGenerated } from '../plan/generatedObjects.ts'
import { createImageSteps } from '../build/imageSteps.ts'
import { createPullStep } from '../build/pullStep.ts'
import { hasPortCheck } from '../plan/taskDefaults.ts'
import { TASK_DEFAULT_FIELD } from '../plan/updateDefaults.ts'

/** Listing a container's changes can take a minute, so a deploy trusts a plan that is newer than this. */
const FILE_CHECK_VALID_MS = 30_000
const LIVE_READ_VALID_MS = 2_000

const BUILT_FIELD = /^(?:image$|placement\.constraints$|platforms\.)/
const FORWARDED_ADVICE =
  'Traefik handles HTTPS. If the app builds links or checks origins, make it trust the X-Forwarded-Proto header.'

export type DeployAction = ActionOf<'stack.deploy'>

/**
 * Throws AppError `stack.planGone` if the plan has expired, `stack.blocked` if the plan has
 * errors, and `engine.conflict` if the stack changed after it was planned.
 */
export async function deployStack(
  engine: Engine,
  action: DeployAction,
  tools: StackActionTools,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  const pendingPlan = tools.stacks.plans.get(action.plan, tools.connection.id, action.stack)
  return deployPlan(engine, pendingPlan, action, tools, signal)
}

/** Deploys a plan when it is this deploy's turn. If another revision came first, the stack is planned again. */
export function deployPlan(
  engine: Engine,
  pendingPlan: PendingPlan,
  action: Action,
  tools: StackActionTools,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  const { stack, blocked } = pendingPlan.plan
  const { role = 'admin', stacks = null } = tools.caller.access ?? {}
  // The action names only a plan's ID, so its access rules cannot see that it takes a project down.
  if (pendingPlan.replacement !== undefined && (role !== 'admin' || stacks !== null))
    return Promise.reject(
      new AppError('access.denied', 'Only an admin with access to all stacks can convert a Compose project.'),
    )
  if (pendingPlan.proxySetup !== undefined && stacks !== null)
    return Promise.reject(new AppError('access.denied', 'Setting up Traefik needs access to all stacks.'))
  if (blocked) return Promise.reject(blockedError(pendingPlan))
  const preparation = pendingPlan.plan.builds && prepareImages(pendingPlan, tools)
  return deployInTurn(
    { stack, action, preparation },
    { engine, tools, signal },
    async (current, each, turn) => {
      const early = turn.hasWaited ? undefined : requestLive(current, pendingPlan, each)
      const next = await refreshPlan(pendingPlan, turn, tools, each)
      return startDeploy(
        current,
        next,
        action,
        { tools, turn },
        each,
        next === pendingPlan ? early : undefined,
      )
    },
  )
}

/** Starts the read under the lock. The result repeats it if other work, such as a site check, took long. */
export function requestLive(engine: Engine, { plan: { stack }, services }: PendingPlan, signal: AbortSignal) {
  const configs = services.flatMap(({ spec }) => usedObjects(spec).configs)
  const read = () => readLiveSwarm(engine, signal, { stack, configs })
  const [requestedAt, early] = [performance.now(), read()]
  early.catch(() => {})
  return () => (performance.now() - requestedAt < LIVE_READ_VALID_MS ? early : read())
}

/** Runs `steps`, and then plans and deploys the stack under its lock. */
export const deployAfter = (
  {
    stack,
    action,
    steps,
  }: { readonly stack: string; readonly action: Action; readonly steps: readonly Step[] },
  plan: (engine: Engine, signal: AbortSignal) => Promise<PendingPlan>,
  context: ActionContext<StackActionTools>,
): Promise<AcceptedAction> =>
  deployInTurn(
    { stack, action, preparation: { kind: 'preparation', steps, revision: undefined } },
    context,
    async (engine, signal, turn) =>
      startDeploy(engine, await plan(engine, signal), action, { tools: context.tools, turn }, signal),
  )

const prepareImages = (pending: PendingPlan, tools: StackActionTools): Preparation => ({
  kind: 'preparation',
  steps: [
    ...createImageSteps(
      pending,
      tools,
      ({ spec }) => pending.plan.builds !== undefined && hasPortCheck(spec),
    ),
    ...(pending.images?.pulls ?? []).map((each) => createPullStep(each, tools)),
  ],
  revision: pending.newestRevision?.id,
})

async function refreshPlan(
  pending: PendingPlan,
  { hasWaited, preparation }: Turn,
  { stacks, addAdvice }: StackActionTools,
  signal: AbortSignal,
): Promise<PendingPlan> {
  const { id, connectionId, stack } = pending.plan
  // After a preparation, the next plan reads the history.
  if (preparation === undefined || !pending.planAgain) await stacks.history.sync(connectionId, stack, signal)
  const getNewest = () => stacks.revisions.listAll(pending.swarmId, stack)[0]?.revision
  const planned = pending.newestRevision
  if (!hasWaited && getNewest()?.id === planned?.id && planned?.outcome !== 'running') return pending
  const builds = preparation && pending.plan.builds
  const next = await pending.planAgain?.(signal, preparation !== undefined)
  const newest = getNewest()
  const built = builds?.flatMap(({ services }) => services.map((key) => scopedName(stack, key))) ?? []
  if (next !== undefined) stacks.plans.drop(next.plan.id)
  // A removal adds no revision, and a build does not hold the lock.
  if (next !== undefined && hasServices(pending) && !hasServices(next))
    throw new AppError('engine.conflict', `${stack} was removed after this deploy was requested.`, {
      hint: 'To create it again, deploy again.',
    })
  if (
    next === undefined ||
    (!pending.isUnreviewed && listChanges(next, built) !== listChanges(pending, built))
  )
    throw new AppError(
      'engine.conflict',
      newest === undefined || newest.id === planned?.id
        ? `Another deploy changed ${stack} after the plan was made.`
        : `${newest.author} deployed revision ${newest.number} of ${stack} after the plan was made.`,
      { hint: 'Create a new plan to see what the deploy would change now.', details: { planChanged: true } },
    )
  // The first plan could only predict whether a new image allows a health check.
  for (const { code, message, hint } of next.plan.findings)
    if (code === 'plan.downtime' && !pending.plan.findings.some((each) => each.message === message))
      addAdvice?.({ text: `${message} ${hint}`, isImmediate: true })
  stacks.plans.drop(id)
  return { ...next, isUnreviewed: pending.isUnreviewed }
}

const hasServices = ({ plan }: PendingPlan): boolean =>
  plan.items.some(({ kind, verb }) => kind === 'service' && verb !== 'create')

/** @param built the services whose image, with its constraint and platforms, was unknown before the build */
export const listChanges = ({ plan }: PendingPlan, built: readonly string[]): string =>
  JSON.stringify([
    plan.folders,
    plan.items.flatMap(({ kind, name, verb, fields: all }) => {
      // Docker lists volumes in a random order, and a slow node's volumes are missing.
      if (kind === 'volume' && verb === 'leave') return []
      // The image decides what replaces a removed setting.
      const fields = all.filter((each) => !TASK_DEFAULT_FIELD.test(each.name))
      return kind === 'service' && built.includes(name)
        ? [name, verb === 'create', fields.filter((each) => !BUILT_FIELD.test(each.name))]
        : [kind, name, verb, fields]
    }),
  ])

/** Call this only within `deployInTurn`. */
export async function startDeploy(
  engine: Engine,
  pendingPlan: PendingPlan,
  action: Action,
  { tools, turn }: { readonly tools: StackActionTools; readonly turn: Turn },
  signal: AbortSignal,
  getLive = requestLive(engine, pendingPlan, signal),
): Promise<AcceptedDeploy | Preparation> {
  const { plan, replacement, images, newDomains = [], repeatedDomains = [] } = pendingPlan
  const checked = await checkReplacement(pendingPlan, signal)
  if (checked.plan.blocked) throw blockedError(checked)
  const state = await tools.clusterState(signal)
  const requestedAtMs = clusterTime(state.info, turn.requestedAtMs)
  const before = (action.kind === 'stack.deploy' ? action.requested : undefined) ?? turn.preparation
  if (before !== undefined) assertLatestRequest(pendingPlan, { ...before, requestedAtMs }, tools)
  const newest = pendingPlan.newestRevision
  if (action.kind === 'stack.restore' && action.replaces !== undefined && action.replaces !== newest?.id)
    throw new AppError(
      'engine.conflict',
      `${newest?.author} has since deployed revision ${newest?.number}.`,
      { hint: 'Check that revision before you roll back.' },
    )
  if (turn.preparation !== undefined && plan.builds !== undefined)
    throw new AppError('engine.conflict', `The files of ${plan.stack} changed during the build.`, {
      hint: 'Deploy again.',
    })
  if (turn.preparation === undefined && (plan.builds !== undefined || images?.needsCopies === true))
    return prepareImages(pendingPlan, tools)
  const services = pendingPlan.services.map((each) => each.live?.id ?? each.name)
  const unchanged = pendingPlan.services.flatMap((each) => (each.changes ? [] : (each.live?.id ?? [])))
  const isRepair = (newest?.outcome ?? 'converged') !== 'converged'
  // A deploy that changes nothing cannot break a site.
  const isIdle = plan.items.every(({ verb }) => verb === 'leave') && !pendingPlan.folderUpdates?.length
  const siteGuard =
    isIdle && !isRepair && newDomains.length + repeatedDomains.length === 0
      ? undefined
      : await tools.guardSites?.({ services, unchanged, newDomains, repeatedDomains, isRepair }, signal)
  const live = await getLive()
  assertPlanIsCurrent(pendingPlan, live)
  const proposal = proposeDeploy(pendingPlan.services, plan.items, pendingPlan.removed)
  await tools.preflight(
    {
      ...proposal,
      hasUntestedShares: true,
      mayCreateFolders: plan.folders !== undefined,
      projectServices: pendingPlan.projectServices,
      skipsFiles:
        pendingPlan.skipsFiles === true ||
        (plan.dataRisks === undefined && Date.now() - Date.parse(plan.asOf) < FILE_CHECK_VALID_MS),
      replacedProject: replacement?.project,
    },
    { engine, signal },
  )
  if (turn.preparation === undefined && images?.pulls?.length) return prepareImages(pendingPlan, tools)
  tools.stacks.plans.drop(plan.id)
  const byName = (objects: LiveSwarm['secrets']): Record<string, string> =>
    Object.fromEntries(objects.map(({ name, id }) => [name, id]))
  const existingIds = { secrets: byName(live.secrets), configs: byName(live.configs) }
  const marked = { ...pendingPlan, objects: markGenerated(pendingPlan) }
  const { undo, onEnd, isStuck, version, saveLog, ...callbacks } = await recordDeploy(
    marked,
    tools,
    live,
    state,
    requestedAtMs,
  )
  for (const { message, hint } of plan.findings.filter(keepsOldFiles))
    tools.addAdvice?.({ text: `${message} ${hint}` })
  if (newDomains.length > 0) tools.addAdvice?.({ text: FORWARDED_ADVICE })
  const publishing = tools.stacks.history.publish(tools.connection.id, plan.stack)
  // A repeated deploy only updates a timestamp, so it does not wait for the write. Releasing the lock does.
  const isRepeat = newest !== undefined && version() === newest.id
  if (isRepeat) void publishing.then((warnings) => warnings.forEach((text) => tools.addAdvice?.({ text })))
  const historyWarnings = isRepeat ? [] : await publishing
  return {
    kind: 'started',
    target: { kind: 'stack', id: null, name: plan.stack },
    follow: {
      kind: 'steps',
      run: (steps, stop) => runDeploySteps(marked, tools, steps, stop, { existingIds, callbacks, siteGuard }),
    },
    warnings: [
      ...plan.findings.flatMap(({ severity, code, message, hint }) =>
        severity !== 'warning' ? [] : code.startsWith('plan.hostPath') ? `${message} ${hint}` : message,
      ),
      ...historyWarnings,
    ],
    undo: replacement?.toUndo(pendingPlan) ?? undo,
    action,
    commands: plan.commands,
    onEnd,
    isStuck,
    version,
    saveLog,
  }
}

/**
 * A build holds no place in the queue, so a later request can pass it. This deploy must not undo that request.
 * @param revision the ID of the stack's newest revision before the build
 */
function assertLatestRequest(
  { plan: { stack, items }, swarmId }: PendingPlan,
  { revision, requestedAtMs }: { readonly revision?: string | undefined; readonly requestedAtMs: number },
  { stacks }: StackActionTools,
): void {
  // The later request had the same files.
  if (items.every(({ verb, fields }) => verb === 'leave' || (verb === 'update' && fields.length === 0)))
    return
  for (const { revision: other, document, stamps } of stacks.revisions.listAll(swarmId, stack)) {
    if ((stamps?.repeatedAtMs ?? 0) > requestedAtMs)
      throw new AppError(
        'engine.conflict',
        `Revision ${other.number} of ${stack} was deployed again after this deploy was requested.`,
        { hint: 'To replace that revision, deploy again.' },
      )
    if (other.id === revision) return
    if ((document.requestedAtMs ?? Infinity) > requestedAtMs)
      throw new AppError(
        'engine.conflict',
        `${other.author} deployed revision ${other.number} of ${stack} after this deploy was requested.`,
        { hint: 'To replace that revision, deploy again.' },
      )
  }
}

export function blockedError({ plan }: PendingPlan): AppError {
  const errors = plan.findings.filter(({ severity }) => severity === 'error')
  const [first] = errors
  const more = errors.length > 1 ? ` And ${errors.length - 1} more.` : ''
  return new AppError('stack.blocked', `${plan.stack} cannot be deployed: ${first?.message ?? ''}${more}`, {
    ...(first?.hint ? { hint: first.hint } : {}),
    fixes: first?.fixes,
    details: { findings: errors },
  })
}

/** Prevents a deploy from silently overwriting changes that were made after the plan was created. */
function assertPlanIsCurrent({ plan, services, removed }: PendingPlan, live: LiveSwarm): void {
  const names = networkNames(live.networks)
  for (const { name, live: planned } of [
    ...services,
    ...removed.map((each) => ({ name: each.name, live: each })),
  ]) {
    const current = live.services.find((each) => each.name === name)
    if (planned !== null && current !== undefined && current.id === planned.id)
      assertUnchanged(planned, current, names)
    else if (planned !== null || current !== undefined) {
      const change =
        planned === null ? 'was created' : current === undefined ? 'was removed' : 'was recreated'
      throw new AppError('engine.conflict', `${name} ${change} after the plan was made.`, {
        hint: 'Create a new plan to see what the deploy would change now.',
        details: { service: name },
      })
    }
  }
  const plannedNames = new Set([...services.map(({ name }) => name), ...plan.items.map(({ name }) => name)])
  const unplannedServices = live.services.filter(
    ({ stack, name }) => stack === plan.stack && !plannedNames.has(name),
  )
  if (plan.prune && unplannedServices.length > 0) {
    throw new AppError(
      'engine.conflict',
      `${formatList(unplannedServices.map(({ name }) => name))} appeared in the stack after the plan was made.`,
      { hint: 'Create a new plan to see what the deploy would change now.' },
    )
  }
}
