// Image references are not URL-encoded, because Docker's routes accept their slashes and colons.
import type { IncomingMessage } from 'node:http'
import type { Engine } from '../engine.ts'
import { requestStream } from '../readRequests.ts'
import { get, getList, post, remove } from './request.ts'
import type { CallOptions, ListOptions, ReadOptions } from './request.ts'

export const listImages = (engine: Engine, signal: AbortSignal, options?: ListOptions): Promise<unknown[]> =>
  getList(engine, '/images/json', 'the images', signal, options)

export const inspectImage = (
  engine: Engine,
  image: string,
  signal: AbortSignal,
  options?: ReadOptions,
): Promise<unknown> => get(engine, `/images/${image}/json`, `image ${image}`, signal, options)

export const tagImage = (
  engine: Engine,
  image: string,
  signal: AbortSignal,
  { about, ...query }: { readonly about: string; readonly repo: string; readonly tag?: string },
): Promise<unknown> => post(engine, { path: `/images/${image}/tag`, query, about }, signal)

export const removeImage = (
  engine: Engine,
  image: string,
  signal: AbortSignal,
  { force = false, ...options }: CallOptions & { readonly force?: boolean } = {},
): Promise<void> =>
  remove(engine, `/images/${image}`, `image ${image}`, signal, { ...options, ...(force && { force: 1 }) })

/** Returns the output of `docker save`. The caller must destroy the stream or abort the signal. */
export const readImageArchive = (
  engine: Engine,
  image: string,
  signal: AbortSignal,
): Promise<IncomingMessage> =>
  requestStream(engine, { path: `/images/${image}/get`, about: 'the image' }, signal)

export const pruneBuildCache = (
  engine: Engine,
  signal: AbortSignal,
  { all, hours, about }: { readonly all: boolean; readonly hours: number; readonly about: string },
): Promise<unknown> =>
  post(engine, { path: '/build/prune', query: { all, filters: { until: [`${hours}h`] } }, about }, signal)
