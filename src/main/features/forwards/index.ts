// Port forwarding to tasks.
import { serviceOfTask } from '../../../shared/access/stackScope.ts'
import type { Core } from '../../core/core.ts'
import { PortForwards } from './portForwards.ts'
import { forwardsHandlers } from './handlers.ts'

export { listenOnPreferredPort } from './portForwards.ts'

export function createForwardsFeature({ store, clusters, nodeLinks }: Core) {
  const forwards = new PortForwards({ clusters, nodeLinks, audit: store.audit })
  return {
    find: (id: string) => {
      const found = forwards.find(id)
      return found && { connectionId: found.connectionId, parts: serviceOfTask(found.name) }
    },
    handlers: { forwards: forwardsHandlers(forwards) },
    close: () => forwards.end(),
  }
}
