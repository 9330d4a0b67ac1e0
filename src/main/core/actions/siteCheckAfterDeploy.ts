// After a deploy, rechecks the websites that worked before it. The deploy is not reported as successful
// until this check has finished.
import type { Caller } from '#shared/contract/index.ts'
import type { StepStatus } from './acceptedAction.ts'

export interface SiteVerdict {
  readonly state: 'converged' | 'failed' | 'rolledBack' | 'stopped'
  readonly detail: string
  /** True if the check could not determine whether a website still works after the deploy. */
  readonly isUnverified?: boolean
  readonly failedServices?: string[]
}

/** Returns a note to append to a successful deploy's message if a website could not be verified. */
export const unverifiedSuffix = (verdict: SiteVerdict | null): string =>
  verdict?.isUnverified === true ? `. ${verdict.detail}` : ''

/**
 * Checks that the websites still work, and yields progress messages. Call after the deploy has converged.
 * Returns null if there is no website to check.
 */
export type SiteGuard = (signal: AbortSignal) => AsyncGenerator<string, SiteVerdict | null>

export interface GuardedDeploy {
  /** IDs or names of the services in the deploy, including those that it creates. */
  readonly services: readonly string[]
  /** The IDs of the services that the deploy does not update. These services are never rolled back. */
  readonly unchanged?: readonly string[]
  /** The domains that must work for the first time. */
  readonly newDomains?: readonly string[]
  /** The domains that the deploy names, although they already have their routes. */
  readonly repeatedDomains?: readonly string[]
  /** True if the last deploy did not succeed. A site that has server errors must then work afterward. */
  readonly isRepair?: boolean
  /**
   * An automatic deploy is rolled back if it breaks a website. Deploys started by an automation rule always
   * count as automatic.
   */
  readonly isAutomatic?: boolean | undefined
  /** If true, the deploy stays in place even if it is automatic. */
  readonly neverRollBack?: boolean
}

export const shouldRollBack = (deploy: GuardedDeploy, { ruleId }: Pick<Caller, 'ruleId'>): boolean =>
  deploy.neverRollBack !== true && (deploy.isAutomatic === true || ruleId !== undefined)

/** Runs the website check and returns its result. Yields each progress message, converted with `toUpdate`. */
export async function* runSiteGuard<Update, Verdict>(
  guard: (signal: AbortSignal) => AsyncGenerator<string, Verdict>,
  toUpdate: (detail: string) => Update,
  signal: AbortSignal,
): AsyncGenerator<Update, Verdict> {
  const messages = guard(signal)
  for (;;) {
    const next = await messages.next()
    if (next.done === true) return next.value
    yield toUpdate(next.value)
  }
}

export async function* withSiteGuard<Status extends Pick<StepStatus, 'state' | 'detail' | 'log'>>(
  updates: AsyncIterable<Status>,
  guard: SiteGuard | undefined,
  signal: AbortSignal,
): AsyncGenerator<Status> {
  for await (const status of updates) {
    if (status.state !== 'converged' || guard === undefined) {
      yield status
      continue
    }
    const toUpdate = (detail: string): Status => ({ ...status, state: 'running', detail, log: [detail] })
    const verdict = yield* runSiteGuard(guard, toUpdate, signal)
    if (verdict === null) yield status
    else
      yield verdict.state === 'converged'
        ? {
            ...status,
            detail: status.detail + unverifiedSuffix(verdict),
            ...(verdict.isUnverified && { unverified: verdict.detail }),
            log: [verdict.detail, ...status.log],
          }
        : { ...status, ...verdict, log: [verdict.detail] }
  }
}
