// Calls for the engine itself and for its swarm.
import type { Engine, EngineRequest } from '../engine.ts'
import { rawRequest } from '../engineRequest.ts'
import { get, post, type ReadOptions } from './request.ts'

export const readInfo = (engine: Engine, signal: AbortSignal, options?: ReadOptions): Promise<unknown> =>
  get(engine, '/info', 'system information', signal, options)

export const readVersion = (engine: Engine, signal: AbortSignal, options?: ReadOptions): Promise<unknown> =>
  get(engine, '/version', 'version information', signal, options)

export const pingEngine = (engine: Engine, signal: AbortSignal, options?: ReadOptions): Promise<unknown> =>
  get(engine, '/_ping', 'Docker', signal, options)

export const inspectSwarm = (engine: Engine, signal: AbortSignal): Promise<unknown> =>
  get(engine, '/swarm', 'the swarm', signal)

export const inspectUnlockKey = (engine: Engine, signal: AbortSignal): Promise<unknown> =>
  get(engine, '/swarm/unlockkey', 'the unlock key', signal)

/** `query` must include the `version` on which the spec is based. */
export const updateSwarm = (
  engine: Engine,
  spec: unknown,
  signal: AbortSignal,
  query: NonNullable<EngineRequest['query']>,
): Promise<unknown> => post(engine, { path: '/swarm/update', query, body: spec, about: 'the swarm' }, signal)

/** Errors are not converted to AppError, so the caller must convert them. */
export const unlockManager = (engine: Engine, key: string, signal: AbortSignal): Promise<unknown> =>
  rawRequest(
    engine,
    { method: 'POST', path: '/swarm/unlock', body: { UnlockKey: key }, about: 'unlocking' },
    signal,
  )

/** Has Docker log in to a registry. Rejects with Docker's original error, which may contain the credentials. */
export const checkRegistryAuth = (
  engine: Engine,
  credentials: unknown,
  signal: AbortSignal,
): Promise<unknown> =>
  rawRequest(engine, { method: 'POST', path: '/auth', body: credentials, about: 'the registry' }, signal)
