// Calls for secrets and configs, and for code that handles several types of swarm objects alike.
import type { Engine } from '../engine.ts'
import { get, getList, pathOf, post, remove } from './request.ts'
import type { CallOptions, ListOptions, ReadOptions } from './request.ts'
import { isReservedName, RESERVED_PREFIX, USER_CONFIG_FILTER } from './internalConfigs.ts'
import { AppError } from '#shared/errors.ts'
import { getPath } from '#shared/util/json.ts'

type DataKind = 'secret' | 'config'
export type SwarmObjectKind = DataKind | 'service' | 'network'

export const listRawObjects = (
  engine: Engine,
  kind: SwarmObjectKind,
  signal: AbortSignal,
  options?: ListOptions,
): Promise<unknown[]> =>
  getList(engine, `/${kind}s`, `the ${kind}s`, signal, {
    ...options,
    ...(kind === 'config' && { filters: { ...USER_CONFIG_FILTER, ...options?.filters } }),
  })

/** Docker also accepts a name or any ID prefix. Use `inspectObject` to verify the match. */
export async function inspectObjectById(
  engine: Engine,
  kind: DataKind,
  id: string,
  signal: AbortSignal,
  options?: ReadOptions,
): Promise<unknown> {
  const raw = await get(engine, pathOf(kind, id), `${kind} ${id}`, signal, options)
  if (isInternalConfig(kind, getPath(raw, 'Spec')))
    throw new AppError('engine.notFound', `There is no config ${id}.`)
  return raw
}

export async function createRawObject(
  engine: Engine,
  kind: DataKind | 'network',
  spec: unknown,
  signal: AbortSignal,
  { about }: Required<CallOptions>,
): Promise<unknown> {
  if (isInternalConfig(kind, spec))
    throw new AppError(
      'input.invalid',
      `Config names that start with “${RESERVED_PREFIX}” are reserved for Swarmdeck.`,
      {
        hint: 'Choose another name.',
        field: 'name',
      },
    )
  return post(engine, { path: `/${kind}s/create`, body: spec, about }, signal)
}

const isInternalConfig = (kind: SwarmObjectKind, spec: unknown): boolean =>
  kind === 'config' && isReservedName(String(getPath(spec, 'Name')))

/** Fails with `engine.conflict` if `version` is no longer the object's version. */
export const updateObject = (
  engine: Engine,
  kind: DataKind | 'node',
  id: string,
  spec: unknown,
  signal: AbortSignal,
  { version, about }: { readonly version: number; readonly about: string },
): Promise<unknown> =>
  post(engine, { path: `${pathOf(kind, id)}/update`, query: { version }, body: spec, about }, signal)

export const removeObjectById = (
  engine: Engine,
  kind: SwarmObjectKind,
  id: string,
  signal: AbortSignal,
  options?: CallOptions,
): Promise<void> => remove(engine, pathOf(kind, id), `${kind} ${id}`, signal, options)
