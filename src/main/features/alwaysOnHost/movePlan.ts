// Plans which rules, stacks and credentials move to the always-on host, without changing anything.
import { addressOf } from '#core/dockerEndpoints/endpoint.ts'
import type { RouteCandidate } from '#core/nodeConnections/routeCandidates.ts'
import { resolveSshRoute, type RouteHop } from '#core/ssh/sshRoute.ts'
import type { AlwaysOnMove } from '#shared/state/alwaysOn.ts'
import type { AutomationState } from '#shared/state/automation.ts'
import type { Connection } from '#shared/model/connection.ts'
import type { RemoteHost } from './remoteHost.ts'
import { readRules } from './ruleHandover.ts'
import { matchDestinations, type DestinationMatch } from './matchDestinations.ts'
import { planAlerts, type AlertDeps, type AlertPlan } from './moveAlerts.ts'
import { planStacks, findBranchTrackingProblem, type PlannedStacks, type StackDeps } from './moveStacks.ts'
import { usesKeyAuth, type AccessDeps } from './authorizeHost.ts'
import { resolveDestinations } from './grantHostAccess.ts'

export type PlanDeps = StackDeps & AlertDeps & AccessDeps

export const destinationsUsedBy = (
  { actions }: Pick<AutomationState, 'actions'>,
  all: readonly DestinationMatch[],
): DestinationMatch[] =>
  all.filter(({ destination: { name } }) =>
    actions.some((each) => 'destination' in each && each.destination === name),
  )

export const findMissingDestinations = (
  rules: readonly AutomationState[],
  all: readonly DestinationMatch[],
): DestinationMatch[] =>
  all.filter(
    (each) => each.state === 'missing' && rules.some((rule) => destinationsUsedBy(rule, [each]).length > 0),
  )

/** Returns the stacks that the rule redeploys from their newest commit. */
export const stacksDeployedBy = ({ actions }: Pick<AutomationState, 'actions'>): string[] =>
  actions.flatMap((each) => (each.kind === 'stack.deployNewest' ? each.stack : []))

interface MovePlan {
  readonly plan: AlwaysOnMove
  /** The manager in use, which differs from the saved one after a failover. */
  readonly manager: Omit<RouteCandidate, 'way'>
  /** Why the host cannot be given a connection to that manager, or null. */
  readonly connectObstacle: string | null
  /** The SSH hops, with the target last. Empty if the connection does not use SSH. */
  readonly route: readonly RouteHop[]
  readonly rules: readonly AutomationState[]
  readonly alerts: AlertPlan
  readonly stacks: PlannedStacks
  readonly followsLabels: boolean
  readonly destinations: readonly DestinationMatch[]
  /** The always-on host's connection to the same cluster. */
  readonly remoteConnection: Connection | undefined
}

/** Plans the move of every cluster except the demo. */
export async function planMoves(remote: RemoteHost, deps: PlanDeps): Promise<AlwaysOnMove[]> {
  const remoteConnections = await remote.client.connections.list()
  const all = (await deps.localClient.connections.list()).filter(({ demo }) => !demo)
  return Promise.all(all.map(async (each) => (await planMove(each, remote, remoteConnections, deps)).plan))
}

export async function planMove(
  connection: Connection,
  remote: RemoteHost,
  remoteConnections: readonly Connection[],
  deps: PlanDeps,
): Promise<MovePlan> {
  const { localClient, clusters, transportDeps } = deps
  const { id, name, address } = connection
  const saved = clusters.route(id)
  const manager = saved.other ?? saved
  const { endpoint, secrets } = manager
  // Check whether the always-on host already has this cluster. Match by swarm ID, because addresses are not
  // unique. If either swarm ID is unknown, match by address; the move verifies the swarm ID later.
  const existingConnection =
    remoteConnections.find(({ swarmId }) => swarmId !== undefined && swarmId === connection.swarmId) ??
    remoteConnections.find(
      (each) =>
        endpoint.kind === 'ssh' &&
        each.address === address &&
        [each.swarmId, connection.swarmId].includes(undefined),
    )
  const { rules: all, followsLabels } = await readRules(localClient, id)
  const localDestinations = await resolveDestinations(localClient, deps)
  const destinations = matchDestinations(localDestinations, await remote.client.backups.destinations({}))
  const remoteRules =
    existingConnection === undefined ? [] : (await readRules(remote.client, existingConnection.id)).rules
  const stacks = await planStacks(connection, [...all, ...remoteRules], remote, deps)
  const hostAlerts = (await localClient.alerts.rules()).rules.flatMap(({ id: alertId, when }) =>
    when.kind === 'self' && when.what === 'host' ? alertId : [],
  )
  const getStayReason = (rule: AutomationState): string | null => {
    // Do not move a rule that belongs to a revoked or expired access token. Tokens are not copied, so the
    // always-on host would treat the rule as valid and run it.
    if (rule.problem?.code === 'tokenRevoked' || rule.problem?.code === 'tokenExpired')
      return 'This rule belongs to an access token that is no longer valid. Edit the rule to become its owner, then retry the move.'
    // A move would clear the problem, and leave the rule turned off without an alert.
    if (rule.problem?.code === 'hostForgotten')
      return `${rule.problem.text} Check the rule and turn it on first.`
    if (rule.when.kind === 'alert' && hostAlerts.includes(rule.when.rule))
      return 'This rule is triggered when the always-on host is unreachable, so it must stay on this computer.'
    const local = destinationsUsedBy(rule, destinations).find(({ state }) => state === 'local')
    if (local !== undefined)
      return `The backup destination “${local.destination.name}” is on this computer. Back up to an SSH host or to S3 instead.`
    return (
      stacksDeployedBy(rule).flatMap((stack) => findBranchTrackingProblem(stack, stacks) ?? [])[0] ?? null
    )
  }
  const rules = all.filter((rule) => !rule.fromLabels && getStayReason(rule) === null)
  const alerts = await planAlerts(rules, remote, deps)
  const route = endpoint.kind === 'ssh' ? await resolveSshRoute(endpoint, transportDeps) : []
  const keyAuthHops = route.filter(({ hop }) => usesKeyAuth(hop.auth))
  const findObstacle = (): string | null => {
    if (endpoint.kind === 'demo') return 'The demo swarm exists only on this computer'
    if (endpoint.kind !== 'ssh')
      return `The cluster is reachable only from this computer (${addressOf(endpoint)})`
    if (route.some(({ proxyCommand }) => proxyCommand !== null))
      return 'The cluster’s connection uses a ProxyCommand on this computer'
    if (
      route.some(({ hop, index }) => hop.auth.kind === 'password' && (secrets.hops[index] ?? null) === null)
    )
      return 'The cluster’s password is not stored on this computer. Connect to the cluster first'
    if (keyAuthHops.length > 0 && connection.readOnly)
      return `The cluster is read-only, so ${remote.name}’s SSH key cannot be added to the cluster’s servers`
    return keyAuthHops.length > 0 && remote.key === null
      ? `${remote.name} has no SSH key. Reinstall the Swarmdeck service on that host`
      : null
  }
  const missingDestinations = findMissingDestinations(rules, destinations)
  const plan = {
    connectionId: id,
    name,
    isThere: existingConnection !== undefined,
    rules: [...(followsLabels ? ['autoscaler labels'] : []), ...rules.map((rule) => rule.name)],
    staying: all.flatMap((rule) => {
      const why = getStayReason(rule)
      const local = destinationsUsedBy(rule, destinations).find(({ state }) => state === 'local')
      const backsUp = rule.on && rule.actions.some(({ kind }) => kind === 'backup.create')
      const backup = backsUp && local && { backup: { ruleId: rule.id, destination: local.destination.name } }
      return why === null ? [] : [{ name: rule.name, why, ...backup }]
    }),
    stacks: [...stacks.outdatedOnHost.keys()],
    gitLogins: [...stacks.gitLogins],
    registryLogins: [...stacks.registryLogins],
    destinations: missingDestinations.map((each) => each.remoteName),
    destinationLogins: missingDestinations.flatMap(({ destination: { place } }) =>
      place.kind === 'ssh' && place.endpoint.kind === 'ssh' && usesKeyAuth(place.endpoint.auth)
        ? `${place.endpoint.user}@${place.endpoint.host}`
        : [],
    ),
    ...alerts.summary,
    passwords: route.some(({ hop }) => hop.auth.kind === 'password') || Boolean(secrets.sudo),
    logins: keyAuthHops.map(({ hop }) => `${hop.user}@${hop.host}`),
    obstacle: existingConnection === undefined ? findObstacle() : null,
  }
  return {
    plan,
    manager,
    connectObstacle: findObstacle(),
    route,
    rules,
    alerts,
    stacks,
    followsLabels,
    destinations,
    remoteConnection: existingConnection,
  }
}
