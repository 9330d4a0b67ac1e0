// Lists a stack's services with their state, nodes, version and addresses.
import { isDatabasePort } from '#shared/databases/databasePorts.ts'
import { AppError } from '#shared/errors.ts'
import { isBetweenRuns } from '#shared/model/swarm/service.ts'
import { publishedPortUrl } from '#shared/network/publishedPortUrl.ts'
import { findRoutes } from '#shared/network/siteCheckUrls.ts'
import { listRunningImages } from '#shared/swarm/runningImages.ts'
import { findServices, toShortName } from './findServices.ts'
import type { Report } from './report.ts'
import type { ReaderSession } from './session.ts'
import { formatImages, formatReason } from './status.ts'
import { formatTable } from './terminal.ts'

/** Returns the state that the session has already read. */
async function readState({ client, connectionId }: ReaderSession, call: { readonly signal: AbortSignal }) {
  for await (const change of client.cluster.watch({ connectionId }, call)) return change
  throw new AppError('cancelled', 'The command was canceled.')
}

/** Returns the exit code, which is 0 also if a service is down. */
export async function listServices(session: ReaderSession, report: Report): Promise<number> {
  const { client, connectionId, options, terminal } = session
  const { stack } = options
  const call = { signal: session.startDeadline() }
  const [services, revisions] = await Promise.all([
    findServices(session),
    client.stacks.revisions({ connectionId, stack }, call),
  ])
  const { nodes: allNodes = [], tasks: allTasks = [] } = await readState(session, call)
  report.services = services.map((service) => {
    const { id, name, image, health, running, desired, nextRunAt, ports } = service
    const tasks = allTasks.filter(({ serviceId, phase }) => serviceId === id && phase === 'running')
    const runsOn = new Set(tasks.flatMap(({ nodeId }) => nodeId ?? []))
    const published = ports.map((port) => {
      const url = isDatabasePort(service, port.target) ? null : publishedPortUrl(port, allNodes, runsOn)
      return url?.url ?? `${port.published ?? ''}->${port.target}/${port.protocol}`
    })
    return {
      name,
      image,
      health,
      running,
      desired,
      nextRunAt,
      runningImages: listRunningImages(service, tasks),
      nodes: allNodes.flatMap((node) => (runsOn.has(node.id) ? node.hostname : [])),
      addresses: [...new Set([...findRoutes(service).map(({ url }) => url), ...published])],
    }
  })
  const rows = report.services.map(({ name, image, nodes = [], addresses = [], ...each }) => [
    toShortName(name, stack),
    each.health === 'complete'
      ? 'completed'
      : isBetweenRuns(each)
        ? 'waiting'
        : `${each.health === 'degraded' && each.running === 0 ? 'down' : each.health.replace(/[A-Z]/, (letter) => ` ${letter.toLowerCase()}`)} ${each.running}/${each.desired}`,
    nodes.join(', ') || '-',
    formatImages(each.runningImages, image, revisions),
    addresses.join(', '),
  ])
  terminal.out(
    ...(options.namesOnly
      ? rows.map(([name = '']) => name)
      : formatTable([['SERVICE', 'STATE', 'NODE', 'VERSION', 'ADDRESS'], ...rows])),
  )
  const files = options.namesOnly
    ? []
    : await session.findContainerFiles({ connectionId, services }, session.startDeadline())
  terminal.err(...files.map((each) => `Warning: ${formatReason(each)}`))
  return 0
}
