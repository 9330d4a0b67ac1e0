// Port forwarding to tasks.
import { serviceOfTask } from '#shared/access/stackScope.ts'
import type { Core } from '#core/core.ts'
import { PortForwards } from './portForwards.ts'
import { forwardsHandlers } from './handlers.ts'

export { readExposedPorts } from './containerAddress.ts'
export { listenOnPreferredPort } from './portForwards.ts'

export function createForwardsFeature({ store, clusters, nodeConnections }: Core) {
  const forwards = new PortForwards({ clusters, nodeConnections, audit: store.audit })
  return {
    find: (id: string) => {
      const forward = forwards.find(id)
      return forward && { connectionId: forward.connectionId, parts: serviceOfTask(forward.name) }
    },
    handlers: { forwards: forwardsHandlers(forwards) },
    close: () => forwards.end(),
  }
}
