// Checks the routes that Swarmdeck writes for apps and projects. Other Traefik labels may share a domain on purpose.
import { isDeepStrictEqual } from 'node:util'
import { getProxyNetwork } from '#shared/apps/appAddress.ts'
import { readAppRecord, readCanaryRecord } from '#shared/apps/appStateLabels.ts'
import { DOMAINS_LABEL } from '#shared/compose/projectDomains.ts'
import { isDataStoreImage } from '#shared/databases/databasePorts.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { hides, listRankedRoutes } from '#shared/network/routePriority.ts'
import { findRoutes, hostAndPath } from '#shared/network/siteCheckUrls.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { ProposedService } from '#core/actions/proposal.ts'
import { normalizeService } from '#core/state/records/serviceRecord.ts'
import { replicaCount } from '../../services/index.ts'
import { warning, type Check, type Facts, type PreflightProblem } from '../check.ts'

type Labels = Service['labels']

const hasGeneratedRoute = (labels: Labels): boolean =>
  labels['traefik.enable'] === 'true' && (DOMAINS_LABEL in labels || readAppRecord(labels) !== null)

const listAddresses = (labels: Labels): string[] =>
  findRoutes({ name: '', labels }).flatMap(({ url, isConditional }) =>
    isConditional ? [] : hostAndPath(url).replace(/\/$/, ''),
  )

/** All services as they will be after the change. */
function listServicesAfter(services: readonly ProposedService[], { state, removedIds }: Facts): Service[] {
  const names = new Set(services.map(({ name }) => name))
  return [
    ...[...state.services.values()].filter(({ id, name }) => !removedIds.has(id) && !names.has(name)),
    ...services.map(({ name, after }) => ({
      ...normalizeService({ ID: name, Version: { Index: 0 }, Spec: { ...after, Name: name } }),
      desired: replicaCount(after) ?? 1,
    })),
  ]
}

export const checkDomainOwners: Check = (services, facts) =>
  services.flatMap(({ name, before, after: { Labels } }): PreflightProblem | [] => {
    const labels = Labels ?? {}
    const current = listAddresses(before?.Labels ?? {})
    const added = listAddresses(labels).filter((each) => !current.includes(each))
    if (added.length === 0 || readCanaryRecord(labels) !== null) return []
    const isGenerated = hasGeneratedRoute(labels)
    for (const owner of listServicesAfter(services, facts)) {
      if (owner.name === name || readCanaryRecord(owner.labels) !== null) continue
      if (!isGenerated && !hasGeneratedRoute(owner.labels)) continue
      const domain = listAddresses(owner.labels).find((each) => added.includes(each))
      if (domain === undefined) continue
      const problem = warning(
        'plan.domain',
        name,
        `${owner.name} already has the domain ${domain}.`,
        'Remove it there first.',
      )
      if (DOMAINS_LABEL in labels) return { ...problem, severity: 'error' }
      return isGenerated && owner.desired > 0
        ? { ...problem, harm: { kind: 'outage', code: 'engine.conflict' } }
        : problem
    }
    return []
  })

/** Finds each path whose requests go to another service, which has a shorter path. */
function findHiddenPaths(services: Iterable<Service>) {
  const routes = [...services]
    .filter(({ labels }) => readCanaryRecord(labels) === null)
    .flatMap((service) => listRankedRoutes(service.labels).map((route) => ({ ...route, service })))
  const byHost = Map.groupBy(routes, ({ host }) => host)
  return routes.flatMap((inner) => {
    const { host, path, service } = inner
    const outer = byHost.get(host)?.find((each) => each.service !== service && hides(each, inner))?.service
    if (outer === undefined || ![outer, service].some(({ labels }) => hasGeneratedRoute(labels))) return []
    const message = `Traefik would send ${host}${path} to ${outer.name} instead of ${service.name}.`
    return { message, names: [outer.name, service.name] }
  })
}

export const checkHiddenPaths: Check = (services, facts) => {
  const rerouted = services.filter(
    ({ before, after }) =>
      !isDeepStrictEqual(listRankedRoutes(before?.Labels ?? {}), listRankedRoutes(after.Labels ?? {})),
  )
  if (rerouted.length === 0) return []
  const existing = new Set(findHiddenPaths(facts.state.services.values()).map(({ message }) => message))
  const added = findHiddenPaths(listServicesAfter(services, facts)).filter(
    ({ message }) => !existing.has(message),
  )
  return rerouted.flatMap(({ name }): PreflightProblem | [] => {
    const { message } = added.find(({ names }) => names.includes(name)) ?? {}
    if (message === undefined) return []
    const hint =
      'Traefik prefers the longer rule. Give the service with the path all domains of the other service.'
    return {
      ...warning('plan.domain', name, message, hint),
      harm: { kind: 'outage', code: 'engine.conflict' },
    }
  })
}

/** Docker answers a name from the first of a task's networks that has it, so Traefik's network can hide a service. */
export const checkProxyNetwork: Check = (services, facts) =>
  services.flatMap(({ name, before, after: { Labels } }): PreflightProblem | [] => {
    const network = getProxyNetwork(Labels ?? {})
    if (network === null || !hasGeneratedRoute(Labels ?? {})) return []
    const all = listServicesAfter(services, facts)
    const toName = (target: string): string => facts.state.networks.get(target)?.name ?? target
    const listNames = (service: Service, on: readonly string[]): string[] =>
      service.name === name
        ? []
        : service.networks.flatMap((id) =>
            on.includes(toName(id)) ? [service.name, ...(service.aliases[id] ?? [])] : [],
          )
    const own = (all.find((each) => each.name === name)?.networks ?? [])
      .map(toName)
      .filter((each) => each !== network)
    const neighbors = all.filter((each) => listNames(each, own).length > 0)
    const ownNames = new Set(neighbors.flatMap((each) => listNames(each, own)))
    const strangers = all
      .filter((each) => !neighbors.includes(each))
      .flatMap((each) =>
        listNames(each, [network]).flatMap((alias) =>
          ownNames.has(alias) ? `“${alias}” is ${each.name}` : [],
        ),
      )
    if (strangers.length === 0) return []
    const problem = warning(
      'plan.sharedName',
      name,
      `${name} could reach the wrong service: on Traefik’s network ${network}, ${formatList(strangers)}.`,
      'Rename one of the services, or give Traefik a network of its own. Then add the domain again.',
    )
    const wasJoined = before?.TaskTemplate?.Networks?.some(({ Target }) => toName(Target ?? '') === network)
    return wasJoined ? problem : { ...problem, harm: { kind: 'outage', code: 'engine.conflict' } }
  })

/** A route must not open another stack's private network. A database or broker shows that the network is private. */
export const checkPrivateNetwork: Check = (services, facts) =>
  services.flatMap(({ name, before, after }): PreflightProblem | [] => {
    const labels = after.Labels ?? {}
    if (!hasGeneratedRoute(labels) || readCanaryRecord(labels) !== null) return []
    const proxyNetwork = getProxyNetwork(labels)
    const network = [...facts.state.networks.values()].find((each) => each.name === proxyNetwork)
    if (!network?.stack || network.stack === labels[STACK_LABEL]) return []
    const isNetwork = (target?: string | null): boolean => target === network.id || target === network.name
    if (before?.TaskTemplate?.Networks?.some(({ Target }) => isNetwork(Target))) return []
    // A route adds no alias, so an alias means that the service's own file lists the network.
    if (after.TaskTemplate?.Networks?.some(({ Target, Aliases }) => isNetwork(Target) && Aliases?.length))
      return []
    const exposed = listServicesAfter(services, facts)
      .filter((each) => each.stack === network.stack && each.networks.some((id) => isNetwork(id)))
      .flatMap((each) => (isDataStoreImage(each) ? each.name : []))
    if (exposed.length === 0) return []
    const problem = warning(
      'plan.privateNetwork',
      name,
      `${name} would join ${network.name} to reach Traefik, and could then connect to ${formatList(exposed)} of the stack ${network.stack}.`,
      'Give Traefik a network of its own, and name it in Traefik’s option providers.swarm.network. Then add the domain again.',
    )
    return { ...problem, harm: { kind: 'outage', code: 'engine.conflict' } }
  })
