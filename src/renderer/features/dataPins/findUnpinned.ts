import { readPreviewMark } from '#shared/apps/appPreviews.ts'
import { readCanaryRecord } from '#shared/apps/appStateLabels.ts'
import { isCache } from '#shared/databases/isCache.ts'
import {
  isUpdateInProgress,
  runsToCompletion,
  TEMPORARY_LABEL,
  type Service,
} from '#shared/model/swarm/service.ts'
import { needsPin } from '#shared/swarm/dataPin.ts'
import type { ClusterObjects } from '#api/applyClusterChanges.ts'

const keepsData = (service: Service): boolean =>
  !isCache(service) &&
  !runsToCompletion(service) &&
  !(TEMPORARY_LABEL in service.labels) &&
  readPreviewMark(service.labels) === null &&
  readCanaryRecord(service.labels) === null

const isSettled = ({ withoutData, update: { state } }: Service): boolean =>
  withoutData.length === 0 && !isUpdateInProgress(state) && !state.endsWith('paused')

/** Such a service cannot move until there is a second manager. */
const isOnOnlyManager = ({ constraints }: Service, nodes: ClusterObjects['nodesById']): boolean =>
  constraints.some((each) => /^\s*node\.role\s*(?:==\s*manager|!=\s*worker)\s*$/i.test(each)) &&
  [...nodes.values()].filter(({ role }) => role === 'manager').length === 1

/**
 * Lists the services that need a pin and can get it without a restart, each with the ID of its node.
 * @param isAddingNode the new node may be a second manager
 */
export const findUnpinned = (
  { services, nodesById, tasksByService }: Pick<ClusterObjects, 'services' | 'nodesById' | 'tasksByService'>,
  isAddingNode = false,
) =>
  services.flatMap((service) => {
    if (!needsPin(service, nodesById) || !keepsData(service) || !isSettled(service)) return []
    if (!isAddingNode && isOnOnlyManager(service, nodesById)) return []
    const node = tasksByService.get(service.id)?.find(({ phase }) => phase === 'running')?.nodeId
    return node ? { service: service.name, node } : []
  })
