// Takes a cluster to the always-on host: how it is reached, with its passwords, its stacks, and the rules that run by themselves.
import { z } from 'zod'
import { addressOf } from '../../core/endpoints/endpoint.ts'
import { configuredWay, type WayHop } from '../../core/ssh/configuredWay.ts'
import { hostKeyOf, readHostKeyRecord } from '../../core/ssh/hostKeys.ts'
import type { Client } from '../../../shared/contract/index.ts'
import { AppError } from '../../../shared/errors.ts'
import type { AlwaysOnMove } from '../../../shared/model/alwaysOn.ts'
import type { AutomationState } from '../../../shared/model/automation.ts'
import type { BackupPlace } from '../../../shared/model/backupDestination.ts'
import type { Connection, SshAuth, SshEndpoint } from '../../../shared/model/connection.ts'
import { counted } from '../../core/actions/consequence.ts'
import type { Closing, Outcome, Step } from '../../core/actions/steps.ts'
import type { Host } from '../../core/hosts/host.ts'
import type { Core } from '../../core/core.ts'
import { each as several } from '../../core/jobs/several.ts'
import type { EndpointSecrets } from '../../core/store/endpointSecrets.ts'
import { owners } from '../../core/store/secrets.ts'
import { waitUntil } from '../../core/jobs/waitUntil.ts'
import { isInterruption, withDeadline, type FarHost } from './farHost.ts'
import { readRules, type Handovers } from './handover.ts'
import { matchDestinations, type DestinationMatch } from './matchDestinations.ts'
import { moveAlerts, planAlerts, type AlertDeps, type AlertPlan } from './moveAlerts.ts'
import {
  moveStacks,
  planStacks,
  whyNotFollowed,
  whyNotRead,
  type PlannedStacks,
  type StackParts,
} from './moveStacks.ts'

export interface MoveParts extends StackParts, AlertDeps, Pick<Core, 'linkDeps' | 'openHost' | 'nodeLinks'> {
  readonly handovers: Handovers
}

/** Adds a line to the keys that a login accepts, once. */
const acceptKey = `
umask 077
key=$(cat)
file=~/.ssh/authorized_keys
mkdir -p ~/.ssh && touch "$file"
grep -qxF "$key" "$file" && exit 0
[ -z "$(tail -c 1 "$file")" ] || echo >>"$file"
printf '%s\\n' "$key" >>"$file"
`
const REQUEST_TIMEOUT_MS = 60_000
const syncedMs = 15_000
/** Repositories that the host is asked to read at the same time. */
const atOnce = 4

/** Of these destinations, those that the rule uses. */
const usedBy = ({ actions }: AutomationState, all: readonly DestinationMatch[]): DestinationMatch[] =>
  all.filter(({ destination: { name } }) =>
    actions.some((each) => 'destination' in each && each.destination === name),
  )

const missingFor = (
  rules: readonly AutomationState[],
  all: readonly DestinationMatch[],
): DestinationMatch[] =>
  all.filter((each) => each.state === 'missing' && rules.some((rule) => usedBy(rule, [each]).length > 0))

/** The stacks whose newest commit the rule deploys. */
const followedBy = ({ actions }: AutomationState): string[] =>
  actions.flatMap((each) => (each.kind === 'stack.deployNewest' ? each.stack : []))

interface Planned {
  readonly plan: AlwaysOnMove
  /** The target last; empty where it does not lead over SSH. */
  readonly way: readonly WayHop[]
  readonly rules: readonly AutomationState[]
  readonly alerts: AlertPlan
  readonly stacks: PlannedStacks
  readonly followsLabels: boolean
  readonly destinations: readonly DestinationMatch[]
  /** The same cluster there. */
  readonly there: Connection | undefined
}

export async function planMove(
  connection: Connection,
  far: FarHost,
  there: readonly Connection[],
  parts: MoveParts,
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
    if (endpoint.kind === 'demo') return 'It runs inside this program'
    if (endpoint.kind !== 'ssh') return `It is reached from this computer only (${addressOf(endpoint)})`
    if (way.some(({ proxyCommand }) => proxyCommand !== null))
      return 'It is reached through a ProxyCommand of this computer'
    if (way.some(({ hop, index }) => hop.auth.kind === 'password' && (secrets.hops[index] ?? null) === null))
      return 'Its password is not known here: connect it first'
    if (byKey.length > 0 && connection.readOnly)
      return `It is read-only: the SSH key of ${far.name} is not added to its logins`
    return byKey.length > 0 && far.key === null
      ? `${far.name} has no SSH key: install the service there again`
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

export interface Move {
  readonly steps: readonly Step[]
  readonly closing: Closing
}

/**
 * Every step but the last only adds to the host and skips what the host has, so it can be interrupted and repeated. The last
 * step hands the rules over. Errors: `input.invalid` if the cluster cannot move.
 */
export async function prepareMove(
  connection: Connection,
  host: FarHost,
  parts: MoveParts,
  options: { readonly heartbeat: boolean; readonly operationId: () => string; readonly signal: AbortSignal },
): Promise<Move> {
  const { own, store, handovers } = parts
  const swarmId =
    connection.swarmId ??
    (await own.connections.test({ id: connection.id }, { signal: options.signal })).swarmId
  if (swarmId === null)
    throw new AppError('input.invalid', `${connection.name} does not lead to a swarm manager.`, {
      hint: 'Connect to a manager, then move again.',
    })
  const planning = withDeadline(host, REQUEST_TIMEOUT_MS, options.signal)
  const there = await planning.client.connections.list()
  const planned = await planMove({ ...connection, swarmId }, planning, there, parts)
  if (planned.plan.obstacle !== null) throw new AppError('input.invalid', `${planned.plan.obstacle}.`)

  let remoteId = planned.there?.id ?? ''
  let moving = planned.rules
  let moved = 0
  let problemCount = 0
  const keepHere = (stays: (rule: AutomationState) => boolean): void => {
    moving = moving.filter((rule) => !stays(rule))
  }
  /** @param run returns the problems that do not prevent later steps */
  const step = (title: string, run: (far: FarHost, signal: AbortSignal) => Promise<string[]>): Step =>
    moveStep(title, async (signal) => {
      const problems = await run(withDeadline(host, REQUEST_TIMEOUT_MS, signal), signal)
      problemCount += problems.length
      return problems
    })

  async function connect(far: FarHost, signal: AbortSignal): Promise<string[]> {
    const verify = async (target: Parameters<Client['connections']['test']>[0]): Promise<void> => {
      const tested = await trusting(() => far.client.connections.test(target), far, parts).catch(
        (cause: unknown) => {
          if (isInterruption(cause)) throw cause
          throw new AppError('connection.notConnected', `${far.name} cannot reach it: ${saidBy(cause)}`, {
            hint: `Correct the connection on ${far.name}, then move again.`,
            cause,
          })
        },
      )
      if (tested.swarmId !== swarmId)
        throw new AppError('engine.conflict', `From ${far.name}, this address leads to another swarm.`, {
          hint: 'Use a manager address that both machines share.',
        })
    }
    const { endpoint, name, readOnly } = connection
    if (planned.there !== undefined || endpoint.kind !== 'ssh') {
      await verify({ id: remoteId })
      return []
    }
    const secrets = store.secrets.of(connection.id, endpoint)
    const limit = () => AbortSignal.any([signal, AbortSignal.timeout(REQUEST_TIMEOUT_MS)])
    const problems =
      planned.plan.logins.length > 0 ? await letIn(connection, planned.way, secrets, far, parts, limit()) : []
    const draft = { name, readOnly, endpoint: farEndpoint(endpoint, planned.way, secrets) }
    try {
      await verify(draft)
    } catch (error) {
      if (!(error instanceof AppError) || error.code !== 'connection.notConnected') throw error
      // An unreachable connection is saved, so that it can be corrected on the host.
      await far.client.connections.add(draft)
      const message = [error.message, ...problems].join('\n')
      throw new AppError(error.code, message, { hint: error.hint, cause: error })
    }
    remoteId = (await far.client.connections.add(draft)).id
    await trustNodes(remoteId, far, parts, limit())
    return problems
  }

  async function copyDestinations(far: FarHost): Promise<string[]> {
    const problems: string[] = []
    for (const match of missingFor(moving, planned.destinations))
      await addDestination(match, far, parts).catch((error: unknown) => {
        if (isInterruption(error)) throw error
        keepHere((rule) => usedBy(rule, [match]).length > 0)
        problems.push(
          `${far.name} cannot use ${match.destination.name}, so its rules stay here: ${saidBy(error)}`,
        )
      })
    return problems
  }

  async function copyStacks(far: FarHost): Promise<string[]> {
    const unmoved = await moveStacks(planned.stacks, remoteId, far, parts)
    const unread = new Map<string, string>()
    const followed = [...new Set(moving.flatMap(followedBy))].filter((stack) => !unmoved.has(stack))
    await several(followed, atOnce, async (stack) => {
      const why = await whyNotRead(stack, planned.stacks, far)
      if (why !== null) unread.set(stack, why)
    })
    keepHere((rule) => followedBy(rule).some((stack) => unmoved.has(stack) || unread.has(stack)))
    return [
      ...[...unmoved].map(([stack, why]) => `${stack} and its rules stay here. ${why}`),
      ...[...unread].map(([stack, why]) => `The rule that deploys ${stack} stays here. ${why}`),
    ]
  }

  async function copyAlerts(far: FarHost): Promise<string[]> {
    const disabled = await moveAlerts(planned.alerts, far)
    const problems = moving.flatMap(({ name, when }) =>
      when.kind === 'alert' && disabled.has(when.rule)
        ? `“${name}” stays here, because the alert rule that triggers it is turned off on ${far.name}.`
        : [],
    )
    keepHere(({ when }) => when.kind === 'alert' && disabled.has(when.rule))
    return problems
  }

  async function handOver(far: FarHost): Promise<string[]> {
    const result = await handovers.start(options.operationId(), far, {
      connectionId: connection.id,
      remoteId,
      ruleIds: moving.map(({ id }) => id),
      destinations: Object.fromEntries(
        planned.destinations.map(({ destination, remoteName }) => [destination.name, remoteName]),
      ),
      followsLabels: planned.followsLabels,
      heartbeat: options.heartbeat && planned.plan.heartbeat === 'moves',
    })
    moved = result.moved
    return result.problems
  }

  const summary = (): string => `${counted(moved, 'rule')} moved to ${host.name}`
  return {
    steps: [
      // A node that the host cannot log in to does not keep the cluster from working there.
      moveStep(
        `Connect ${host.name} to the cluster`,
        (signal) => connect(withDeadline(host, REQUEST_TIMEOUT_MS, signal), signal),
        'done',
      ),
      ...(planned.plan.destinations.length > 0 ? [step('Copy backup destinations', copyDestinations)] : []),
      step('Copy stacks and credentials', copyStacks),
      step('Copy alert channels and alert rules', copyAlerts),
      step('Hand over the rules', handOver),
    ],
    closing: {
      done: () =>
        problemCount === 0
          ? summary()
          : { state: 'failed', detail: `${summary()}, with ${counted(problemCount, 'problem')}` },
      standing: () =>
        handovers.describe(connection.id) ?? (moved === 0 ? 'The rules stay on this computer' : summary()),
    },
  }
}

/**
 * @param run returns the problems that do not prevent later steps
 * @param withProblems the state of the step if there are any
 */
export const moveStep = (
  title: string,
  run: (signal: AbortSignal) => Promise<string[]>,
  withProblems: 'done' | 'failed' = 'failed',
): Step => ({
  title,
  async *take(_, signal) {
    yield { detail: '' }
    return await run(signal).then(
      (problems): Outcome => ({
        state: problems.length === 0 ? 'done' : withProblems,
        detail: problems.join('\n'),
      }),
      (error: unknown): Outcome => {
        if (signal.aborted) return { state: 'stopped' }
        throw error
      },
    )
  },
})

/** The location without this computer's SSH aliases and keys. */
async function remotePlace(
  place: BackupPlace,
  secrets: EndpointSecrets,
  { linkDeps }: MoveParts,
): Promise<BackupPlace> {
  if (place.kind !== 'ssh' || place.endpoint.kind !== 'ssh') return place
  const way = await configuredWay(place.endpoint, linkDeps)
  return { ...place, endpoint: farEndpoint(place.endpoint, way, secrets) }
}

/** The host tries it before it keeps it. Its SSH key is not added there: it has to be accepted already. */
async function addDestination(
  { destination: { name, place, encrypted }, remoteName }: DestinationMatch,
  far: FarHost,
  parts: MoveParts,
): Promise<void> {
  const { secrets } = parts.store
  const owner = owners.destination(name)
  const passphrase = secrets.one(owners.destinationPassphrase(name)) ?? undefined
  if (encrypted && passphrase === undefined)
    throw new AppError('input.invalid', 'Its passphrase is not known here.')
  const draft = { name: remoteName, place, passphrase, isNew: true }
  const there =
    place.kind === 'ssh'
      ? { place: await remotePlace(place, secrets.of(owner, place.endpoint), parts) }
      : { secretKey: secrets.one(owner) ?? undefined }
  await trusting(() => far.client.backups.saveDestination({ ...draft, ...there }), far, parts)
}

/** With a key of this computer, which the host does not get: it has one of its own. */
const isByKey = ({ kind }: SshAuth): boolean => kind === 'auto' || kind === 'agent' || kind === 'key'

/** The same way without what only this computer knows: its aliases and its keys. */
function farEndpoint(endpoint: SshEndpoint, way: readonly WayHop[], secrets: EndpointSecrets): SshEndpoint {
  const hops = way.map(({ hop, host, port, index }) => ({
    ...hop,
    host,
    port,
    auth: isByKey(hop.auth)
      ? ({ kind: 'auto' } as const)
      : hop.auth.kind === 'password'
        ? ({ kind: 'password', password: secrets.hops[index] ?? null } as const)
        : hop.auth,
  }))
  const target = hops.at(-1) ?? endpoint
  const { host, port, user, auth, hostKey } = target
  const sudoPassword = secrets.sudo ?? undefined
  return { ...endpoint, host, port, user, auth, hostKey, jump: hops.slice(0, -1), sudoPassword }
}

const unknownKey = z.object({
  host: z.string(),
  port: z.number(),
  gate: z.string().optional(),
  key: z.string(),
})

/** Lets the host trust a machine's key that it does not know, where this computer knows it. */
async function trustKnown(error: unknown, far: FarHost, { linkDeps }: MoveParts): Promise<boolean> {
  if (!(error instanceof AppError) || error.code !== 'ssh.hostKeyUnknown') return false
  const { data: at } = unknownKey.safeParse(error.details)
  if (at === undefined) return false
  const pinned = linkDeps.pinnedElsewhere?.(at.host, at.port) ?? []
  const record = await readHostKeyRecord(at, linkDeps, pinned)
  const key = hostKeyOf(Buffer.from(at.key.split(' ')[1] ?? '', 'base64'))
  if (record.verdict(key).kind !== 'known') return false
  await far.client.connections.trustHostKey({ ...at, remember: 'app' })
  return true
}

/** Tries a way from there, one unknown host key after the other. */
async function trusting<T>(attempt: () => Promise<T>, far: FarHost, parts: MoveParts): Promise<T> {
  for (;;) {
    try {
      return await attempt()
    } catch (error) {
      if (!(await trustKnown(error, far, parts))) throw error
    }
  }
}

/** Other nodes have host keys of their own. What is not known here either is asked for on the Nodes page there. */
async function trustNodes(
  connectionId: string,
  far: FarHost,
  parts: MoveParts,
  signal: AbortSignal,
): Promise<void> {
  const test = () => far.client.nodes.testLink({ connectionId }, { signal })
  try {
    // The host has only just connected, so it may not know the nodes yet.
    const links = await waitUntil({
      read: test,
      isDone: ({ length }) => length > 0,
      intervalMs: 500,
      signal,
      attemptAfterAbort: true,
    })
    const failed = links.flatMap(({ state }) => (state.state === 'failed' ? [state.error] : []))
    const trusted = await Promise.all(failed.map((error) => trustKnown(AppError.fromData(error), far, parts)))
    if (trusted.includes(true)) await test()
  } catch (error) {
    parts.linkDeps.log('info', 'The links to nodes could not be tested on the always-on host', {
      error: String(error),
    })
  }
}

/** Adds the key of the host to each login on the way, and on all nodes. @returns where that did not work */
async function letIn(
  { id, endpoint }: Connection,
  way: readonly WayHop[],
  secrets: EndpointSecrets,
  { key, name }: FarHost,
  { clusters, openHost, nodeLinks }: MoveParts,
  signal: AbortSignal,
): Promise<string[]> {
  if (key === null || endpoint.kind !== 'ssh') return []
  const accept = async (host: Host): Promise<void> => {
    await (await host.shell(signal)).must(acceptKey, { signal, input: key })
  }
  const onWay = way.flatMap(({ hop, index }, at) => {
    if (!isByKey(hop.auth)) return []
    // Those of the configuration find their own way there.
    const before = way.slice(0, at).filter((each) => each.index <= endpoint.jump.length)
    const jump = index > endpoint.jump.length ? [] : before.map((each) => each.hop)
    const known = [index, ...before.map((each) => each.index)].map((each) => secrets.hops[each] ?? null)
    const reach = async (): Promise<void> => {
      const host = openHost({ ...endpoint, ...hop, jump }, { hops: known })
      try {
        await accept(host)
      } finally {
        await host.close()
      }
    }
    return [{ where: hop.host, reach }]
  })
  const soon = AbortSignal.any([signal, AbortSignal.timeout(syncedMs)])
  const picture = await clusters
    .get(id)
    .feed.synced(soon)
    .catch(() => null)
  const onNodes = [...(picture?.nodes.values() ?? [])].map((node) => ({
    where: node.hostname,
    reach: async () => accept(await nodeLinks.host(id, node.id, signal)),
  }))
  const tried = await Promise.all(
    [...onWay, ...onNodes].map(({ where, reach }) =>
      reach().then(
        () => [],
        (error: unknown) => [`The key of ${name} was not added to ${where}: ${saidBy(error)}`],
      ),
    ),
  )
  const missed =
    picture === null ? [`Its nodes are out of reach: they do not accept the key of ${name} yet`] : []
  return [...tried.flat(), ...missed]
}

const saidBy = (error: unknown): string => (error instanceof Error ? error.message : String(error))
