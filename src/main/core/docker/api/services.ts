import { z } from 'zod'
import type { Engine, EngineRequest } from '../engine.ts'
import { list, parseRecord, text } from '../fieldSchemas.ts'
import { get, getList, pathOf, post, remove } from './request.ts'
import type { CallOptions, ListOptions, ReadOptions } from './request.ts'

const createResponse = z.object({ ID: z.string(), Warnings: list(z.string()), Warning: text })
const updateResponse = z.object({ Warnings: list(z.string()) })

interface WriteOptions {
  readonly about: string
  readonly registryAuth?: string | undefined
}

export const listServices = (
  engine: Engine,
  signal: AbortSignal,
  options?: ListOptions & { readonly status?: boolean },
): Promise<unknown[]> => getList(engine, '/services', 'the services', signal, options)

/** Docker also accepts a name or any ID prefix. Use `inspectService` for a reference that a user entered. */
export const inspectServiceById = (
  engine: Engine,
  id: string,
  signal: AbortSignal,
  options?: ReadOptions,
): Promise<unknown> => get(engine, pathOf('service', id), `service ${id}`, signal, options)

export async function createService(
  engine: Engine,
  spec: unknown,
  signal: AbortSignal,
  options: WriteOptions,
): Promise<{ readonly id: string; readonly warnings: string[] }> {
  const response = await post(engine, { path: '/services/create', body: spec, ...options }, signal)
  const { ID, Warnings, Warning } = parseRecord(createResponse, response, options.about)
  return { id: ID, warnings: Warning === '' ? Warnings : [...Warnings, Warning] }
}

/** Returns Docker's warnings. `query` must include the `version` on which the spec is based. */
export async function updateService(
  engine: Engine,
  id: string,
  spec: unknown,
  signal: AbortSignal,
  options: WriteOptions & Required<Pick<EngineRequest, 'query'>> & Pick<EngineRequest, 'replacedSpec'>,
): Promise<string[]> {
  const request = { path: `${pathOf('service', id)}/update`, body: spec, ...options }
  return updateResponse.safeParse(await post(engine, request, signal)).data?.Warnings ?? []
}

export const removeService = (
  engine: Engine,
  id: string,
  signal: AbortSignal,
  options?: CallOptions,
): Promise<void> => remove(engine, pathOf('service', id), `service ${id}`, signal, options)

export const listTasks = (engine: Engine, signal: AbortSignal, options?: ListOptions): Promise<unknown[]> =>
  getList(engine, '/tasks', 'the tasks', signal, options)

export const inspectTask = (
  engine: Engine,
  id: string,
  signal: AbortSignal,
  options?: ReadOptions,
): Promise<unknown> => get(engine, pathOf('task', id), `task ${id}`, signal, options)
