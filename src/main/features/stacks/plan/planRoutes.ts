// Gives a project's services their routes through Traefik. Each plan takes the domains from the stack's last revision
// and not from its files, so that a rollback, a new commit and another clone all keep them.
import { getProxyNetwork, portKey } from '../../../../shared/apps/appAddress.ts'
import { optionFix } from '../../../../shared/fix.ts'
import { readProjectRecord, type ProjectRoutes } from '../../../../shared/compose/projectRecord.ts'
import { AppError } from '../../../../shared/errors.ts'
import type { ProxySettings } from '../../../../shared/model/apps/proxy.ts'
import {
  DOMAINS_LABEL,
  pickHttpPort,
  readRoute,
  toRouterName,
} from '../../../../shared/compose/projectDomains.ts'
import { takesWebPort } from '../../../../shared/network/proxyService.ts'
import type { PlanFinding } from '../../../../shared/model/swarm/stack.ts'
import { formatList } from '../../../core/actions/previewText.ts'
import type { ComposeService } from '../../../core/compose/composeFile.ts'
import { scopedName } from '../../../core/compose/convert/conversionContext.ts'
import { findProxy } from '../../../core/proxy/findProxy.ts'
import { noAddress, routeLabels, type Proxy } from '../../../core/proxy/traefikLabels.ts'
import { readExposedPorts } from '../../portForwarding/index.ts'
import type { Planning } from './planningPhases.ts'
import { domainFinding, findDomainProblems } from './findDomainProblems.ts'
import { getPlannedProxy, type ProxySetup } from '../domains/proxySetupStep.ts'
import { checkProxySetup } from '../domains/setUpProxy.ts'

export interface PlannedRoutes {
  readonly routes: ProjectRoutes
  readonly findings: readonly PlanFinding[]
  readonly setup?: ProxySetup | undefined
  readonly newDomains?: readonly string[]
  readonly repeatedDomains?: readonly string[]
}

const NO_ROUTE: ProjectRoutes[string] = { domains: [], port: 0, isPortFixed: false, network: '', labels: {} }

/** @param planning its file has no routes */
export async function planRoutes(planning: Planning): Promise<PlannedRoutes> {
  const { request, file } = planning
  const { stack, domains: changes = {} } = request
  const record = readProjectRecord(request.source)
  for (const key of Object.keys(changes)) {
    const isKnown = file.services.some(({ name }) => name === key) || changes[key]?.domains.length === 0
    if (record === null || !isKnown)
      throw new AppError(
        'input.invalid',
        record === null ? `${stack} is not a Compose project.` : `The project has no service ${key}.`,
        { field: 'domains' },
      )
  }
  if (record === null) return { routes: {}, findings: [] }
  const stored = readStoredRoutes(planning) ?? record.routes
  const routes = mergeChanges(stored, planning)
  const services = file.services.filter(({ name }) => Object.hasOwn(routes, name))
  const findings = Object.entries(routes).flatMap(([key, { domains }]): PlanFinding | [] =>
    services.some(({ name }) => name === key)
      ? []
      : {
          ...domainFinding(
            'warning',
            `${formatList(domains)} will not work, because these files have no service ${key}.`,
            'Give the domain to another service, or remove it.',
          ),
          fixes: [optionFix('domain')],
        },
  )
  for (const service of file.services) {
    const { domains = [], port = 0 } = Object.hasOwn(routes, service.name) ? {} : (stored[service.name] ?? {})
    const reopened = listTargets(service).includes(port)
      ? `, and its port ${port} will be published again`
      : ''
    if (domains.length > 0)
      findings.push(domainFinding('note', `${service.name} will lose ${formatList(domains)}${reopened}.`))
  }
  if (services.length === 0) return { routes, findings }

  const hasNewDomain = services.some(({ name }) =>
    routes[name]?.domains.some((each) => !stored[name]?.domains.includes(each)),
  )
  const currentNetwork = Object.values(stored).find(({ network }) => network !== '')?.network ?? null
  const { proxy, settings, problem } = await chooseProxy(planning, hasNewDomain, currentNetwork)
  for (const service of services) {
    const route = routes[service.name]
    if (route === undefined) continue
    const known = [...listTargets(service), ...(record.listensOn[service.name] ?? [])]
    const port =
      route.isPortFixed || (route.port > 0 && (known.length === 0 || known.includes(route.port)))
        ? route.port
        : (pickHttpPort(known) ?? (await readImagePort(planning, service)) ?? 0)
    const router = toRouterName(scopedName(stack, service.name))
    const address = { ...noAddress, domains: route.domains }
    const labels = proxy ? routeLabels(router, { address, login: '', port }, proxy) : route.labels
    routes[service.name] = {
      ...route,
      port,
      network: proxy?.network ?? route.network,
      labels: { ...labels, [portKey(router)]: String(port), [DOMAINS_LABEL]: route.domains.join() },
    }
  }
  const problems = findDomainProblems(planning, routes, stored)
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
  // Read the existing routes from the services, because the last deploy may have failed.
  const newDomains = services.flatMap(({ name: key }) => {
    const { domains = [], port } = routes[key] ?? {}
    const running = readRunningRoute(planning, key)
    return domains.filter((each) => setup || running?.port !== port || !running?.domains.includes(each))
  })
  const repeatedDomains = Object.values(changes).flatMap(({ domains }) =>
    domains.filter((each) => !newDomains.includes(each)),
  )
  return { routes, findings: [...findings, ...problems], setup, newDomains, repeatedDomains }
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
      return running ? [[name, { ...NO_ROUTE, ...running }]] : []
    }),
  )
}

function readRunningRoute({ live, request }: Planning, key: string) {
  const name = scopedName(request.stack, key)
  const labels = live.services.find((each) => each.name === name)?.spec.Labels ?? {}
  const route = readRoute(name, labels)
  return route && { ...route, network: getProxyNetwork(labels) ?? '' }
}

/** Assigning a domain to one service removes it from the others. */
function mergeChanges(
  stored: ProjectRoutes,
  { request: { domains: changes = {} } }: Planning,
): ProjectRoutes {
  const taken = Object.values(changes).flatMap(({ domains }) => domains)
  const routes = Object.keys({ ...stored, ...changes }).map((key) => {
    const route = stored[key] ?? NO_ROUTE
    const { domains = route.domains.filter((each) => !taken.includes(each)), port } = changes[key] ?? {}
    return [
      key,
      { ...route, domains: Array.from(new Set(domains)), ...(port && { port, isPortFixed: true }) },
    ] as const
  })
  return Object.fromEntries(routes.filter(([, { domains }]) => domains.length > 0))
}

/** If Traefik cannot be read, existing domains keep their labels, so that other changes can still be deployed. */
async function chooseProxy(
  { engine, state, request, nodeHost, signal }: Planning,
  hasNewDomain: boolean,
  currentNetwork: string | null,
): Promise<{ proxy: Proxy | null; settings?: ProxySettings; problem?: PlanFinding }> {
  const found = await findProxy(engine, state, { nodeHost }, signal, currentNetwork).catch(
    (error: unknown) => {
      if (hasNewDomain || signal.aborted) throw error
    },
  )
  if (found !== null) return { proxy: found ?? null }
  const { email } = request
  if (email === undefined) {
    const problem = domainFinding(
      hasNewDomain ? 'error' : 'warning',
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
