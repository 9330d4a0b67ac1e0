import { forEachConcurrent } from '#core/jobs/forEachConcurrent.ts'
import type { SharedHistory } from './sharedHistory.ts'

const MAX_PARALLEL_STACKS = 4

/**
 * Imports the newer revisions of several stacks, for backups and restores, which must work without them.
 * Returns the stacks whose records could not be read.
 */
export async function syncStacks(
  history: SharedHistory,
  connectionId: string,
  stacks: readonly (string | null)[],
  signal: AbortSignal,
  options?: Parameters<SharedHistory['sync']>[3],
): Promise<string[]> {
  const failed: string[] = []
  const names = [...new Set(stacks)].filter((stack) => stack !== null)
  await forEachConcurrent(names, MAX_PARALLEL_STACKS, (stack) =>
    history.sync(connectionId, stack, signal, options).catch(() => {
      signal.throwIfAborted()
      failed.push(stack)
    }),
  )
  return failed
}
