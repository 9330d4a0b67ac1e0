// Summarizes a deploy plan for the confirmation dialog.
import type { Consequence } from '#shared/state/operation.ts'
import type { ActionOf } from '#shared/actions/index.ts'
import { getFindingTone, summarizePlan } from '#shared/compose/planSummary.ts'
import type { StackPlan } from '#shared/model/swarm/stack.ts'
import type { PreviewBody } from '#core/actions/defineAction.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { consequence, pluralize, formatList } from '#core/actions/previewText.ts'
import type { StackActionTools } from '../plan/stackActionTools.ts'

/** Throws AppError `stack.planGone` if the plan has expired or was already deployed. */
export async function deployPreview(
  _engine: Engine,
  _getState: () => Promise<ClusterState>,
  action: ActionOf<'stack.deploy'>,
  tools: StackActionTools,
  _signal: AbortSignal,
): Promise<PreviewBody> {
  const { plan } = tools.stacks.plans.get(action.plan, tools.connection.id, action.stack)
  const isRemoving = plan.items.some(({ verb }) => verb === 'remove')
  return {
    title: `Deploy ${plan.stack}?`,
    intro: introducePlan(plan),
    consequences: planConsequences(plan),
    dataRisks: plan.dataRisks,
    outageRisks: plan.outageRisks,
    commands: plan.commands,
    confirm: `Deploy ${plan.stack}`,
    destructive: isRemoving,
    typedName: isRemoving && plan.revision === null ? plan.stack : null,
    note: plan.revision === null ? null : `You can undo this by rolling back to revision ${plan.revision}.`,
  }
}

/** Starts with the addresses that will start or stop working. */
export const introducePlan = (plan: StackPlan): string =>
  [
    ...plan.findings.flatMap(({ severity, code, message, hint }) =>
      severity === 'note' && code === 'plan.domain' ? [message, hint] : [],
    ),
    summarizePlan(plan),
  ]
    .filter(Boolean)
    .join(' ')

/** Returns the plan's errors and warnings, followed by one line for each kind of change. */
export function planConsequences({ items, findings }: StackPlan): Consequence[] {
  const namesFor = (verb: string, restarts?: boolean): string[] =>
    items
      .filter((item) => item.verb === verb && (restarts === undefined || item.restarts === restarts))
      .map(({ name }) => name)
  const line = (tone: Consequence['tone'], names: readonly string[], outcome: string): Consequence[] =>
    names.length === 0
      ? []
      : [consequence(tone, `${pluralize(names.length, 'object')} ${outcome}.`, formatList(names, 8))]
  const unchanged = namesFor('leave')
  const changes = [
    ...line('busy', namesFor('create'), 'will be created'),
    ...line('busy', namesFor('update', true), 'will be updated and restarted'),
    ...line('ok', namesFor('update', false), 'will be updated in place'),
    ...line('bad', namesFor('remove'), 'will be removed'),
    ...line('idle', unchanged, 'will not change'),
  ]
  const problems = findings
    .filter(({ severity }) => severity !== 'note')
    .map((finding) => consequence(getFindingTone(finding), finding.message, finding.hint))
  return [...problems, ...changes]
}
