import type { Engine } from '../engine.ts'
import { get, getList, pathOf, remove } from './request.ts'
import type { CallOptions } from './request.ts'

export const listRawNodes = (engine: Engine, signal: AbortSignal): Promise<unknown[]> =>
  getList(engine, '/nodes', 'the nodes', signal)

/** Docker also accepts a hostname or any ID prefix. Use `inspectNode` to verify the match. */
export const inspectNodeById = (engine: Engine, id: string, signal: AbortSignal): Promise<unknown> =>
  get(engine, pathOf('node', id), `node ${id}`, signal)

export const deleteNode = (
  engine: Engine,
  id: string,
  signal: AbortSignal,
  { force, ...options }: CallOptions & { readonly force: boolean },
): Promise<void> =>
  remove(engine, pathOf('node', id), `node ${id}`, signal, { ...options, ...(force && { force: 1 }) })
