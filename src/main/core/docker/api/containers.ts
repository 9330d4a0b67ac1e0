import type { IncomingMessage } from 'node:http'
import { z } from 'zod'
import type { Engine, EngineRequest } from '../engine.ts'
import { parseRecord } from '../fieldSchemas.ts'
import { finishRequest } from '../finishRequestAfterAbort.ts'
import { requestJson, requestStream } from '../readRequests.ts'
import { get, getList, pathOf, post, remove } from './request.ts'
import type { CallOptions, ListOptions, ReadOptions } from './request.ts'

const createResponse = z.object({ Id: z.string() })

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

/** Lists the paths that differ from the image. Mounts are not searched. */
export async function listContainerChanges(
  engine: Engine,
  id: string,
  signal: AbortSignal,
): Promise<unknown> {
  const changes = await get(
    engine,
    `${pathOf('container', id)}/changes`,
    'the changes of a container',
    signal,
  )
  // Docker sends `null` if there are none, which the client library leaves unparsed.
  return Buffer.isBuffer(changes) && changes.toString().trim() === 'null' ? [] : changes
}

/** Does not pull the image. Returns the ID even if `signal` aborts, so that the caller can remove the container. */
export async function createContainerWithoutPull(
  engine: Engine,
  body: unknown,
  signal: AbortSignal,
  { about, name }: { readonly about: string; readonly name?: string | undefined },
): Promise<string> {
  const query: Record<string, string> = name === undefined ? {} : { name }
  const request = { path: '/containers/create', query, body, about }
  const response = await finishRequest(signal, (requestSignal) => post(engine, request, requestSignal))
  return parseRecord(createResponse, response, about).Id
}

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

/** Returns the last lines of stdout and stderr in Docker's multiplexed format. */
export const readContainerLogs = (
  engine: Engine,
  id: string,
  signal: AbortSignal,
  options: Required<CallOptions> & { readonly tail: number },
): Promise<unknown> => {
  const parameters = { stdout: true, stderr: true, ...options, noTimeout: true }
  return get(engine, `${pathOf('container', id)}/logs`, options.about, signal, parameters)
}

/** Returns one sample at once, without waiting for a second one. */
export const readContainerSample = (
  engine: Engine,
  id: string,
  signal: AbortSignal,
  { about }: Required<CallOptions>,
): Promise<unknown> =>
  requestJson(
    engine,
    { path: `${pathOf('container', id)}/stats`, query: { stream: false, 'one-shot': true }, about },
    signal,
  )

export const listContainerProcesses = (
  engine: Engine,
  id: string,
  signal: AbortSignal,
  options: CallOptions & { readonly ps_args?: string },
): Promise<unknown> => get(engine, `${pathOf('container', id)}/top`, 'a container', signal, options)

/** Returns the ID of the exec instance. */
export async function createExec(
  engine: Engine,
  id: string,
  body: unknown,
  signal: AbortSignal,
): Promise<string> {
  const request = { path: `${pathOf('container', id)}/exec`, body, about: 'container' }
  return parseRecord(createResponse, await post(engine, request, signal), request.about).Id
}

export const inspectRawExec = (
  engine: Engine,
  id: string,
  signal: AbortSignal,
  options?: ReadOptions,
): Promise<unknown> => get(engine, `/exec/${id}/json`, 'this command', signal, options)
