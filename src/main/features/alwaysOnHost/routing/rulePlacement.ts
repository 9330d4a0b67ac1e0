// Decides whether a rule can run on the always-on host, and copies the data that it needs there.
import { AppError } from '#shared/errors.ts'
import { lastReadFromGit } from '#shared/model/swarm/stack.ts'
import type { AutomationDraft } from '#shared/state/automation.ts'
import { isLocalRepository } from '#core/git/gitAddress.ts'
import { resolveDestinations } from '../grantHostAccess.ts'
import { matchDestinations } from '../matchDestinations.ts'
import { moveAlerts, planAlerts } from '../moveAlerts.ts'
import type { MoveDeps } from '../moveCluster.ts'
import { destinationsUsedBy, stacksDeployedBy } from '../movePlan.ts'
import { checkRepositoryAccess, moveStacks, planStacks } from '../moveStacks.ts'
import type { RemoteHost } from '../remoteHost.ts'
import { getBehaviorKey } from '../ruleHandover.ts'

export type RuleBehavior = Pick<AutomationDraft, 'connectionId' | 'when' | 'actions'>

/** Returns why the rule needs this computer, or null. It does not contact the host. */
export async function findLocalReason(
  rule: Omit<RuleBehavior, 'when'> & { readonly when: RuleBehavior['when'] | null },
  deps: MoveDeps,
): Promise<string | null> {
  const { localClient, clusters, stacks } = deps
  const { when } = rule
  if (when?.kind === 'alert') {
    const alert = (await localClient.alerts.rules()).rules.find(({ id }) => id === when.rule)
    if (alert?.when.kind === 'self' && alert.when.what === 'host')
      return 'The host cannot react to its own outage.'
  }
  const destinations = matchDestinations(await resolveDestinations(localClient, deps), [])
  const local = destinationsUsedBy(rule, destinations).find(({ state }) => state === 'local')
  if (local !== undefined) return `The destination “${local.destination.name}” is on this computer.`
  const { swarmId = '' } = clusters.connection(rule.connectionId)
  const stack = stacksDeployedBy(rule).find((name) => {
    const origin = lastReadFromGit(
      stacks.revisions.list(swarmId, name).map(({ document }) => document.source),
    )
    return origin !== undefined && isLocalRepository(origin.url)
  })
  return stack === undefined ? null : `The repository of ${stack} is a folder on this computer.`
}

/** Copies credentials, stack values and the triggering alert rule. Throws if the host could not run the rule. */
export async function prepareHost(
  rule: RuleBehavior,
  remoteId: string,
  remote: RemoteHost,
  deps: MoveDeps,
): Promise<void> {
  const connection = deps.clusters.connection(rule.connectionId)
  const planned = await planStacks(connection, [rule], remote, { ...deps, onlyForApps: [] })
  const problems = [...(await moveStacks(planned, remoteId, remote, deps)).values()]
  for (const stack of stacksDeployedBy(rule)) {
    const url = planned.repositories.get(stack)
    const problem = url === undefined ? null : await checkRepositoryAccess(url, remote)
    if (problem !== null) problems.push(problem)
  }
  const { when } = rule
  if (when.kind === 'alert') {
    const plan = await planAlerts([rule], remote, deps)
    const rules = plan.rules.filter(({ id }) => id === when.rule)
    if ((await moveAlerts({ ...plan, rules, drafts: [] }, remote)).size > 0)
      problems.push(`The alert rule is turned off on ${remote.name}. Turn it on, then try again.`)
  }
  if (problems.length > 0)
    throw new AppError('input.invalid', `${remote.name} cannot run this rule.`, { hint: problems.join('\n') })
}

/** Rules with the same key do the same work. Two autoscaling rules for one service always conflict. */
export function getWorkKey({ when, actions }: Omit<RuleBehavior, 'connectionId'>): string {
  const [first] = actions
  if (when.kind === 'load' && first?.kind === 'service.scale') return `load ${first.service}`
  return getBehaviorKey({
    when:
      when.kind === 'schedule'
        ? {
            ...when,
            words: '',
            catchUp: true,
            ...(when.interval && { interval: { ...when.interval, start: '' } }),
          }
        : when,
    // Saving a rule fills in `hostFolders`.
    actions: actions.map((each) => (each.kind === 'backup.create' ? { ...each, hostFolders: true } : each)),
  })
}
