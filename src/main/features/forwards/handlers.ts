import type { Handlers } from '../../../shared/contract/index.ts'
import type { Forwards } from './forwards.ts'

export function forwardsHandlers(forwards: Forwards): Handlers['forwards'] {
  return {
    watch: (_, { signal }) => forwards.watch(signal),
    ports: ({ connectionId, task }, { signal }) => forwards.ports(connectionId, task, signal),
    open: ({ connectionId, task, ...ports }, { signal, caller }) =>
      forwards.open(connectionId, task, ports, caller, signal),
    close: async ({ id }) => forwards.close(id),
  }
}
