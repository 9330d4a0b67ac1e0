// The window manages the host's heartbeat, because a heartbeat from this computer would hide the host's outage.
import type { Client, HandlerContext } from '#shared/contract/index.ts'
import type { Routes, RoutingDeps } from './route.ts'

export function routeHeartbeat({ link, local: { heartbeat: local } }: RoutingDeps): Routes {
  const route =
    <Input, Result>(
      here: (input: Input, context: HandlerContext) => Promise<Result>,
      there: (heartbeat: Client['heartbeat'], input: Input) => Promise<Result>,
    ) =>
    async (input: Input, context: HandlerContext): Promise<Result> =>
      // A heartbeat that stayed on this computer remains editable until it is removed.
      link.name === null || (await local.get(undefined, context)) !== null
        ? here(input, context)
        : link.use(({ client }) => there(client.heartbeat, input), context)
  return {
    heartbeat: {
      get: route(local.get, async (host) => {
        const found = await host.get()
        return found && { ...found, isOnHost: true }
      }),
      set: route(local.set, (host, input) => host.set(input)),
      remove: route(local.remove, (host) => host.remove()),
      test: route(local.test, (host) => host.test()),
    },
  }
}
