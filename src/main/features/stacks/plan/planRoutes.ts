// Gives a project's services their routes through Traefik. Each plan takes the domains from the stack's last revision
// and not from its files, so that a rollback, a new commit and another clone all keep them.
import { getProxyNetwork, listAddresses, portKey } from '#shared/apps/appAddress.ts'
import { optionFix } from '#shared/fix.ts'
import { readProjectRecord, type ProjectRoutes } from '#shared/compose/projectRecord.ts'
import { AppError } from '#shared/errors.ts'
import type { ProxySettings } from '#shared/model/apps/proxy.ts'
import { DOMAINS_LABEL, pickHttpPort, readRoute, toRouterName } from '#shared/compose/projectDomains.ts'
import { takesWebPort } from '#shared/network/proxyService.ts'
import { hides, listRankedRoutes, type RankedRoute } from '#shared/network/routePriority.ts'
import type { PlanFinding } from '#shared/model/swarm/stack.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { ComposeService } from '#core/compose/composeFile.ts'
import { scopedName } from '#core/compose/convert/conversionContext.ts'
import { findProxy } from '#core/proxy/findProxy.ts'
import { routeLabels, type Proxy, type Route } from '#core/proxy/traefikLabels.ts'
import { readExposedPorts } from '../../portForwarding/index.ts'
import type { Planning } from './planningPhases.ts'
import { domainFinding, findDomainProblems } from './findDomainProblems.ts'
import { changeAddresses, describeAccess, toAddresses, toRoutes } from '../domains/changeAddresses.ts'
import { getPlannedProxy, type ProxySetup } from '../domains/proxySetupStep.ts'
import { checkProxySetup } from '../domains/setUpProxy.ts'

export interface PlannedRoutes {
  readonly routes: ProjectRoutes
  readonly findings: readonly PlanFinding[]
  readonly setup?: ProxySetup | undefined
  readonly newDomains?: readonly string[]
  readonly repeatedDomains?: readonly string[]
}

/** @param planning its file has no routes */
export async function planRoutes(planning: Planning): Promise<PlannedRoutes> {
  const { request, file } = planning
  const { stack, domains: changes = {} } = request
  const record = readProjectRecord(request.source)
  const hasService = (key: string): boolean => file.services.some(({ name }) => name === key)
  for (const key of Object.keys(changes)) {
    if (record === null || !(hasService(key) || changes[key]?.domains?.length === 0))
      throw new AppError(
        'input.invalid',
        record === null ? `${stack} is not a Compose project.` : `The project has no service ${key}.`,
        { field: 'domains' },
      )
  }
  if (record === null) return { routes: {}, findings: [] }
  const stored = toAddresses(stack, readStoredRoutes(planning) ?? record.routes)
  const base = request.restoresAddresses ? toAddresses(stack, record.routes) : stored
  const addresses = new Map(await changeAddresses(base, changes))
  const findings = [...addresses].flatMap(([key, address]): PlanFinding | [] =>
    hasService(key)
      ? []
      : {
          ...domainFinding(
            'warning',
            `${formatList(listAddresses(address))} will not work, because these files have no service ${key}.`,
            'Give the domain to another service, or remove it.',
          ),
          fixes: [optionFix('domain')],
        },
  )
  for (const service of file.services) {
    const lost = addresses.has(service.name) ? undefined : stored.get(service.name)
    if (lost === undefined) continue
    const reopened = listTargets(service).includes(lost.port)
      ? `, and its port ${lost.port} will be published again${lost.login && ', without a password'}`
      : ''
    const message = `${service.name} will lose ${formatList(listAddresses(lost))}${reopened}.`
    findings.push(domainFinding(reopened && lost.login ? 'warning' : 'note', message))
  }
  // A priority depends on the routes with shorter paths.
  const routed = file.services
    .flatMap((service) => {
      const address = addresses.get(service.name)
      return address ? { service, address } : []
    })
    .toSorted((a, b) => a.address.path.length - b.address.path.length)
  if (routed.length === 0) return { routes: toRoutes(addresses), findings }

  const needsLabels = routed.some(({ service, address }) => {
    const before = stored.get(service.name)
    // Without Traefik, a service can still give up some of its domains.
    const domains = before?.domains.filter((each) => address.domains.includes(each)) ?? []
    return !before || describeAccess({ ...before, domains }) !== describeAccess(address)
  })
  const currentNetwork = [...stored.values()].find(({ network }) => network !== '')?.network ?? null
  const { proxy, settings, problem } = await chooseProxy(planning, needsLabels, currentNetwork)
  const shorterRoutes: RankedRoute[] = routed.some(({ address }) => address.path !== '')
    ? planning.live.services.flatMap(({ name, spec: { Labels } }) =>
        file.services.some((each) => scopedName(stack, each.name) === name)
          ? []
          : listRankedRoutes(Labels ?? {}),
      )
    : []
  const newDomains: string[] = []
  for (const { service, address } of routed) {
    const known = [...listTargets(service), ...(record.listensOn[service.name] ?? [])]
    const port =
      address.isPortFixed || (address.port > 0 && (known.length === 0 || known.includes(address.port)))
        ? address.port
        : (pickHttpPort(known) ?? (await readImagePort(planning, service)) ?? 0)
    const router = toRouterName(scopedName(stack, service.name))
    const route = { address, login: address.login, port }
    const labels = proxy ? rankedLabels(router, route, proxy, shorterRoutes) : address.labels
    shorterRoutes.push(...listRankedRoutes(labels))
    addresses.set(service.name, {
      ...address,
      port,
      network: proxy?.network ?? address.network,
      labels: { ...labels, [portKey(router)]: String(port), [DOMAINS_LABEL]: address.domains.join() },
    })
    // Read the existing route from the service, because the last deploy may have failed.
    const running = readRunningRoute(planning, service.name)
    const isKept = !settings && running?.port === port && running.login === address.login
    newDomains.push(
      ...listAddresses(address).filter((each) => !isKept || !listAddresses(running).includes(each)),
    )
  }
  const routes = toRoutes(addresses)
  const problems = findDomainProblems(planning, addresses, stored)
  // A project with its own proxy needs no advice about Traefik.
  if (problem && !problems.some(({ severity }) => severity === 'error')) problems.push(problem)
  const after = planning.live.services.filter(
    ({ name, spec }) =>
      file.services.some((each) => scopedName(stack, each.name) === name) &&
      spec.EndpointSpec?.Ports?.some(({ PublishedPort }) => takesWebPort(PublishedPort)),
  )
  const setup = settings && { settings, after: after.map(({ name }) => name) }
  if (setup && !problems.some(({ severity }) => severity === 'error'))
    problems.push(await checkSetup(planning, setup))
  const repeatedDomains = routed
    .flatMap(({ service, address }) => (Object.hasOwn(changes, service.name) ? listAddresses(address) : []))
    .filter((each) => !newDomains.includes(each))
  return { routes, findings: [...findings, ...problems], setup, newDomains, repeatedDomains }
}

/** Adds a priority only if one of `others` would get the route's requests. */
function rankedLabels(router: string, route: Route, proxy: Proxy, others: readonly RankedRoute[]) {
  const own = listRankedRoutes(routeLabels(router, route, proxy))
  const higher = others.filter((outer) => own.some((inner) => hides(outer, inner)))
  const priority = higher.length > 0 ? Math.max(...higher.map((each) => each.priority)) + 1 : undefined
  return routeLabels(router, { ...route, priority }, proxy)
}

/** Returns undefined if the stack has never been a project on this swarm. */
function readStoredRoutes(planning: Planning): ProjectRoutes | undefined {
  if (planning.newest?.filesUnavailable !== true)
    return planning.history
      .map(({ document }) => readProjectRecord(document.source)?.routes)
      .find((routes) => routes !== undefined)
  // Only its author has the last revision's files, so read the domains from the running services.
  return Object.fromEntries(
    planning.file.services.flatMap(({ name }) => {
      const running = readRunningRoute(planning, name)
      return running ? [[name, running]] : []
    }),
  )
}

function readRunningRoute({ live, request }: Planning, key: string) {
  const name = scopedName(request.stack, key)
  const all = live.services.find((each) => each.name === name)?.spec.Labels ?? {}
  const labels = Object.fromEntries(Object.entries(all).filter(([label]) => label.startsWith('traefik.')))
  const route = readRoute(name, all)
  return route && { ...route, isPortFixed: false, network: getProxyNetwork(all) ?? '', labels }
}

/** If Traefik cannot be read, existing domains keep their labels, so that other changes can still be deployed. */
async function chooseProxy(
  { engine, state, live, request, nodeHost, signal }: Planning,
  needsLabels: boolean,
  currentNetwork: string | null,
): Promise<{ proxy: Proxy | null; settings?: ProxySettings; problem?: PlanFinding }> {
  const found = await findProxy(engine, state, { nodeHost }, signal, currentNetwork, live.services).catch(
    (error: unknown) => {
      if (needsLabels || signal.aborted) throw error
    },
  )
  if (found !== null) return { proxy: found ?? null }
  const { email } = request
  if (email === undefined) {
    const problem = domainFinding(
      needsLabels ? 'error' : 'warning',
      'A domain needs the Traefik reverse proxy, which this swarm does not run.',
      'Its setup needs an email address for Let’s Encrypt.',
    )
    return { proxy: null, problem: { ...problem, fixes: [optionFix('email')] } }
  }
  const node = state.nodes.get(state.info?.nodeId ?? '')?.hostname ?? ''
  const settings = { node, email, staging: false, redirect: true, domain: '' }
  return { proxy: getPlannedProxy(settings), settings }
}

async function checkSetup({ state, nodeHost, signal }: Planning, { settings, after }: ProxySetup) {
  try {
    await checkProxySetup(settings, state, { nodeHost }, signal, after)
  } catch (error) {
    if (!(error instanceof AppError) || signal.aborted) throw error
    return domainFinding('error', `Traefik cannot be set up. ${error.message}`, error.toData().hint)
  }
  const message = `Traefik will start on ${settings.node} and use ports 80 and 443.`
  const hint = 'It has access to the Docker socket, so anyone who compromises Traefik controls the swarm.'
  return domainFinding('note', message, hint)
}

const listTargets = ({ ports = [] }: ComposeService): number[] =>
  ports.flatMap(({ target, protocol }) => (protocol === 'udp' ? [] : target))

/** A running task shows the ports that its image exposes. */
async function readImagePort({ state, request, nodeHost, signal }: Planning, { name }: ComposeService) {
  const task = [...state.tasks.values()].find(
    ({ serviceId, phase }) =>
      phase === 'running' && state.services.get(serviceId)?.name === scopedName(request.stack, name),
  )
  if (!task?.nodeId || !task.containerId) return undefined
  const { containerId } = task
  const ports = await nodeHost(task.nodeId, signal)
    .then(async (host) => readExposedPorts(await host.engine(signal), containerId, signal))
    .catch(() => [])
  return pickHttpPort(ports)
}
