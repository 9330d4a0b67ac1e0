import { AppError } from '../../../shared/errors.ts'
import type { Action, ActionOf } from '../../../shared/actions/index.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { deploying } from './deploySteps.ts'
import { refuseIfChanged } from './applyService.ts'
import type { HeldPlan } from './heldPlans.ts'
import { networkNames, readLiveSwarm, type LiveSwarm } from './liveStack.ts'
import { specChanges } from './planServices.ts'
import { recorded } from './recorded.ts'
import { listed } from '../../core/actions/consequence.ts'
import type { Accepted } from '../../core/actions/accepted.ts'
import type { StackActionTools } from './tools.ts'

export type DeployAction = ActionOf<'stack.deploy'>

/** Errors: `stack.planGone`, `stack.blocked`, or `engine.conflict` if the stack changed after it was planned. */
export async function deployStack(
  engine: Engine,
  action: DeployAction,
  tools: StackActionTools,
  signal: AbortSignal,
): Promise<Accepted> {
  const held = tools.stacks.plans.get(action.plan, tools.connection.id, action.stack)
  return deployHeld(engine, held, action, tools, signal)
}

export async function deployHeld(
  engine: Engine,
  held: HeldPlan,
  action: Action,
  tools: StackActionTools,
  signal: AbortSignal,
): Promise<Accepted> {
  const { plan } = held
  if (plan.blocked) throw blocked(held)
  const live = await readLiveSwarm(engine, signal)
  refuseIfMoved(held, live)
  await tools.guardData?.(specChanges(held.services, plan.items))
  tools.stacks.plans.drop(plan.id)
  const byName = (objects: LiveSwarm['secrets']): Record<string, string> =>
    Object.fromEntries(objects.map(({ name, id }) => [name, id]))
  const known = { secrets: byName(live.secrets), configs: byName(live.configs) }
  const { undo, settle, ...told } = await recorded(held, tools, live)
  return {
    target: { kind: 'stack', id: null, name: plan.stack },
    follow: {
      kind: 'steps',
      run: (steps, stop) => settle(deploying(held, known, tools, steps, stop, told)),
    },
    warnings: plan.findings.flatMap(({ severity, message }) => (severity === 'warning' ? [message] : [])),
    undo,
    action,
    commands: plan.commands,
  }
}

export function blocked({ plan }: HeldPlan): AppError {
  const errors = plan.findings.filter(({ severity }) => severity === 'error')
  const [first] = errors
  const more = errors.length > 1 ? ` And ${errors.length - 1} more.` : ''
  return new AppError('stack.blocked', `${plan.stack} cannot be deployed: ${first?.message ?? ''}${more}`, {
    ...(first?.hint ? { hint: first.hint } : {}),
    details: { findings: errors },
  })
}

/** Prevents a deploy from silently overwriting changes that were made after the plan was created. */
function refuseIfMoved({ plan, services, removed }: HeldPlan, live: LiveSwarm): void {
  const names = networkNames(live.networks)
  for (const { name, live: seen } of [
    ...services,
    ...removed.map((each) => ({ name: each.name, live: each })),
  ]) {
    const now = live.services.find((each) => each.name === name)
    if (seen !== null && now !== undefined && now.id === seen.id) refuseIfChanged(seen, now, names)
    else if (seen !== null || now !== undefined) {
      const what = seen === null ? 'was created' : now === undefined ? 'was removed' : 'was recreated'
      throw new AppError('engine.conflict', `${name} ${what} since the plan was made.`, {
        hint: 'Create a new plan to see what the deploy would change now.',
        details: { service: name },
      })
    }
  }
  const known = new Set([...services.map(({ name }) => name), ...plan.items.map(({ name }) => name)])
  const others = live.services.filter(({ stack, name }) => stack === plan.stack && !known.has(name))
  if (plan.prune && others.length > 0) {
    throw new AppError(
      'engine.conflict',
      `${listed(others.map(({ name }) => name))} appeared in the stack since the plan was made.`,
      { hint: 'Create a new plan to see what the deploy would change now.' },
    )
  }
}
