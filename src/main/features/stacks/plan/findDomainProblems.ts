// Checks the routes of a project's services, and describes the ones that change.
import { listAddresses } from '#shared/apps/appAddress.ts'
import type { PlanFinding } from '#shared/model/swarm/stack.ts'
import { proxyNetwork, takesWebPort } from '#shared/network/proxyService.ts'
import { formatList } from '#core/actions/previewText.ts'
import { applyRoutes } from '#core/compose/projectRoutes.ts'
import {
  describeAccess,
  toRoutes,
  type ProjectAddress,
  type ProjectAddresses,
} from '../domains/changeAddresses.ts'
import type { Planning } from './planningPhases.ts'

export const domainFinding = (
  severity: PlanFinding['severity'],
  message: string,
  hint = '',
): PlanFinding => ({
  severity,
  code: 'plan.domain',
  message,
  hint,
  item: null,
  place: null,
})

export function findDomainProblems(
  { file }: Planning,
  addresses: ProjectAddresses,
  stored: ProjectAddresses,
): PlanFinding[] {
  const ownProxy = applyRoutes(file, toRoutes(addresses)).services.find(({ ports }) =>
    ports?.some(({ published, protocol }) => protocol !== 'udp' && takesWebPort(published)),
  )
  if (ownProxy !== undefined)
    return [
      domainFinding(
        'error',
        `The project has its own proxy: ${ownProxy.name} publishes port 80 or 443, which Traefik needs.`,
        `Set the domain in the configuration of ${ownProxy.name}, or remove its published ports.`,
      ),
    ]
  return file.services.flatMap(({ name, ports = [], deploy, networks }) => {
    const route = addresses.get(name)
    if (route === undefined) return []
    const { port } = route
    const before = stored.get(name)
    const refuse = (message: string, hint: string) => domainFinding('error', message, hint)
    if (Object.keys(deploy?.labels ?? {}).some((key) => /^traefik\.http\.(routers|services)\./i.test(key)))
      return refuse(`${name} has its own Traefik labels.`, 'Set the domain in those labels, or remove them.')
    if (Object.keys(networks ?? {}).some((key) => (file.networks[key]?.name ?? key) === 'host'))
      return refuse(`${name} uses the node’s network, so it cannot join Traefik’s.`, 'Remove “network_mode”.')
    if (port === 0)
      return refuse(
        `The port of ${name} is unknown.`,
        `Add “expose” to ${name}, with the port that it listens on.`,
      )
    if (describeAccess(before) === describeAccess(route) && before?.port === port) return []
    const closed = ports.filter((each) => each.target === port && each.protocol !== 'udp')
    const closes = closed.length > 0 && before?.port !== port
    const kept = new Set([...addresses.values()].flatMap((each) => listAddresses(each)))
    const dropped = before ? listAddresses(before).filter((each) => !kept.has(each)) : []
    const message = `Traefik will route ${formatList(listAddresses(route))} to port ${port} of ${name}${closes ? ', which is then no longer published' : ''}.${describeOptions(route)}${dropped.length > 0 ? ` ${formatList(dropped)} will no longer be routed there.` : ''}`
    const isForeign = route.network !== '' && route.network !== proxyNetwork.name
    const taken = ports.filter(
      (each) => each.target !== port && each.protocol !== 'udp' && takesWebPort(each.published),
    )
    return [
      domainFinding(
        'note',
        message,
        isForeign ? `${name} will be on Traefik’s network ${route.network}.` : '',
      ),
      ...warnAboutLostPassword(route, stored),
      ...(before ? [] : taken).map(({ published }) =>
        domainFinding(
          'warning',
          `${name} will no longer publish port ${published}, because Traefik needs it.`,
          `Traefik handles HTTPS, so ${name} must not redirect to HTTPS itself.`,
        ),
      ),
    ]
  })
}

const describeOptions = ({ domains, redirect, user, headers }: ProjectAddress): string =>
  [
    redirect && ` The other domains redirect to ${domains[0]}.`,
    user && ` Visitors must sign in as ${user}.`,
    Object.keys(headers).length > 0 && ` Responses get ${formatList(Object.keys(headers))}.`,
  ]
    .filter(Boolean)
    .join('')

/** A password belongs to its service, so it does not follow a domain or path that another service takes. */
function warnAboutLostPassword(address: ProjectAddress, stored: ProjectAddresses): PlanFinding[] {
  const opened = address.domains.filter((domain) => {
    const [previous] = [...stored.values()]
      .filter(({ domains, path }) => domains.includes(domain) && (address.path || '/').startsWith(path))
      .toSorted((a, b) => b.path.length - a.path.length)
    return address.login === '' && Boolean(previous?.login)
  })
  const names = formatList(listAddresses({ ...address, domains: opened }))
  return opened.length > 0 ? [domainFinding('warning', `${names} will no longer ask for a password.`)] : []
}
