// Notes which swarm objects a piece of work changes, because Docker's events do not say who caused them.
import { AsyncLocalStorage } from 'node:async_hooks'
import type { SwarmWrite } from '#shared/model/audit.ts'
import { recordOf, textOf } from '#shared/util/json.ts'

const listeners = new AsyncLocalStorage<(write: SwarmWrite) => void>()
const OBJECT_PATH = /^\/(service|node|secret|config|network)s\/([^/]+)(\/update)?$/

/** Reports the writes of `work`, and of the background work that it starts. */
export const trackWrites = <T>(onWrite: (write: SwarmWrite) => void, work: () => T): T =>
  listeners.run(onWrite, work)

/** Call after Docker has accepted a POST or DELETE request. */
export function reportWrite(method: 'POST' | 'DELETE', path: string, response?: unknown): void {
  const [, type, reference = '', update] = OBJECT_PATH.exec(path) ?? []
  const action = method === 'DELETE' ? 'remove' : update ? 'update' : 'create'
  const { ID, Id } = recordOf(response)
  const object = action === 'create' ? textOf(ID ?? Id) : decodeURIComponent(reference)
  if (type !== undefined && object !== '') listeners.getStore()?.({ at: Date.now(), type, action, object })
}
