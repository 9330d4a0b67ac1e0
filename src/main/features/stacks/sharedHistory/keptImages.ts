import { forEachConcurrent } from '#core/jobs/forEachConcurrent.ts'
import type { KeptImage } from '#core/actions/actionTools.ts'
import type { SharedHistory } from './sharedHistory.ts'
import { selectKeptRevisions } from '../revisions/keptRevisions.ts'
import type { RevisionTable } from '../revisions/revisionTable.ts'

const MAX_PARALLEL_STACKS = 4

/**
 * Lists the images that the kept revisions of these stacks need. Every cleanup of images must keep them.
 * Throws if a history cannot be read, because a colleague's revision could need any image.
 */
export async function listKeptImages(
  {
    history,
    revisions,
  }: { readonly history: Pick<SharedHistory, 'sync'>; readonly revisions: Pick<RevisionTable, 'listAll'> },
  { connectionId, swarmId }: { readonly connectionId: string; readonly swarmId: string },
  stacks: Iterable<string>,
  signal: AbortSignal,
): Promise<KeptImage[]> {
  const kept: KeptImage[] = []
  await forEachConcurrent([...new Set(stacks)], MAX_PARALLEL_STACKS, async (stack) => {
    await history.sync(connectionId, stack, signal, { ifChanged: true })
    for (const { document } of selectKeptRevisions(revisions.listAll(swarmId, stack)))
      kept.push(...Object.entries(document.images).map(([service, image]) => ({ stack, service, image })))
  })
  return kept
}
