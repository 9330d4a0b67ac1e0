import { z } from 'zod'
import type { Engine } from '../engine.ts'
import { list, parseRecord } from '../fieldSchemas.ts'
import { get, pathOf, post, remove } from './request.ts'
import type { CallOptions, ListOptions, ReadOptions } from './request.ts'

const listResponse = z.object({ Volumes: list(z.unknown()) })

export async function listVolumes(
  engine: Engine,
  signal: AbortSignal,
  options: ListOptions = {},
): Promise<unknown[]> {
  const { about = 'the volumes' } = options
  return parseRecord(listResponse, await get(engine, '/volumes', about, signal, options), about).Volumes
}

export const inspectRawVolume = (
  engine: Engine,
  name: string,
  signal: AbortSignal,
  options?: ReadOptions,
): Promise<unknown> => get(engine, pathOf('volume', name), `volume ${name}`, signal, options)

export const createVolume = (
  engine: Engine,
  spec: Readonly<Record<string, unknown>> & { readonly Name: string },
  signal: AbortSignal,
): Promise<unknown> =>
  post(engine, { path: '/volumes/create', body: spec, about: `volume ${spec.Name}` }, signal)

export const removeVolume = (
  engine: Engine,
  name: string,
  signal: AbortSignal,
  options?: CallOptions,
): Promise<void> => remove(engine, pathOf('volume', name), `volume ${name}`, signal, options)
