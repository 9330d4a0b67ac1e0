// Deploys the newest commit of a stack's repository without anybody looking at the plan: only where that is safe.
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

/** Errors: those of planning and deploying; `stack.blocked`, too, if a service would be removed or a rule must not deploy the plan. */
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
  new AppError('engine.notFound', `${stack} has no services: somebody removed it.`, {
    hint: 'Deploy it from its history to bring it back.',
  })

function refuseRemovals({ stack, items }: StackPlan): void {
  const removed = items.filter(({ verb }) => verb === 'remove').map(({ name }) => name)
  if (removed.length === 0) return
  throw new AppError('stack.blocked', `The newest files of ${stack} would remove ${listed(removed)}.`, {
    hint: 'Look at the plan, and deploy it by hand if that is right.',
  })
}

/** What somebody changed by hand and this deploy puts back. */
const driftInWords = ({ items }: StackPlan): string[] =>
  items.flatMap(({ name, fields }) => {
    const changed = fields.filter(({ drift }) => drift)
    const words = changed.map(
      (field) => `${field.name} was ${field.now ?? 'removed'}, is ${field.after ?? 'removed'} again`,
    )
    return words.length === 0 ? [] : [`${name} was changed by hand: ${words.join('; ')}`]
  })

/** Reads no repository: previews are made again every few seconds. */
export async function deployNewestPreview(
  { stack, from }: Wish,
  tools: StackActionTools,
  signal: AbortSignal,
): Promise<Omit<ActionPreview, 'asOf'>> {
  const { info } = await tools.picture(signal)
  const git = followedLocation(tools.stacks.revisions.list(info?.swarmId ?? '', stack), { stack, from })
  return {
    title: `Deploy the newest commit of ${stack}?`,
    intro: `The newest files of ${git.ref === '' ? 'the default branch' : git.ref} are planned and deployed.`,
    consequences: [
      consequence('ok', 'Only services that the files change are updated.', ''),
      consequence('idle', 'Nothing is deployed if the files have errors or would remove a service.', ''),
    ],
    commands: [],
    confirm: `Deploy ${stack}`,
    destructive: false,
    typedName: null,
    note: 'Can be undone by going back to the revision before.',
  }
}
