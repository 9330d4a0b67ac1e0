// Searches log history with grep on each node, so that only matching lines are transferred.
import type { LogSearchQuery } from '#shared/contract/logs.ts'
import { AppError } from '#shared/errors.ts'
import type { LogItem } from '#shared/model/containers/logLine.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { renderTerminalLine } from '#shared/text/renderTerminalLine.ts'
import type { Engine } from '../docker/engine.ts'
import type { Host } from '../hosts/host.ts'
import { LineReader, toSortKey, type Line } from './lineReader.ts'
import { openLog } from './openLog.ts'
import { describeReadFailure } from './readHistory.ts'
import { findTarget, isReachable, nodeName, readLogContext } from './logContext.ts'
import { parseSince } from './parseSince.ts'
import { findNodeCli } from '../transfer/nodeCli.ts'
import {
  buildSearchScript,
  escapePattern,
  FAILURE_MARKER,
  MAX_STDERR_BYTES,
  NUL_SUBSTITUTE,
  type SearchCriteria,
} from './searchScript.ts'

/** These limits apply to all nodes combined. */
const MAX_MATCHES = 10_000
const MAX_MATCHED_CHARS = 64_000_000
const MAX_CONCURRENT_NODES = 6
const IDLE_TIMEOUT_MS = 60_000

export interface SearchedCluster {
  readonly engine: (signal: AbortSignal) => Promise<Engine>
  readonly host: (nodeId: string, signal: AbortSignal) => Promise<Host>
}

class Matches {
  lines: Line[] = []
  isCutShort = false
  #chars = 0
  readonly #pattern: RegExp

  constructor({ holds, matchCase }: SearchCriteria) {
    this.#pattern = new RegExp(holds.map(escapePattern).join('|'), matchCase ? '' : 'i')
  }

  addIfMatching(line: Line): void {
    if (!this.#pattern.test(renderTerminalLine(line.text).text)) return
    this.#chars += line.text.length
    this.isCutShort ||= this.lines.length >= MAX_MATCHES || this.#chars > MAX_MATCHED_CHARS
    if (!this.isCutShort) this.lines.push(line)
  }
}

/**
 * Searches all nodes, then yields the matching lines in time order.
 * @throws AppError `engine.notFound`, `link.lost`
 */
export async function* searchHistory(
  cluster: SearchedCluster,
  query: Pick<LogSearchQuery, 'target' | 'holds' | 'matchCase' | 'since'>,
  signal: AbortSignal,
): AsyncGenerator<LogItem, void, undefined> {
  const start = performance.now()
  const note = (text: string): LogItem => ({ kind: 'note', at: new Date().toISOString(), text })
  const engine = await cluster.engine(signal)
  const context = await readLogContext(engine, await findTarget(engine, query.target, signal), signal)
  yield { kind: 'tasks', tasks: [...context.tasks] }
  const criteria = {
    holds: query.holds,
    matchCase: query.matchCase,
    since: query.since === undefined ? null : parseSince(query.since, Date.now()),
  }
  const byNode = Map.groupBy(context.tasks, (task) => task.nodeId ?? '')
  const waiting = [...byNode]
  const found = new Matches(criteria)
  const notes: string[] = []
  const fallbackNodes: string[] = []
  const worker = async (): Promise<void> => {
    for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
      const [nodeId, tasks] = next
      const name = nodeName(context, nodeId)
      if (!tasks.every((task) => isReachable(context, task))) {
        notes.push(`${name} is unreachable, so its logs are missing`)
        continue
      }
      const failed = await searchNode(cluster, nodeId, tasks, criteria, found, signal)
      if (found.isCutShort) return
      if (failed.length > 0) fallbackNodes.push(name)
      for (const task of failed) {
        found.lines = found.lines.filter(({ taskId }) => taskId !== task.id)
        const failure = await searchTask(engine, task, name, criteria, found, signal)
        if (failure !== null && !notes.includes(failure)) notes.push(failure)
      }
    }
  }
  await Promise.all(Array.from({ length: MAX_CONCURRENT_NODES }, worker))
  for (const text of notes) yield note(text)
  const all = found.lines.map((line) => ({ line, stamp: toSortKey(line.at) }))
  all.sort((a, b) => (a.stamp < b.stamp ? -1 : a.stamp > b.stamp ? 1 : 0))
  for (let from = 0; from < all.length; from += 500) {
    const part = all.slice(from, from + 500)
    yield { kind: 'lines', lines: part.map(({ line }, index) => ({ seq: from + index, ...line })) }
  }
  if (found.isCutShort)
    yield note(
      `The search stopped after ${all.length.toLocaleString('en')} lines, so matches are missing. Choose a shorter time range`,
    )
  if (fallbackNodes.length > 0)
    yield note(
      `Could not run the docker command on ${fallbackNodes.join(', ')}, so the logs were downloaded and searched locally`,
    )
  const seconds = ((performance.now() - start) / 1000).toFixed(1)
  yield note(`${byNode.size} ${byNode.size === 1 ? 'node' : 'nodes'} searched in ${seconds} s`)
}

/** Returns the tasks that could not be searched in the node's shell. */
async function searchNode(
  { host }: SearchedCluster,
  nodeId: string,
  tasks: readonly Task[],
  criteria: SearchCriteria,
  found: Matches,
  signal: AbortSignal,
): Promise<readonly Task[]> {
  const failed = new Set<Task>()
  try {
    const cli = await findNodeCli(await host(nodeId, signal), signal)
    if (cli === null) return tasks
    const script = buildSearchScript(
      tasks.map(({ containerId }) => containerId ?? ''),
      criteria,
    )
    let section: { task: Task; source: Line['stream']; reader: LineReader; bytes: number } | undefined
    for await (const payload of splitLines(cli.shell.bytes(script, { signal, asRoot: cli.asRoot }))) {
      const start = payload.toString('latin1', 0, 20)
      const [, index, source] = /^#(\d+) (\w+)\n/.exec(start) ?? []
      const task = tasks[Number(index)]
      if (task !== undefined) {
        const reader = new LineReader({ taskId: task.id, serviceId: task.serviceId, nodeId })
        section = { task, source: source === 'stderr' ? source : 'stdout', reader, bytes: 0 }
      } else if (section !== undefined) {
        section.bytes += payload.length
        const isTruncated = section.source === 'stderr' && section.bytes >= MAX_STDERR_BYTES
        if (isTruncated || start.startsWith(FAILURE_MARKER)) failed.add(section.task)
        for (let at = payload.indexOf(NUL_SUBSTITUTE); at >= 0; at = payload.indexOf(NUL_SUBSTITUTE, at))
          payload[at] = 0
        for (const line of section.reader.push({ source: section.source, payload })) found.addIfMatching(line)
        if (found.isCutShort) break
      }
    }
    return [...failed]
  } catch (error) {
    signal.throwIfAborted()
    if (error instanceof AppError) return tasks
    throw error
  }
}

/** Each line keeps its line break. */
async function* splitLines(pieces: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer, void, undefined> {
  let partial: Buffer[] = []
  for await (const piece of pieces) {
    const bytes = Buffer.from(piece)
    let from = 0
    for (let end = bytes.indexOf(0x0a); end >= 0; end = bytes.indexOf(0x0a, from)) {
      yield Buffer.concat([...partial, bytes.subarray(from, end + 1)])
      partial = []
      from = end + 1
    }
    if (from < bytes.length) partial.push(bytes.subarray(from))
  }
}

/**
 * Downloads a task's logs through the manager and adds the matching lines to `found`.
 * @returns a message for the user if the logs could not be read, otherwise null
 */
async function searchTask(
  engine: Engine,
  task: Task,
  node: string,
  { since }: SearchCriteria,
  found: Matches,
  signal: AbortSignal,
): Promise<string | null> {
  try {
    const request = {
      kind: 'task',
      id: task.id,
      follow: false,
      tail: 'all',
      since,
      silence: IDLE_TIMEOUT_MS,
    } as const
    for await (const batch of (await openLog(engine, request, signal)).batches) {
      for (const line of batch) found.addIfMatching(line)
      if (found.isCutShort) break
    }
    return null
  } catch (error) {
    signal.throwIfAborted()
    return describeReadFailure(error, node, task)
  }
}
