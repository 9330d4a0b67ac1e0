// Moves rules from a copy of the always-on host's data back to this computer. It is the move to the host with the roles
// swapped: the copy is the source, and this computer takes the place of the host.
import { AppError } from '#shared/errors.ts'
import type { Connection } from '#shared/model/connection.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { addDestination } from '../grantHostAccess.ts'
import { moveAlerts } from '../moveAlerts.ts'
import {
  destinationsUsedBy,
  findMissingDestinations,
  planMove,
  stacksDeployedBy,
  type PlanDeps,
} from '../movePlan.ts'
import { moveStacks } from '../moveStacks.ts'
import type { RemoteHost } from '../remoteHost.ts'
import { Handovers, readRules, type HandoverDeps } from '../ruleHandover.ts'

export type TransferSource = PlanDeps & Pick<HandoverDeps, 'rules' | 'heartbeat'>

export interface ReturnPlan {
  /** The ID of the cluster's connection in the source. */
  readonly sourceId: string
  readonly local: Connection
}

/**
 * Pairs the host's clusters with this computer's.
 * @throws AppError `engine.conflict` if an active rule has no cluster to return to
 */
export async function matchClusters(
  source: TransferSource,
  target: RemoteHost,
  host: string,
): Promise<ReturnPlan[]> {
  const candidates = (await target.client.connections.list()).toSorted((a, b) => +a.readOnly - +b.readOnly)
  const plans: ReturnPlan[] = []
  for (const connection of await source.localClient.connections.list()) {
    const { id, name, demo } = connection
    if (demo) continue
    const local = (await planMove(connection, target, candidates, source)).remoteConnection
    const { rules, followsLabels } = await readRules(source.localClient, id)
    if ((local?.readOnly ?? true) && (followsLabels || rules.some(({ on }) => on)))
      throw new AppError(
        'engine.conflict',
        `${host} runs rules for ${name}, but that cluster is ${local ? 'read-only' : 'not saved'} on this computer.`,
        {
          hint: `${local ? 'Make it writable' : 'Add it and connect to it'}, or turn off those rules on ${host}.`,
        },
      )
    if (local !== undefined) plans.push({ sourceId: id, local })
  }
  return plans
}

/** Returns how many rules arrived, and a note for each rule that had to be turned off. */
export async function returnRules(
  { sourceId, local }: ReturnPlan,
  source: TransferSource,
  target: RemoteHost,
  host: string,
): Promise<{ readonly moved: number; readonly notes: readonly string[] }> {
  if (local.readOnly) return { moved: 0, notes: [] }
  const connection = source.clusters.connection(sourceId)
  const plan = await planMove(connection, target, [local], { ...source, copiesAllStacks: true })
  const rules = (await readRules(source.localClient, sourceId)).rules.filter(({ fromLabels }) => !fromLabels)

  const failedDestinations = new Map<string, string>()
  for (const match of findMissingDestinations(rules, plan.destinations))
    await addDestination(match, target, source, new AbortController().signal).catch((error: unknown) =>
      failedDestinations.set(match.destination.name, errorMessage(error)),
    )
  const failedStacks = await moveStacks(plan.stacks, local.id, target, source)
  await moveAlerts(plan.alerts, target)

  const notes = rules.flatMap((rule) => {
    const [reason] = [
      ...destinationsUsedBy(rule, plan.destinations).flatMap(({ state, destination: { name } }) =>
        state === 'local'
          ? `Its backup destination “${name}” is on ${host}.`
          : (failedDestinations.get(name) ?? []),
      ),
      ...stacksDeployedBy(rule).flatMap((stack) => failedStacks.get(stack) ?? []),
      ...(plan.rules.some(({ id }) => id === rule.id)
        ? []
        : [`It depends on a folder or a token on ${host}.`]),
    ]
    if (reason === undefined || !rule.on) return []
    source.rules.setEnabled(rule.id, false)
    return `“${rule.name}” was turned off. ${reason}`
  })

  // The source is a temporary copy whose service has stopped, so nothing runs there and no journal is needed.
  const handovers = new Handovers({
    journal: { setRecovery: () => {}, recoveries: () => [], forget: () => {} },
    rules: { ...source.rules, isRunning: () => false },
    link: { use: (task) => task(target), chosen: () => null },
    heartbeat: source.heartbeat,
    sourceName: host,
  })
  const { moved, problems } = await handovers.start('', target, {
    connectionId: sourceId,
    remoteId: local.id,
    ruleIds: rules.map(({ id }) => id),
    destinations: Object.fromEntries(
      plan.destinations.map((each) => [each.destination.name, each.remoteName]),
    ),
    followsLabels: plan.followsLabels,
    heartbeat: plan.plan.heartbeat === 'moves',
  })
  if (problems.length > 0)
    throw new AppError('engine.conflict', problems.join(' '), { hint: 'Fix this, then run Uninstall again.' })
  return { moved, notes }
}
