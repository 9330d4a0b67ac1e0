// Reads stacks and their history. Commands that only read load this file without the rest of the feature.
import type { Handlers } from '#shared/contract/index.ts'
import type { Core } from '#core/core.ts'
import { clusterHealth } from '#core/state/health/health.ts'
import type { ClusterReader } from '#core/state/clusterReader.ts'
import { listNetworks } from '#core/state/read/networks.ts'
import { servicesByName } from '#core/state/read/services.ts'
import { getStack, listStacks } from '#core/state/stacks.ts'
import { readRevisions } from './revisions/describeRevisions.ts'
import { revisionTable } from './revisions/revisionTable.ts'
import { createFingerprintStore, createVariableStore } from './revisions/variableStore.ts'
import { SwarmHistory } from './sharedHistory/sharedHistory.ts'
import { watchUnfinishedDeploys } from './sharedHistory/unfinishedDeploys.ts'
import { findContainerFiles, type ContainerFilesRequest } from './watchContainerFiles.ts'

export type StackReader = ReturnType<typeof createStackReader>

/** Docker has no stack objects, so stacks are derived from services and networks. */
export function stackListHandlers(clusters: ClusterReader): Pick<Handlers['stacks'], 'list' | 'get'> {
  async function readServicesAndNetworks(connectionId: string, signal: AbortSignal) {
    const engine = await clusters.engine(connectionId, signal)
    const { feed } = clusters.get(connectionId)
    const [state, networks] = await Promise.all([feed.current(signal), listNetworks(engine, signal)])
    const reasons = state.unfinishedDeploys?.length ? clusterHealth(state).reasons : []
    return [servicesByName(state), networks, reasons] as const
  }
  return {
    list: async ({ connectionId }, { signal }) =>
      listStacks(...(await readServicesAndNetworks(connectionId, signal))),
    get: async ({ connectionId, stack }, { signal }) =>
      getStack(stack, ...(await readServicesAndNetworks(connectionId, signal))),
  }
}

export function createStackReader(core: Core) {
  const { deps, store, clusters, nodeConnections, work } = core
  const stores = {
    revisions: revisionTable(store.database),
    variables: createVariableStore(store.secrets),
    marks: createFingerprintStore(store.secrets),
  }
  const sharedHistory = new SwarmHistory({ clusters, work, stores, log: deps.log })
  const tools = { ...stores, nodeHost: nodeConnections.host.bind(nodeConnections) }

  /** Includes the revisions whose files are unavailable. */
  async function readAllRevisions(
    connectionId: string,
    stack: string,
    signal: AbortSignal,
    ifChanged = false,
  ) {
    const [{ info }] = await Promise.all([
      clusters.get(connectionId).feed.synced(signal),
      sharedHistory.sync(connectionId, stack, signal, { ifChanged }),
    ])
    return stores.revisions.listAll(info?.swarmId ?? '', stack)
  }

  async function listRevisions(...args: Parameters<typeof readAllRevisions>) {
    const [connectionId, , signal] = args
    return readRevisions(clusters, connectionId, await readAllRevisions(...args), signal)
  }

  const revisions: Handlers['stacks']['revisions'] = ({ connectionId, stack }, { signal }) =>
    listRevisions(connectionId, stack, signal)
  return {
    tools,
    sharedHistory,
    readAllRevisions,
    listRevisions,
    unfinishedDeploys: watchUnfinishedDeploys(core, sharedHistory, stores.revisions),
    findContainerFiles: (request: ContainerFilesRequest, signal: AbortSignal) =>
      findContainerFiles(core, tools, request, signal),
    handlers: { ...stackListHandlers(clusters), revisions },
  }
}
