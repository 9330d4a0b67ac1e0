import type { Handlers } from '#shared/contract/index.ts'
import type { PortForwards } from './portForwards.ts'

export function forwardsHandlers(forwards: PortForwards): Handlers['forwards'] {
  return {
    watch: (_, { signal }) => forwards.watch(signal),
    ports: ({ connectionId, task }, { signal }) => forwards.ports(connectionId, task, signal),
    open: ({ connectionId, task, ...ports }, { signal, caller }) =>
      forwards.open(connectionId, task, ports, caller, signal),
    close: async ({ id }) => forwards.close(id),
  }
}
