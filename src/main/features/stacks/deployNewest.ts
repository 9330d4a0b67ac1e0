// Deploys the newest commit of a stack's repository without a plan review, if that is safe.
import type { ActionOf } from '../../../shared/actions/index.ts'
import { AppError } from '../../../shared/errors.ts'
import type { ActionPreview } from '../../../shared/model/operation.ts'
import type { StackPlan } from '../../../shared/model/stack.ts'
import type { Accepted } from '../../core/actions/accepted.ts'
import { consequence, listed } from '../../core/actions/consequence.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { deployHeld } from './deployStack.ts'
import { followedLocation, fromGit, planNewest, readNewestFiles } from './planNewest.ts'
import { checkUnattendedPlan, heldBack } from './unattendedChecks.ts'
import type { StackActionTools } from './tools.ts'

type Wish = ActionOf<'stack.deployNewest'>

/**
 * Throws planning and deploy errors. Also throws `stack.blocked` if a service would be removed, or if a rule
 * must not deploy the plan.
 */
export async function deployNewest(
  engine: Engine,
  action: Wish,
  tools: StackActionTools,
  signal: AbortSignal,
): Promise<Accepted> {
  const { stack } = action
  const { stacks, logins } = tools
  const request = { connectionId: tools.connection.id, stack }
  const isUnattended = tools.caller.ruleId !== undefined
  const swarmId = (await tools.picture(signal)).info?.swarmId ?? ''
  const history = stacks.revisions.list(swarmId, stack)
  const last = history[0] ?? fromGit(history, stack)
  const { source, dropsEdits } = await readNewestFiles(
    history,
    { ...request, from: action.from },
    stacks.git,
    signal,
  )
  if (isUnattended && dropsEdits)
    throw heldBack(
      stack,
      'editsUnknown',
      `its files were edited in Swarmdeck, and the repository no longer has the deployed commit to merge the edits from.`,
    )
  // Cloning can take minutes, so the cluster state is read again.
  const state = await tools.picture(signal)
  const held = await planNewest(
    { engine, state, logins, stacks },
    { ...request, source, isUnattended },
    signal,
  )
  try {
    // A commit must not bring back a removed stack. The plan asked Docker directly, while the cluster state can lag.
    if (held.plan.items.every(({ kind, verb }) => kind !== 'service' || verb === 'create'))
      throw stackRemoved(stack)
    if (stacks.revisions.list(swarmId, stack)[0]?.revision.id !== last.revision.id)
      throw new AppError(
        'engine.conflict',
        `${stack} was deployed while its newest commit was being planned.`,
        {
          hint: 'Check the stack’s history, then try again.',
        },
      )
    refuseRemovals(held.plan)
    if (isUnattended) checkUnattendedPlan(held, [last, ...history.slice(1)], state)
  } catch (error) {
    stacks.plans.drop(held.plan.id)
    throw error
  }
  const accepted = await deployHeld(engine, held, action, tools, signal)
  return { ...accepted, warnings: [...accepted.warnings, ...driftInWords(held.plan)] }
}

const stackRemoved = (stack: string): AppError =>
  new AppError('engine.notFound', `${stack} has no services because it was removed.`, {
    hint: 'Deploy it from its history to bring it back.',
  })

function refuseRemovals({ stack, items }: StackPlan): void {
  const removed = items.filter(({ verb }) => verb === 'remove').map(({ name }) => name)
  if (removed.length === 0) return
  throw new AppError('stack.blocked', `The newest files of ${stack} would remove ${listed(removed)}.`, {
    hint: 'Review the plan, and deploy it manually if this is intended.',
  })
}

const driftInWords = ({ items }: StackPlan): string[] =>
  items.flatMap(({ name, fields }) => {
    const changed = fields.filter(({ drift }) => drift)
    const words = changed.map(
      (field) => `${field.name} (${field.now ?? 'removed'} → ${field.after ?? 'removed'})`,
    )
    return words.length === 0 ? [] : [`Reverted manual changes to ${name}: ${words.join('; ')}`]
  })

/** Does not read the repository, because previews refresh every few seconds. */
export async function deployNewestPreview(
  { stack, from }: Wish,
  tools: StackActionTools,
  signal: AbortSignal,
): Promise<Omit<ActionPreview, 'asOf'>> {
  const { info } = await tools.picture(signal)
  const git = followedLocation(tools.stacks.revisions.list(info?.swarmId ?? '', stack), { stack, from })
  return {
    title: `Deploy the newest commit of ${stack}?`,
    intro: `Plans and deploys the newest files from ${git.ref === '' ? 'the default branch' : git.ref}.`,
    consequences: [
      consequence('ok', 'Only services that the files change are updated.', ''),
      consequence('idle', 'Nothing is deployed if the files have errors or would remove a service.', ''),
    ],
    commands: [],
    confirm: `Deploy ${stack}`,
    destructive: false,
    typedName: null,
    note: 'You can undo this by rolling back to the previous revision.',
  }
}
