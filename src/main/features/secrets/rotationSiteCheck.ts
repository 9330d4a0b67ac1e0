// The site check of a rotation. It runs after all services are updated, because a site can be down while
// services that share a password use different versions. It runs before old versions are removed, because their
// values cannot be recovered.
import { AppError } from '#shared/errors.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import { runSiteGuard, type SiteVerdict } from '#core/actions/siteCheckAfterDeploy.ts'
import type { Step } from '#core/actions/steps.ts'
import type { RotationPlan } from './rotationPlan.ts'

/** Call this before the rotation changes anything. Returns no step if there is nothing to check. */
export async function prepareSiteCheck(
  { affected }: RotationPlan,
  { tools, signal }: ActionContext,
  onPassed: (verdict: SiteVerdict) => void,
): Promise<Step[]> {
  if (affected.length === 0) return []
  // A rollback skips databases and jobs, so it could leave the services on different versions.
  const deploy = { services: affected.map(({ id }) => id), neverRollBack: true }
  const guard = await tools.guardSites?.(deploy, signal)
  if (guard === undefined) return []
  const step: Step = {
    title: 'Check the sites',
    async *run(_, stop) {
      const verdict = yield* runSiteGuard(guard, (detail) => ({ detail, log: [detail] }), stop)
      if (verdict === null) return { state: 'skipped', detail: 'No working site to check' }
      if (verdict.state === 'stopped') return { state: 'stopped' }
      if (verdict.state !== 'converged')
        throw new AppError('operation.failed', `${verdict.detail}.`, {
          hint: 'No old version was removed. To revert, rotate again and select the old version.',
        })
      onPassed(verdict)
      return { state: 'done', detail: verdict.detail }
    },
  }
  return [step]
}
