import { isDeepStrictEqual } from 'node:util'
import type { ClusterHost } from '#shared/state/clusterHost.ts'
import { watchChanges } from '#core/jobs/watchChanges.ts'
import type { Routes, RoutingDeps } from './route.ts'

export const routeStatus = ({ link, local }: RoutingDeps): Routes => ({
  alwaysOn: {
    async *status({ connectionId }, { signal }) {
      let previous: ClusterHost | null = null
      for await (const _ of watchChanges((listener) => link.onChange(listener), signal)) {
        const status = link.status(connectionId)
        if (!isDeepStrictEqual(status, previous)) yield status
        previous = status
      }
    },
    update: (input, context) => local.alwaysOn.update(input, context).finally(() => link.reconnect()),
  },
})
