// Docker has no stack objects, so stacks are derived from services and networks.
import { maskForViewer } from '../../../shared/access/maskForViewer.ts'
import type { Handlers } from '../../../shared/contract/index.ts'
import type { Network } from '../../../shared/model/swarm/network.ts'
import type { HealthReason } from '../../../shared/state/cluster.ts'
import { clusterHealth } from '../../core/state/health/health.ts'
import type { Service } from '../../../shared/model/swarm/service.ts'
import { exportLive, readLiveStack } from '../../core/compose/export/readLiveStack.ts'
import { listNetworks } from '../../core/state/read/networks.ts'
import { servicesByName } from '../../core/state/read/services.ts'
import { getStack, listStacks } from '../../core/state/stacks.ts'
import type { ClusterReader } from '../../core/state/clusterReader.ts'
import { duplicateStack } from './duplicate/duplicateStack.ts'
import type { StackFileHandlers } from './fileHandlers.ts'
import { listUploadNeeds } from './files/listUploadNeeds.ts'
import type { StackPlanHandlers } from './planHandlers.ts'
import type { SharedHistory } from './sharedHistory/sharedHistory.ts'

export function stacksHandlers(
  clusters: ClusterReader,
  files: StackFileHandlers,
  history: Pick<SharedHistory, 'isEnabled'>,
): Omit<Handlers['stacks'], keyof StackPlanHandlers> {
  const readServicesAndNetworks = async (
    connectionId: string,
    signal: AbortSignal,
  ): Promise<[Service[], Network[], HealthReason[]]> => {
    const engine = await clusters.engine(connectionId, signal)
    const { feed } = clusters.get(connectionId)
    const [state, networks] = await Promise.all([feed.current(signal), listNetworks(engine, signal)])
    return [
      servicesByName(state),
      networks,
      state.unfinishedDeploys?.length ? clusterHealth(state).reasons : [],
    ]
  }
  return {
    historySettings: async ({ connectionId }, { signal }) => ({
      shared: await history.isEnabled(connectionId, signal),
    }),
    list: async ({ connectionId }, { signal }) =>
      listStacks(...(await readServicesAndNetworks(connectionId, signal))),
    get: async ({ connectionId, stack }, { signal }) =>
      getStack(stack, ...(await readServicesAndNetworks(connectionId, signal))),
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
