// Streams the full list of operations, then each change to the list. If the consumer is slow, pending
// changes are merged.
import type { CoalescedSource } from '#shared/contract/index.ts'
import type { Operation } from '#shared/state/operation.ts'
import { watchChanges } from '#core/jobs/watchChanges.ts'

export interface OperationChange {
  readonly reset: boolean
  readonly operations: Operation[]
  readonly removed: string[]
}

export interface OperationList {
  all(): Operation[]
  find(id: string): Operation | undefined
  subscribe(listener: (id: string) => void): () => void
}

export function operationChanges(list: OperationList, signal: AbortSignal): CoalescedSource<OperationChange> {
  return { [Symbol.asyncIterator]: () => read(list, signal), merge }
}

async function* read(list: OperationList, signal: AbortSignal): AsyncGenerator<OperationChange> {
  const changed = new Set<string>()
  const subscribe = (listener: () => void): (() => void) =>
    list.subscribe((id) => {
      changed.add(id)
      listener()
    })
  let first = true
  for await (const _ of watchChanges(subscribe, signal, 50)) {
    const ids = [...changed]
    changed.clear()
    if (first) {
      first = false
      yield { reset: true, operations: list.all(), removed: [] }
      continue
    }
    yield {
      reset: false,
      operations: ids.flatMap((id) => list.find(id) ?? []),
      removed: ids.filter((id) => list.find(id) === undefined),
    }
  }
}

/** Combines two changes that the client has not received yet, keeping the newer state of each operation. */
export function merge(older: OperationChange, newer: OperationChange): OperationChange {
  if (newer.reset) return newer
  const gone = new Set(newer.removed)
  const byId = new Map([...older.operations, ...newer.operations].map((each) => [each.id, each]))
  return {
    reset: older.reset,
    operations: [...byId.values()].filter(({ id }) => !gone.has(id)),
    removed: [...new Set([...older.removed, ...newer.removed])].filter((id) => !byId.has(id) || gone.has(id)),
  }
}
