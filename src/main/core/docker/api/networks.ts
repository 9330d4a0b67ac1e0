import type { Engine } from '../engine.ts'
import { get, getList, pathOf, post, remove } from './request.ts'
import type { CallOptions, ListOptions, ReadOptions } from './request.ts'

export const listRawNetworks = (
  engine: Engine,
  signal: AbortSignal,
  options?: ListOptions,
): Promise<unknown[]> => getList(engine, '/networks', 'the networks', signal, options)

/** Docker also accepts a name or any ID prefix. Use `inspectNetwork` to verify the match. */
export const inspectNetworkById = (
  engine: Engine,
  id: string,
  signal: AbortSignal,
  options?: ReadOptions & { readonly scope?: 'swarm'; readonly verbose?: boolean },
): Promise<unknown> => get(engine, pathOf('network', id), `network ${id}`, signal, options)

export const createNetwork = (
  engine: Engine,
  spec: Readonly<Record<string, unknown>> & { readonly Name: string },
  signal: AbortSignal,
): Promise<unknown> =>
  post(engine, { path: '/networks/create', body: spec, about: `network ${spec.Name}` }, signal)

export const removeNetwork = (
  engine: Engine,
  id: string,
  signal: AbortSignal,
  options?: CallOptions,
): Promise<void> => remove(engine, pathOf('network', id), `network ${id}`, signal, options)
