// Builds the window's handlers. They add the always-on host's rows to the local ones, and send each command to
// the row's owner.
import { contract, type HandlerContext, type Handlers } from '#shared/contract/index.ts'
import { findMethod } from '#shared/rpc/dispatch.ts'
import { routeAlerts } from './alerts.ts'
import { routeBackups } from './backups.ts'
import { routeDestinations } from './destinations.ts'
import { followHostBackups } from './followHostBackups.ts'
import { routeHeartbeat } from './heartbeat.ts'
import type { Routes, RoutingDeps } from './route.ts'
import { routeSites } from './sites.ts'
import { routeStatus } from './status.ts'
import { routeApps } from './apps.ts'
import { routeAutomation } from './automation.ts'
import { routeOperations } from './operations.ts'

export function routeHandlers(deps: RoutingDeps): Handlers {
  const { destinations } = deps
  if (deps.core.deps.host === 'desktop') {
    deps.hostRules.start()
    void followHostBackups(deps, destinations)
  }
  const all: Routes[] = [
    // A later entry replaces an earlier entry's handler for the same method.
    routeStatus(deps),
    routeAutomation(deps, destinations),
    routeOperations(deps, destinations),
    routeApps(deps),
    routeBackups(deps, destinations),
    routeDestinations(deps, destinations),
    routeAlerts(deps),
    routeHeartbeat(deps),
    routeSites(deps),
  ]
  return all.reduce<Handlers>(applyRoutes, deps.local)
}

function applyRoutes(handlers: Handlers, routes: Routes): Handlers {
  const domains = Object.entries(handlers).map(([domain, methods]) => {
    const routed = Object.entries(routes).find(([name]) => name === domain)?.[1] ?? {}
    const guarded = Object.keys(routed).map((verb) => {
      const find = (from: Handlers) => findMethod(contract, from, `${domain}.${verb}`).handler
      const [local, route] = [find(handlers), find({ ...handlers, [domain]: routed })]
      // The link has admin rights on the host, which a named token must not gain.
      const handler = (input: unknown, context: HandlerContext) =>
        (context.caller.access === undefined ? route : local)(input, context)
      return [verb, handler] as const
    })
    return [domain, { ...methods, ...Object.fromEntries(guarded) }] as const
  })
  return { ...handlers, ...Object.fromEntries(domains) }
}
