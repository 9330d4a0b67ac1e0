// Provides the URLs and first-login instructions for a stack that was created from a template.
import type { Service } from '#shared/model/swarm/service.ts'
import { UNCHECKED_FIRST_VISIT, type StackFirstVisit } from '#shared/model/apps/template.ts'
import { publishedPortUrl } from '#shared/network/publishedPortUrl.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import type { StoredRevision } from '../revisions/revisionTable.ts'
import type { TemplateOrigin, Template } from './template.ts'
import { isDatabasePort } from '#shared/databases/databasePorts.ts'
import { findRunningNodes } from '#core/state/findRunningNodes.ts'
import { findRouteUrls } from '#core/state/findRouteUrls.ts'
import { orderSiteNodes } from './siteNodes.ts'

/**
 * Returns the template settings of the last successful deploy, because a failed deploy may never have applied
 * its settings. Falls back to the newest revision if no deploy succeeded or the stack has since switched
 * templates.
 * @param history the stack's revisions, newest first
 */
export function findDeployedOrigin(history: readonly StoredRevision[]): TemplateOrigin | undefined {
  const newest = history[0]?.document.source.template
  const deployed = history.find(({ revision }) => revision.outcome === 'converged')?.document.source.template
  return newest !== undefined && deployed?.id === newest.id && deployed.catalogue === newest.catalogue
    ? deployed
    : newest
}

/**
 * Returns the stack's URLs and first-login instructions. The URLs come from the running services, because the
 * domain or port may have changed since the stack was created.
 * @param template the built-in template, or undefined if the template came from a catalog
 * @param env the variables of the site's service, or null if that service is missing
 */
export function describeFirstVisit(
  stack: string,
  origin: TemplateOrigin,
  template: Template | undefined,
  state: Pick<ClusterState, 'services' | 'nodes' | 'tasks' | 'networks'>,
  env: Readonly<Record<string, string>> | null,
): StackFirstVisit {
  const services = [...state.services.values()].filter((service) => service.stack === stack)
  // For a built-in template, link only to the web port, not to ports such as SSH or DNS.
  const isWebPort = ({ name }: Service, target: number): boolean =>
    template === undefined ||
    (name === `${stack}_${template.site?.service}` && target === template.site?.port)
  const nodes = orderSiteNodes(state.nodes.values(), origin.answers.node)
  const portUrls = services.flatMap((service) =>
    service.ports
      .filter(({ target }) => isWebPort(service, target) && !isDatabasePort(service, target))
      .flatMap((port) => {
        const runsOn = port.mode === 'host' ? findRunningNodes(state.tasks, service.id) : null
        return publishedPortUrl(port, nodes, runsOn)?.url ?? []
      }),
  )
  const urls = [...findRouteUrls(services, state), ...portUrls]
  const declared = env && template?.firstVisitOf?.(origin, env)
  const isReachable = urls.length > 0 || services.some(({ ports }) => ports.length > 0)
  return {
    ...(!declared || (declared.access === 'none' && isReachable) ? UNCHECKED_FIRST_VISIT : declared),
    urls,
  }
}
