// Creates, joins and leaves a swarm. These requests go directly to Docker on the affected server, not to a
// manager, because that server may not be part of a swarm.
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import type { Availability } from '#shared/model/swarm/node.ts'
import type { JoinRole } from '#shared/model/swarm/swarm.ts'
import type { Engine } from '../engine.ts'
import { redactSwarmSecrets } from '../redactSecrets.ts'
import { rawRequest } from '../engineRequest.ts'
import { toJoinError, toLeaveError, toMembershipError, isStillJoining } from './membershipError.ts'
import { flag, labelMap, list, oneOf, parseRecord, text } from '../fieldSchemas.ts'
import { waitUntil } from '../../jobs/waitUntil.ts'
import { readInfo, inspectSwarm } from '../api/system.ts'
import { withPort } from './savedSwarmAddresses.ts'

export interface InitOptions {
  /** Address or interface, with or without a port. */
  readonly advertiseAddr?: string | undefined
  readonly listenAddr?: string | undefined
  readonly dataPathAddr?: string | undefined
  /** Defaults to 4789 if 0 or omitted. */
  readonly dataPathPort?: number | undefined
  readonly defaultAddrPool?: readonly string[] | undefined
  /** The prefix length of subnets allocated from the pools. */
  readonly subnetSize?: number | undefined
  readonly autolock?: boolean | undefined
  readonly availability?: Availability | undefined
  /** Recovers from a lost quorum by making this node the only manager. The swarm state is preserved. */
  readonly forceNewCluster?: boolean | undefined
  /** Labels for the swarm, not the node. */
  readonly labels?: Readonly<Record<string, string>> | undefined
}

export interface JoinOptions {
  /** Managers, each `host` or `host:port`. */
  readonly remoteAddrs: readonly string[]
  readonly joinToken: string
  readonly advertiseAddr?: string | undefined
  readonly listenAddr?: string | undefined
  readonly dataPathAddr?: string | undefined
  readonly availability?: Availability | undefined
  /** Timeout for the whole join. Docker responds within 20 s but may continue joining in the background. */
  readonly limitMs?: number
}

/** An engine's swarm status, which is available even without a quorum. */
export interface SwarmMembership {
  readonly name: string
  /** Unique per engine, except on cloned servers. */
  readonly engineId: string
  readonly state: 'inactive' | 'pending' | 'active' | 'error' | 'locked'
  readonly nodeId: string | null
  readonly nodeAddress: string
  readonly manager: boolean
  /** Only managers report the swarm ID. */
  readonly swarmId: string | null
  /** Only managers report the swarm labels. */
  readonly swarmLabels: Readonly<Record<string, string>>
  /** Docker's reason for the `pending` or `error` state, with tokens and keys redacted. */
  readonly error: string
  /** The managers known to this node. Addresses are `host:port`. */
  readonly managers: ReadonlyArray<{ readonly nodeId: string; readonly address: string }>
}

const DEFAULT_LISTEN_ADDRESS = '0.0.0.0:2377'
const JOIN_TIMEOUT_MS = 60_000
const POLL_INTERVAL_MS = 500

const infoSchema = z.object({
  ID: text,
  Name: text,
  Swarm: z
    .object({
      NodeID: text,
      NodeAddr: text,
      LocalNodeState: oneOf(['inactive', 'pending', 'active', 'error', 'locked'], 'inactive'),
      ControlAvailable: flag,
      Error: text,
      RemoteManagers: list(z.object({ NodeID: text, Addr: text })),
      Cluster: z.object({ ID: text, Spec: z.object({ Labels: labelMap }).nullish() }).nullish(),
    })
    .nullish(),
})
const joinTokensSchema = z.object({ JoinTokens: z.object({ Worker: text, Manager: text }).nullish() })

/**
 * Reads the engine's swarm status from `GET /info`.
 * @throws AppError `link.lost`, `docker.*`, `timeout`, `cancelled`
 */
export async function readMembership(engine: Engine, signal: AbortSignal): Promise<SwarmMembership> {
  const raw = await readInfo(engine, signal)
  const { ID, Name, Swarm } = parseRecord(infoSchema, raw, 'system information')
  return {
    name: Name,
    engineId: ID,
    state: Swarm?.LocalNodeState ?? 'inactive',
    nodeId: Swarm?.NodeID || null,
    nodeAddress: Swarm?.NodeAddr ?? '',
    manager: Swarm?.ControlAvailable ?? false,
    swarmId: Swarm?.Cluster?.ID || null,
    swarmLabels: Swarm?.Cluster?.Spec?.Labels ?? {},
    error: redactSwarmSecrets(Swarm?.Error ?? ''),
    managers: (Swarm?.RemoteManagers ?? []).map((each) => ({ nodeId: each.NodeID, address: each.Addr })),
  }
}

/**
 * Creates a swarm with this engine as its first manager (POST /swarm/init) and returns the node ID.
 * @throws AppError `swarm.already` if the engine is already in a swarm, or `engine.invalid` if the address
 * does not belong to this server
 */
export async function initSwarm(engine: Engine, options: InitOptions, signal: AbortSignal): Promise<string> {
  const pools = options.defaultAddrPool ?? []
  const autolock = options.autolock ?? false
  const body = {
    ListenAddr: options.listenAddr ?? DEFAULT_LISTEN_ADDRESS,
    AdvertiseAddr: options.advertiseAddr ?? '',
    DataPathAddr: options.dataPathAddr ?? '',
    DataPathPort: options.dataPathPort ?? 0,
    // Docker rejects a subnet size without address pools.
    ...(pools.length === 0 ? {} : { DefaultAddrPool: [...pools] }),
    ...(options.subnetSize === undefined ? {} : { SubnetSize: options.subnetSize }),
    ForceNewCluster: options.forceNewCluster ?? false,
    Availability: options.availability ?? 'active',
    AutoLockManagers: autolock,
    Spec: {
      ...(options.labels === undefined ? {} : { Labels: options.labels }),
      ...(autolock ? { EncryptionConfig: { AutoLockManagers: true } } : {}),
    },
  }
  try {
    const response = await rawRequest(
      engine,
      { method: 'POST', path: '/swarm/init', body, about: 'creating a swarm' },
      signal,
    )
    return typeof response === 'string' ? response : ''
  } catch (error) {
    throw toMembershipError(error, 'creating a swarm')
  }
}

/**
 * Joins a swarm, waits until the node is active and returns the node ID. After a failed join, the engine
 * stays in the `pending` or `error` state. It must leave the swarm with `force` before it can try again.
 * @throws AppError `docker.unreachable` if no manager responds. Also throws AppError `swarm.already`,
 * `swarm.tokenRefused` or `timeout`.
 */
export async function joinSwarm(engine: Engine, options: JoinOptions, signal: AbortSignal): Promise<string> {
  const limitMs = options.limitMs ?? JOIN_TIMEOUT_MS
  const deadline = Date.now() + limitMs
  await requestJoin(engine, options, signal)
  const membership = await waitUntil({
    read: () => readMembership(engine, signal),
    isDone: ({ state, nodeId }) =>
      (state === 'active' && nodeId !== null) || state === 'error' || state === 'inactive',
    intervalMs: POLL_INTERVAL_MS,
    timeoutMs: deadline - Date.now(),
    timeoutError: (last) => createJoinTimeoutError(last, limitMs),
    signal,
    attemptAfterAbort: true,
  })
  if (membership.state === 'active' && membership.nodeId !== null) return membership.nodeId
  throw toJoinError(membership.error || 'Docker stopped without giving a reason', options.remoteAddrs)
}

/**
 * Sends POST /swarm/join. Docker responds when the node has joined. If joining takes longer than 20 s,
 * Docker responds anyway and continues in the background.
 * @returns whether the join has completed
 * @throws the same errors as joinSwarm
 */
export async function requestJoin(
  engine: Engine,
  options: Omit<JoinOptions, 'limitMs'>,
  signal: AbortSignal,
): Promise<boolean> {
  const body = {
    ListenAddr: options.listenAddr ?? DEFAULT_LISTEN_ADDRESS,
    AdvertiseAddr: options.advertiseAddr ?? '',
    DataPathAddr: options.dataPathAddr ?? '',
    RemoteAddrs: options.remoteAddrs.map(withPort),
    JoinToken: options.joinToken,
    Availability: options.availability ?? 'active',
  }
  try {
    await rawRequest(
      engine,
      { method: 'POST', path: '/swarm/join', body, about: 'joining the swarm' },
      signal,
    )
    return true
  } catch (error) {
    if (isStillJoining(error)) return false
    throw toJoinError(error, options.remoteAddrs)
  }
}

export function createJoinTimeoutError({ name, error }: SwarmMembership, limitMs: number): AppError {
  const reason = error === '' ? '' : ` Docker reports: ${error}`
  return new AppError('timeout', `${name} did not join the swarm within ${limitMs / 1000} s.${reason}`, {
    hint: 'Check that this server and the managers can reach each other on 2377/tcp, then try again.',
  })
}

/**
 * Sends POST /swarm/leave, and also succeeds if the engine is not in a swarm. The swarm lists the node as down
 * until a manager removes it.
 * @throws AppError `swarm.lastManager` or `swarm.quorumAtRisk` if a manager tries to leave without `force`
 */
export async function leaveSwarm(
  engine: Engine,
  options: { readonly force: boolean },
  signal: AbortSignal,
): Promise<void> {
  try {
    await rawRequest(
      engine,
      {
        method: 'POST',
        path: '/swarm/leave',
        query: options.force ? { force: 1 } : {},
        about: 'leaving the swarm',
      },
      signal,
    )
  } catch (error) {
    const appError = toLeaveError(error)
    if (appError.code !== 'swarm.none') throw appError
  }
}

/**
 * Reads the join token for a role. `engine` must be a manager. Treat the result as a secret.
 * @throws AppError `swarm.*`
 */
export async function readJoinToken(engine: Engine, role: JoinRole, signal: AbortSignal): Promise<string> {
  const raw = await inspectSwarm(engine, signal)
  const tokens = parseRecord(joinTokensSchema, raw, 'the swarm').JoinTokens
  const token = role === 'manager' ? tokens?.Manager : tokens?.Worker
  if (!token) throw new AppError('engine.failed', `The swarm did not return a ${role} join token.`)
  return token
}
