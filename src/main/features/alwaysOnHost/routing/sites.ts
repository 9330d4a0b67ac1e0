// Shows the always-on host's record of the sites. While the host is away, this computer's record is shown.
import type { Client } from '#shared/contract/index.ts'
import type { Routes, RoutingDeps } from './route.ts'

export function routeSites({ link, local }: RoutingDeps): Routes {
  const preferHost =
    <Input extends { connectionId: string }, Context extends { signal: AbortSignal }, Result>(
      here: (input: Input, context: Context) => Promise<Result>,
      there: (client: Client) => (input: Input) => Promise<Result>,
    ) =>
    (input: Input, context: Context): Promise<Result> =>
      link.session === null || link.remoteId(input.connectionId) === null
        ? here(input, context)
        : link.call(
            input.connectionId,
            (client, connectionId) => there(client)({ ...input, connectionId }),
            context,
          )
  const readEvents = preferHost(local.cluster.events, (client) => client.cluster.events)
  return {
    sites: {
      uptime: preferHost(local.sites.uptime, (client) => client.sites.uptime),
      outages: preferHost(local.sites.outages, (client) => client.sites.outages),
    },
    // An outage links to its time, when this computer may have been off.
    cluster: {
      events: (input, context) => (input.until ? readEvents : local.cluster.events)(input, context),
    },
  }
}
