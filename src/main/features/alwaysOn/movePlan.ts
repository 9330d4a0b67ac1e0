// Decides what moves to the always-on host and what stays. Changes nothing.
import { addressOf } from '../../core/endpoints/endpoint.ts'
import { configuredWay, type WayHop } from '../../core/ssh/configuredWay.ts'
import type { AlwaysOnMove } from '../../../shared/model/alwaysOn.ts'
import type { AutomationState } from '../../../shared/model/automation.ts'
import type { Connection } from '../../../shared/model/connection.ts'
import type { FarHost } from './farHost.ts'
import { readRules } from './handover.ts'
import { matchDestinations, type DestinationMatch } from './matchDestinations.ts'
import { planAlerts, type AlertDeps, type AlertPlan } from './moveAlerts.ts'
import { planStacks, whyNotFollowed, type PlannedStacks, type StackParts } from './moveStacks.ts'
import { isByKey, remotePlace, type AccessDeps } from './moveAccess.ts'

export type PlanDeps = StackParts & AlertDeps & AccessDeps

export const usedBy = ({ actions }: AutomationState, all: readonly DestinationMatch[]): DestinationMatch[] =>
  all.filter(({ destination: { name } }) =>
    actions.some((each) => 'destination' in each && each.destination === name),
  )

export const missingFor = (
  rules: readonly AutomationState[],
  all: readonly DestinationMatch[],
): DestinationMatch[] =>
  all.filter((each) => each.state === 'missing' && rules.some((rule) => usedBy(rule, [each]).length > 0))

/** The stacks whose newest commit the rule deploys. */
export const followedBy = ({ actions }: AutomationState): string[] =>
  actions.flatMap((each) => (each.kind === 'stack.deployNewest' ? each.stack : []))

interface Planned {
  readonly plan: AlwaysOnMove
  /** The SSH hops, with the target last. Empty if the connection does not use SSH. */
  readonly way: readonly WayHop[]
  readonly rules: readonly AutomationState[]
  readonly alerts: AlertPlan
  readonly stacks: PlannedStacks
  readonly followsLabels: boolean
  readonly destinations: readonly DestinationMatch[]
  /** The host's connection to the same cluster. */
  readonly there: Connection | undefined
}

export async function planMove(
  connection: Connection,
  far: FarHost,
  there: readonly Connection[],
  parts: PlanDeps,
): Promise<Planned> {
  const { own, store, linkDeps } = parts
  const { id, name, endpoint, address } = connection
  // Addresses repeat between machines. While a swarm id is unknown, an equal address is only a candidate, which the move tests.
  const known =
    there.find(({ swarmId }) => swarmId !== undefined && swarmId === connection.swarmId) ??
    there.find(
      (each) =>
        endpoint.kind === 'ssh' &&
        each.address === address &&
        [each.swarmId, connection.swarmId].includes(undefined),
    )
  const { rules: all, followsLabels } = await readRules(own, id)
  const ours = await Promise.all(
    (await own.backups.destinations({})).map(async (destination) => ({
      destination,
      resolved: await remotePlace(destination.place, { hops: [] }, parts).catch(() => destination.place),
    })),
  )
  const destinations = matchDestinations(ours, await far.client.backups.destinations({}))
  const rulesThere = known === undefined ? [] : (await readRules(far.client, known.id)).rules
  const stacks = await planStacks(connection, [...all, ...rulesThere], far, parts)
  const hostAlerts = (await own.alerts.rules()).rules.flatMap(({ id: alertId, when }) =>
    when.kind === 'self' && when.what === 'host' ? alertId : [],
  )
  const whyStays = (rule: AutomationState): string | null => {
    // Tokens do not move, so the host would run it again.
    if (rule.problem?.code === 'tokenRevoked' || rule.problem?.code === 'tokenExpired')
      return 'Its owner’s token is no longer valid. Edit the rule to become its owner, and move again.'
    if (rule.when.kind === 'alert' && hostAlerts.includes(rule.when.rule))
      return 'Only this computer can notice that the host is unreachable.'
    const local = usedBy(rule, destinations).find(({ state }) => state === 'local')
    if (local !== undefined)
      return `${local.destination.name} is on this computer. Back up to an SSH host or to S3 instead.`
    return followedBy(rule).flatMap((stack) => whyNotFollowed(stack, stacks) ?? [])[0] ?? null
  }
  const rules = all.filter((rule) => !rule.fromLabels && whyStays(rule) === null)
  const alerts = await planAlerts(rules, far, parts)
  const way = endpoint.kind === 'ssh' ? await configuredWay(endpoint, linkDeps) : []
  const secrets = store.secrets.of(id, endpoint)
  const byKey = way.filter(({ hop }) => isByKey(hop.auth))
  const obstacle = (): string | null => {
    if (known !== undefined) return null
    if (endpoint.kind === 'demo') return 'The demo runs inside this Swarmdeck process'
    if (endpoint.kind !== 'ssh') return `It is reachable only from this computer (${addressOf(endpoint)})`
    if (way.some(({ proxyCommand }) => proxyCommand !== null))
      return 'It connects through a ProxyCommand on this computer'
    if (way.some(({ hop, index }) => hop.auth.kind === 'password' && (secrets.hops[index] ?? null) === null))
      return 'Its password is not stored on this computer. Connect to it first'
    if (byKey.length > 0 && connection.readOnly)
      return `It is read-only, so the SSH key of ${far.name} cannot be added to its servers`
    return byKey.length > 0 && far.key === null
      ? `${far.name} has no SSH key. Reinstall the service there`
      : null
  }
  const plan = {
    connectionId: id,
    name,
    isThere: known !== undefined,
    rules: [...(followsLabels ? ['autoscaler labels'] : []), ...rules.map((rule) => rule.name)],
    staying: all.flatMap((rule) => {
      const why = whyStays(rule)
      return why === null ? [] : [{ name: rule.name, why }]
    }),
    stacks: [...stacks.ahead.keys()],
    gitLogins: [...stacks.gitLogins],
    registryLogins: [...stacks.registryLogins],
    destinations: missingFor(rules, destinations).map((each) => each.remoteName),
    ...alerts.summary,
    passwords: way.some(({ hop }) => hop.auth.kind === 'password') || Boolean(secrets.sudo),
    logins: byKey.map(({ hop }) => `${hop.user}@${hop.host}`),
    obstacle: obstacle(),
  }
  return { plan, way, rules, alerts, stacks, followsLabels, destinations, there: known }
}
