import { maskForViewer } from '#shared/access/maskForViewer.ts'
import type { Handlers } from '#shared/contract/index.ts'
import { exportLive, readLiveStack } from '#core/compose/export/readLiveStack.ts'
import type { ClusterReader } from '#core/state/clusterReader.ts'
import { duplicateStack } from './duplicate/duplicateStack.ts'
import type { StackFileHandlers } from './fileHandlers.ts'
import { listUploadNeeds } from './files/listUploadNeeds.ts'
import type { StackPlanHandlers } from './planHandlers.ts'
import type { SharedHistory } from './sharedHistory/sharedHistory.ts'
import type { StackReader } from './stackReader.ts'

export function stacksHandlers(
  clusters: ClusterReader,
  files: StackFileHandlers,
  history: Pick<SharedHistory, 'isEnabled'>,
): Omit<Handlers['stacks'], keyof StackPlanHandlers | keyof StackReader['handlers']> {
  return {
    historySettings: async ({ connectionId }, { signal }) => ({
      shared: await history.isEnabled(connectionId, signal),
    }),
    export: async ({ connectionId, copy, ...target }, { signal, caller: { access } }) => {
      const engine = await clusters.engine(connectionId, signal)
      return copy === undefined
        ? exportLive(engine, target, signal, access)
        : duplicateStack(maskForViewer(await readLiveStack(engine, target, signal), access), copy)
    },
    listUploadNeeds: ({ source, untracked }) => listUploadNeeds(source, untracked),
    ...files,
  }
}
