import type { IncomingMessage } from 'node:http'
import type { Engine, EngineRequest } from '../engine.ts'
import { requestStream } from '../readRequests.ts'
import { get, getList, pathOf, post, remove } from './request.ts'
import type { CallOptions, ListOptions, ReadOptions } from './request.ts'

export const listContainers = (
  engine: Engine,
  signal: AbortSignal,
  options?: ListOptions & { readonly all?: boolean; readonly size?: boolean },
): Promise<unknown[]> => getList(engine, '/containers/json', 'the containers', signal, options)

export const inspectContainer = (
  engine: Engine,
  id: string,
  signal: AbortSignal,
  options?: ReadOptions,
): Promise<unknown> => get(engine, `${pathOf('container', id)}/json`, 'a container', signal, options)

export const controlContainer = (
  engine: Engine,
  id: string,
  command: 'start' | 'stop' | 'kill' | 'pause' | 'unpause' | 'wait',
  signal: AbortSignal,
  options: Pick<EngineRequest, 'about' | 'query'>,
): Promise<unknown> => post(engine, { path: `${pathOf('container', id)}/${command}`, ...options }, signal)

/** `v` also removes the container's anonymous volumes. */
export const deleteContainer = (
  engine: Engine,
  id: string,
  signal: AbortSignal,
  options?: CallOptions & { readonly force?: boolean; readonly v?: boolean },
): Promise<void> => remove(engine, pathOf('container', id), 'a container', signal, options)

/** Returns a file or folder as a tar stream. The caller must destroy the stream or abort the signal. */
export const readContainerArchive = (
  engine: Engine,
  id: string,
  signal: AbortSignal,
  { path, about }: { readonly path: string; readonly about: string },
): Promise<IncomingMessage> =>
  requestStream(engine, { path: `${pathOf('container', id)}/archive`, query: { path }, about }, signal)
