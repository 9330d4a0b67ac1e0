// A machine's own part in a swarm: making one, joining one, leaving it. Spoken with that machine's engine, swarm or not.
import { z } from 'zod'
import { AppError } from '../../../shared/errors.ts'
import type { Availability } from '../../../shared/model/node.ts'
import type { JoinRole } from '../../../shared/model/swarm.ts'
import type { Engine } from './engine.ts'
import { scrubbed } from './secretTexts.ts'
import { rawRequest } from './engineRequest.ts'
import { askJson } from './ask.ts'
import { joinError, leaveError, memberError, stillJoins } from './membershipError.ts'
import { flag, labelMap, list, oneOf, parseRecord, text } from './fields.ts'
import { waitUntil } from '../jobs/waitUntil.ts'

export interface InitOptions {
  /** Address or interface, with or without a port. */
  readonly advertiseAddr: string
  readonly listenAddr?: string | undefined
  readonly dataPathAddr?: string | undefined
  /** 0 or left out: 4789. */
  readonly dataPathPort?: number | undefined
  readonly defaultAddrPool?: readonly string[] | undefined
  /** Bits of the subnets cut from the pools. */
  readonly subnetSize?: number | undefined
  readonly autolock?: boolean | undefined
  readonly availability?: Availability | undefined
  /** A manager without quorum becomes the only one, with all it knows. */
  readonly forceNewCluster?: boolean | undefined
  /** Labels of the swarm itself. */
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
  /** How long the engine may take in all, milliseconds; it answers after 20 s and goes on by itself. */
  readonly limitMs?: number
}

/** Where an engine stands, whoever it belongs to; every engine answers this, with or without a quorum. */
export interface Standing {
  readonly name: string
  /** What tells engines apart, cloned machines excepted. */
  readonly engineId: string
  readonly state: 'inactive' | 'pending' | 'active' | 'error' | 'locked'
  readonly nodeId: string | null
  readonly nodeAddress: string
  readonly manager: boolean
  /** Known to managers only. */
  readonly swarmId: string | null
  /** Labels of the swarm itself, as far as a manager tells them. */
  readonly swarmLabels: Readonly<Record<string, string>>
  /** Why it is pending or in error, in the engine's own words but for tokens and keys. */
  readonly error: string
  /** The managers it knows, as `host:port`. */
  readonly managers: ReadonlyArray<{ readonly nodeId: string; readonly address: string }>
}

const defaultListen = '0.0.0.0:2377'
const joinLimitMs = 60_000
const lookEveryMs = 500

const infoRecord = z.object({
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
const tokensRecord = z.object({ JoinTokens: z.object({ Worker: text, Manager: text }).nullish() })

/** GET /info. @throws AppError `link.lost`, `docker.*`, `timeout`, `cancelled` */
export async function readStanding(engine: Engine, signal: AbortSignal): Promise<Standing> {
  const raw = await askJson(engine, { path: '/info', about: 'the engine itself' }, signal)
  const { ID, Name, Swarm } = parseRecord(infoRecord, raw, 'itself')
  return {
    name: Name,
    engineId: ID,
    state: Swarm?.LocalNodeState ?? 'inactive',
    nodeId: Swarm?.NodeID || null,
    nodeAddress: Swarm?.NodeAddr ?? '',
    manager: Swarm?.ControlAvailable ?? false,
    swarmId: Swarm?.Cluster?.ID || null,
    swarmLabels: Swarm?.Cluster?.Spec?.Labels ?? {},
    error: scrubbed(Swarm?.Error ?? ''),
    managers: (Swarm?.RemoteManagers ?? []).map((each) => ({ nodeId: each.NodeID, address: each.Addr })),
  }
}

/**
 * Makes a swarm with this engine as its first manager; answers its node id. POST /swarm/init.
 * @throws AppError `swarm.already`, `engine.invalid` for an address that is not one of this machine
 */
export async function initSwarm(engine: Engine, options: InitOptions, signal: AbortSignal): Promise<string> {
  const pools = options.defaultAddrPool ?? []
  const autolock = options.autolock ?? false
  const body = {
    ListenAddr: options.listenAddr ?? defaultListen,
    AdvertiseAddr: options.advertiseAddr,
    DataPathAddr: options.dataPathAddr ?? '',
    DataPathPort: options.dataPathPort ?? 0,
    // The engine takes a size without pools for a mistake.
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
    const answer = await rawRequest(
      engine,
      { method: 'POST', path: '/swarm/init', body, about: 'making a swarm' },
      signal,
    )
    return typeof answer === 'string' ? answer : ''
  } catch (error) {
    throw memberError(error, 'making a swarm')
  }
}

/**
 * Joins a swarm and waits until this engine is a working member; answers its node id. POST /swarm/join, GET /info.
 * What ends with an error leaves the engine `pending` or in `error`: it has to leave (forced) before it can try again.
 * @throws AppError `swarm.already`, `swarm.tokenRefused`, `docker.unreachable` where no manager answers, `timeout`
 */
export async function joinSwarm(engine: Engine, options: JoinOptions, signal: AbortSignal): Promise<string> {
  const limitMs = options.limitMs ?? joinLimitMs
  const deadline = Date.now() + limitMs
  await askToJoin(engine, options, signal)
  const standing = await waitUntil({
    read: () => readStanding(engine, signal),
    isDone: ({ state, nodeId }) =>
      (state === 'active' && nodeId !== null) || state === 'error' || state === 'inactive',
    intervalMs: lookEveryMs,
    timeoutMs: deadline - Date.now(),
    timeoutError: (last) => notJoined(last, limitMs),
    signal,
    attemptAfterAbort: true,
  })
  if (standing.state === 'active' && standing.nodeId !== null) return standing.nodeId
  throw joinError(standing.error || 'the engine gave up without a reason', options.remoteAddrs)
}

/**
 * Asks the engine to join: it answers once it has, or after 20 s and goes on by itself. POST /swarm/join.
 * @returns whether it has joined. @throws as joinSwarm
 */
export async function askToJoin(
  engine: Engine,
  options: Omit<JoinOptions, 'limitMs'>,
  signal: AbortSignal,
): Promise<boolean> {
  const body = {
    ListenAddr: options.listenAddr ?? defaultListen,
    AdvertiseAddr: options.advertiseAddr ?? '',
    DataPathAddr: options.dataPathAddr ?? '',
    RemoteAddrs: [...options.remoteAddrs],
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
    if (stillJoins(error)) return false
    throw joinError(error, options.remoteAddrs)
  }
}

/** The error of an engine that is not in the swarm after so many milliseconds. */
export function notJoined({ name, error }: Standing, limitMs: number): AppError {
  const why = error === '' ? '' : ` It says: ${error}`
  return new AppError('timeout', `${name} did not get into the swarm within ${limitMs / 1000} s.${why}`, {
    hint: 'Check that it reaches the managers on 2377/tcp, and they it; then try again.',
  })
}

/**
 * Takes this engine out of its swarm; one that is in none is fine. POST /swarm/leave. The swarm goes on knowing the node
 * as down until it is removed there.
 * @throws AppError `swarm.lastManager`, `swarm.quorumAtRisk` for a manager without `force`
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
    const said = leaveError(error)
    if (said.code !== 'swarm.none') throw said
  }
}

/** The token that lets machines join in this role; a secret. GET /swarm on a manager. @throws AppError `swarm.*` */
export async function readJoinToken(engine: Engine, role: JoinRole, signal: AbortSignal): Promise<string> {
  const raw = await askJson(engine, { path: '/swarm', about: 'the swarm' }, signal)
  const tokens = parseRecord(tokensRecord, raw, 'the swarm').JoinTokens
  const token = role === 'manager' ? tokens?.Manager : tokens?.Worker
  if (!token) throw new AppError('engine.failed', `The swarm gave no token to join as a ${role}.`)
  return token
}
