// A deploy can take a Compose project down and continue with its data. The composeProjects feature implements this.
import type { Action } from '#shared/actions/index.ts'
import { sortWorstFirst } from '#shared/compose/planSummary.ts'
import type { ProjectOnNode } from '#shared/model/swarm/runningProject.ts'
import type { PlanFinding, StackSource } from '#shared/model/swarm/stack.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import type { SiteGuard } from '#core/actions/siteCheckAfterDeploy.ts'
import type { Step } from '#core/actions/steps.ts'
import type { PendingPlan } from './pendingPlans.ts'

export interface Replacement {
  readonly project: ProjectOnNode
  readonly commands: readonly string[]
  toUndo(pending: PendingPlan): Action
  /** `steps` take the project down before the deploy. `verify` checks afterward that the app still responds. */
  start(
    pending: PendingPlan,
    logins: ActionTools['logins'],
  ): { readonly steps: readonly Step[]; readonly verify: SiteGuard; readonly mayBeDown: () => boolean }
  /** Returns the plan's findings, and adds its own. Throws if the project has changed. */
  check(pending: PendingPlan, signal: AbortSignal): Promise<PlanFinding[]>
}

export type PrepareReplacement = (
  deploy: { readonly connectionId: string; readonly stack: string; readonly source: StackSource },
  project: ProjectOnNode,
  signal: AbortSignal,
) => Promise<Replacement>

export async function checkReplacement(pending: PendingPlan, signal: AbortSignal): Promise<PendingPlan> {
  if (pending.replacement === undefined) return pending
  const findings = sortWorstFirst(await pending.replacement.check(pending, signal))
  return {
    ...pending,
    plan: { ...pending.plan, findings, blocked: findings.some(({ severity }) => severity === 'error') },
  }
}
