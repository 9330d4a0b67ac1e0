// Keeps unsaved form input across closed windows, restarts and crashes.
import type { Caller, Handlers } from '#shared/contract/index.ts'
import type { Core } from '#core/core.ts'
import type { Operations } from '../operations/index.ts'
import { DraftStore } from './draftStore.ts'

/** The desktop app and the browser host's start token have no token ID. */
const tokenOf = ({ access }: Caller): string => access?.id ?? 'start'

export function createDraftsFeature(
  { deps, store, clusters }: Core,
  { operations }: { readonly operations: Pick<Operations, 'find' | 'subscribe'> },
) {
  const drafts = new DraftStore(store.secrets, (id) => clusters.all().some((each) => each.id === id))
  const removeIfApplied = async (operation: string): Promise<void> => {
    if (operations.find(operation)?.state === 'converged') await drafts.removeApplied(operation)
  }
  const unsubscribe = operations.subscribe((id) => {
    removeIfApplied(id).catch((error: unknown) => deps.log('warn', 'A draft could not be deleted', { error }))
  })
  const handlers: Handlers['drafts'] = {
    list: ({ connectionId }, { caller }) => drafts.list(connectionId, tokenOf(caller)),
    get: (id, { caller }) => drafts.get(id, tokenOf(caller)),
    save: async (draft, { caller }) => {
      const result = await drafts.save(draft, tokenOf(caller))
      if (draft.operation !== null) await removeIfApplied(draft.operation)
      return result
    },
    remove: (id, { caller }) => drafts.remove(id, tokenOf(caller)),
  }
  return {
    handlers: { drafts: handlers },
    countUnsaved: () => drafts.countUnsaved(),
    close: () => {
      unsubscribe()
      return drafts.flush()
    },
  }
}
