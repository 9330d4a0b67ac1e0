// Refuses to publish a node's SSH port through the routing mesh, which redirects the port on every node even if
// sshd listens on it. Another program's port causes a warning. In host mode, the task only fails to bind the port.
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { byName } from '#shared/text/naturalSort.ts'
import { waitAtMost, withTimeout } from '#shared/util/withTimeout.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { ProposedService } from '#core/actions/proposal.ts'
import { forEachConcurrent } from '#core/jobs/forEachConcurrent.ts'
import { listPublishedPorts, publishedPorts, type PublishedPort } from '../../services/index.ts'
import { warning, type Facts, type PreflightProblem } from '../check.ts'
import { findHostPrograms, type HostProgramContext } from './findHostPrograms.ts'
import { DEFAULT_SSH_PORT, readSshPorts, type SshPorts } from './readSshPorts.ts'

type Context = HostProgramContext & Pick<Facts, 'state' | 'isPreview'> & Partial<Pick<Facts, 'removedIds'>>

const TIMEOUT_MS = 8000
/** Most ports are harmless, so a node that hangs must not delay their deploy. */
const UNLIKELY_PORT_TIMEOUT_MS = 1000
const CONCURRENCY = 16
const SUGGESTED_PORT = 2222

const listMeshPorts = (ports: readonly PublishedPort[]): number[] =>
  ports.filter(({ port, host }) => !host && port.endsWith('/tcp')).map(({ port }) => Number.parseInt(port))

export async function checkSshPorts(
  services: readonly Pick<ProposedService, 'name' | 'before' | 'after'>[],
  context: Context,
): Promise<PreflightProblem[]> {
  const requested = services.flatMap(({ name, before, after }) => {
    const current = new Set(listMeshPorts(publishedPorts(name, before ?? {})))
    return listMeshPorts(publishedPorts(name, after)).flatMap((port) =>
      current.has(port) ? [] : { name, port },
    )
  })
  if (requested.length === 0) return []
  const published = new Set(listMeshPorts(listPublishedPorts([...context.state.services.values()])))
  const added = requested.filter(({ port }) => !published.has(port))
  if (added.length === 0) return []

  const nodes = [...context.state.nodes.values()].sort((a, b) => byName(a.hostname, b.hostname))
  const found = await readNodes(nodes, new Set(added.map(({ port }) => port)), context)
  const listNames = (matches: (result: SshPorts | undefined) => boolean): string[] =>
    nodes.filter(({ id }) => matches(found.get(id))).map(({ hostname }) => hostname)
  const taken = new Set([...published, ...[...found.values()].flatMap(({ ports }) => ports)])
  let suggested = SUGGESTED_PORT
  while (taken.has(suggested)) suggested += 1
  const hint = `Publish another port, such as ${suggested}, or move SSH to another port first.`

  const sshProblems = added.flatMap(({ name, port }): PreflightProblem | [] => {
    const lockedOut = listNames((result) => result?.ports.includes(port) === true)
    if (lockedOut.length > 0) {
      const message = `Port ${port} is the SSH port of ${formatList(lockedOut)}. If ${name} publishes it, you can no longer log in through that port.`
      return {
        ...warning('plan.sshPort', name, message, hint),
        harm: { kind: 'outage', code: 'engine.conflict' },
      }
    }
    const unchecked = port === DEFAULT_SSH_PORT ? listNames((result) => result?.isUncertain !== false) : []
    if (unchecked.length === 0) return []
    const message = `Port ${port} may be the SSH port of ${formatList(unchecked)}, which Swarmdeck could not check. Publishing it for ${name} would then lock you out.`
    return warning('plan.sshPortUnchecked', name, message, hint)
  })
  if (context.isPreview !== true) return sshProblems
  const replaced = new Set([
    ...added.map(({ name }) => name),
    ...[...(context.removedIds ?? [])].flatMap((id) => context.state.services.get(id)?.name ?? []),
  ])
  const otherPorts = added.filter(({ port }) => port !== DEFAULT_SSH_PORT && !taken.has(port))
  const programs = await Promise.all(
    nodes.map(async ({ id, hostname }) => {
      const listeners = found
        .get(id)
        ?.listeners?.filter((each) => otherPorts.some(({ port }) => port === each.port))
      return (await findHostPrograms(id, listeners ?? [], replaced, context)).map((each) => ({
        ...each,
        hostname,
      }))
    }),
  )
  return [...sshProblems, ...otherPorts.flatMap((each) => describeTakeover(each, programs.flat()))]
}

function describeTakeover(
  { name, port }: { readonly name: string; readonly port: number },
  programs: ReadonlyArray<{ readonly port: number; readonly owner: string; readonly hostname: string }>,
): PreflightProblem[] {
  const byOwner = Map.groupBy(
    programs.filter((each) => each.port === port),
    ({ owner }) => owner,
  )
  return [...byOwner].map(([owner, group]) =>
    warning(
      'plan.portHeld',
      name,
      `Port ${port}/tcp on ${formatList([...new Set(group.map(({ hostname }) => hostname))])} is taken by ${owner}: the routing mesh will send its traffic to ${name} instead.`,
      'Publish a different port, or free up this port first.',
    ),
  )
}

/** Leaves out the nodes that fail or time out. */
async function readNodes(
  nodes: readonly SwarmNode[],
  ports: ReadonlySet<number>,
  { state, nodeHost, signal }: Context,
): Promise<ReadonlyMap<string, SshPorts>> {
  const found = new Map<string, SshPorts>()
  const deadline = withTimeout(signal, TIMEOUT_MS)
  let isFinished = false
  const read = async ({ id }: SwarmNode): Promise<void> => {
    if (isFinished) return
    try {
      found.set(id, await readSshPorts(await nodeHost(id, deadline), deadline))
    } catch {
      // The caller reports the node as unchecked.
    }
  }
  const { connected = [], others = [] } = Object.groupBy(
    nodes.filter((node) => node.state === 'ready'),
    ({ id }) => (id === state.info?.nodeId ? 'connected' : 'others'),
  )
  const readingOthers = forEachConcurrent(others, CONCURRENCY, read)
  await Promise.all([
    waitAtMost(Promise.all(connected.map(read)), TIMEOUT_MS, deadline),
    waitAtMost(readingOthers, UNLIKELY_PORT_TIMEOUT_MS, deadline),
  ])
  const likely = [DEFAULT_SSH_PORT, ...[...found.values()].flatMap((result) => result.ports)]
  if (likely.some((port) => ports.has(port))) await waitAtMost(readingOthers, TIMEOUT_MS, deadline)
  // Logins in progress continue, so that the next check can use them.
  isFinished = true
  signal.throwIfAborted()
  return found
}
