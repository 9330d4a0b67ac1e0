// Deploys the newest commit from a stack's repository if the deploy plan is safe to apply without review.
import type { ActionOf } from '#shared/actions/index.ts'
import { AppError } from '#shared/errors.ts'
import type { MergeConflict, StackPlan } from '#shared/model/swarm/stack.ts'
import type { PreviewBody } from '#core/actions/defineAction.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import { consequence, formatList } from '#core/actions/previewText.ts'
import type { Engine } from '#core/docker/engine.ts'
import { startDeploy } from '../deploy/deployStack.ts'
import { getTrackedLocation, getLastGitRevision, planNewest, readNewestFiles } from './planLatestCommit.ts'
import { checkUnattendedPlan, deployBlockedError } from './autoDeployChecks.ts'
import type { StackActionTools } from '../plan/stackActionTools.ts'
import { deployInTurn, type AcceptedDeploy, type Preparation, type Turn } from '../deploy/deployInTurn.ts'

type DeployNewestAction = ActionOf<'stack.deployNewest'>

const SIDES = { keepEdits: 'ours', useRepository: 'theirs' } as const

/**
 * Throws AppError `stack.blocked` if the deploy would remove a service or needs manual review.
 * Errors from planning and deploying are passed on.
 */
export const deployNewest = (
  engine: Engine,
  action: DeployNewestAction,
  tools: StackActionTools,
  signal: AbortSignal,
): Promise<AcceptedAction> =>
  deployInTurn({ stack: action.stack, action }, { engine, tools, signal }, (current, each, turn) =>
    startNewest(current, action, tools, turn, each),
  )

async function startNewest(
  engine: Engine,
  action: DeployNewestAction,
  tools: StackActionTools,
  turn: Turn,
  signal: AbortSignal,
): Promise<AcceptedDeploy | Preparation> {
  const { stack } = action
  const { stacks, logins } = tools
  const request = { connectionId: tools.connection.id, stack }
  const isUnattended = tools.caller.ruleId !== undefined
  const swarmId = (await tools.clusterState(signal)).info?.swarmId ?? ''
  await stacks.history.sync(tools.connection.id, stack, signal)
  const history = stacks.revisions.list(swarmId, stack)
  const lastRevision = history[0] ?? getLastGitRevision(history, stack)
  const choices = action.onConflict && SIDES[action.onConflict]
  const { source, conflicts, isBaseMissing, changedSecrets } = await readNewestFiles(
    history,
    {
      ...request,
      from: action.from,
      projectChoices: action.choices,
      choices,
      replacesRotated: choices === undefined,
    },
    { engine, stacks, isReadOnly: false },
    signal,
  )
  if (conflicts.length > 0 && choices === undefined) throw conflictError(stack, conflicts, isBaseMissing)
  // Cloning can take minutes, so the cluster state is read again.
  const state = await tools.clusterState(signal)
  const pendingPlan = await planNewest(
    { engine, state, logins, stacks, isReadOnly: false },
    {
      ...request,
      source,
      isUnattended,
      isPrepared: turn.preparation !== undefined,
      secretBaseline: { changedKeys: changedSecrets },
    },
    signal,
  )
  try {
    // Do not recreate a stack that someone has removed. In that case, the plan lists every service as new.
    // Check the plan, because the cached cluster state may be out of date.
    if (pendingPlan.plan.items.every(({ kind, verb }) => kind !== 'service' || verb === 'create'))
      throw stackRemovedError(stack)
    if (stacks.revisions.list(swarmId, stack)[0]?.revision.id !== lastRevision.revision.id)
      throw new AppError(
        'engine.conflict',
        `Another deploy of ${stack} started while Swarmdeck was preparing to deploy the newest commit.`,
        {
          hint: 'Check the stack’s history, then try again.',
        },
      )
    assertNoRemovals(pendingPlan.plan)
    // The deploy would start a service whose data is being copied or replaced. The rule tries again later.
    const held = pendingPlan.services.find(
      ({ live }) => live && tools.replicaJournal.findOriginal?.(live.id) !== undefined,
    )
    if (isUnattended && held)
      throw new AppError(
        'engine.conflict',
        `The deploy waits until another operation has restarted ${held.name}.`,
      )
    if (isUnattended) checkUnattendedPlan(pendingPlan, [lastRevision, ...history.slice(1)], state)
  } catch (error) {
    stacks.plans.drop(pendingPlan.plan.id)
    throw error
  }
  const accepted = await startDeploy(engine, pendingPlan, action, { tools, turn }, signal).catch(
    (error: unknown) => {
      stacks.plans.drop(pendingPlan.plan.id)
      if (!(error instanceof AppError) || error.details?.['majorVersion'] === undefined) throw error
      throw deployBlockedError(stack, 'majorVersion', error.message, error.hint)
    },
  )
  if (accepted.kind === 'preparation') return accepted
  const resolved = conflicts.map(
    (each) => `${choices === 'ours' ? 'Kept' : 'Replaced'} the conflicting edit to ${describeConflict(each)}`,
  )
  return {
    ...accepted,
    warnings: [...accepted.warnings, ...resolved, ...describeRevertedDrift(pendingPlan.plan)],
  }
}

const describeConflict = ({ file, key }: MergeConflict): string => (key === '' ? file : `${key} in ${file}`)

function conflictError(stack: string, conflicts: readonly MergeConflict[], isBaseMissing: boolean): AppError {
  const subject = formatList(conflicts.map(describeConflict), 5)
  const explanation = isBaseMissing
    ? `the edits that were made to ${subject} in Swarmdeck cannot be merged, because the repository no longer has the deployed commit.`
    : `${subject} changed both in Swarmdeck and in the repository.`
  return new AppError('stack.blocked', `The newest commit of ${stack} was not deployed: ${explanation}`, {
    hint: 'Open the plan and choose which version to use. In a script, set “onConflict” to “keepEdits” or “useRepository”.',
    details: {
      reason: isBaseMissing ? 'editsUnknown' : 'conflict',
      conflicts: conflicts.map(({ file, key, ours, theirs }) => ({ file, key, ours, theirs })),
    },
  })
}

const stackRemovedError = (stack: string): AppError =>
  new AppError('engine.notFound', `${stack} has no services because it was removed.`, {
    hint: 'To restore the stack, deploy a revision from its history.',
  })

function assertNoRemovals({ stack, items }: StackPlan): void {
  const removed = items.filter(({ verb }) => verb === 'remove').map(({ name }) => name)
  if (removed.length === 0) return
  throw new AppError(
    'stack.blocked',
    `Deploying the newest commit would remove ${formatList(removed)} from ${stack}.`,
    {
      hint: 'If the removal is intended, review the plan and deploy manually.',
    },
  )
}

const describeRevertedDrift = ({ items }: StackPlan): string[] =>
  items.flatMap(({ name, fields }) => {
    const changed = fields.filter(({ drift }) => drift)
    const descriptions = changed.map(
      (field) => `${field.name} (${field.now ?? 'removed'} → ${field.after ?? 'removed'})`,
    )
    return descriptions.length === 0 ? [] : [`Reverted manual changes to ${name}: ${descriptions.join('; ')}`]
  })

/**
 * The preview does not list the actual changes. That would require cloning the repository, which is too slow
 * for a preview that refreshes every few seconds.
 */
export async function deployNewestPreview(
  { stack, from }: DeployNewestAction,
  tools: StackActionTools,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const { info } = await tools.clusterState(signal)
  await tools.stacks.history.sync(tools.connection.id, stack, signal, { ifChanged: true })
  const git = getTrackedLocation(tools.stacks.revisions.list(info?.swarmId ?? '', stack), { stack, from })
  return {
    title: `Deploy the newest commit of ${stack}?`,
    intro: `Swarmdeck will plan the changes and deploy the newest files from ${git.ref === '' ? 'the default branch' : git.ref}.`,
    consequences: [
      consequence('ok', 'Only services that changed will be updated.', ''),
      consequence(
        'idle',
        'Nothing will be deployed if the files have errors, conflict with your edits or would remove a service.',
        '',
      ),
    ],
    commands: [],
    confirm: `Deploy ${stack}`,
    note: 'You can undo this by rolling back to the previous revision.',
  }
}
