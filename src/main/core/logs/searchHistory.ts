// Searches log history with grep on each node, so that only matching lines are transferred.
import type { LogSearchQuery } from '../../../shared/contract/logs.ts'
import { AppError } from '../../../shared/errors.ts'
import type { LogItem } from '../../../shared/model/containers/logLine.ts'
import type { Task } from '../../../shared/model/swarm/task.ts'
import { shellQuote } from '../../../shared/text/shellQuote.ts'
import { renderTerminalLine } from '../../../shared/text/renderTerminalLine.ts'
import type { Engine } from '../docker/engine.ts'
import type { Host } from '../hosts/host.ts'
import { MAX_LINE_BYTES, toSortKey, type Line } from './lineReader.ts'
import { openLog } from './openLog.ts'
import { describeReadFailure } from './readHistory.ts'
import { findTarget, isReachable, nodeName, readLogContext } from './logContext.ts'
import { parseSince } from './parseSince.ts'

/** The maximum number of matches for all nodes combined. */
const MAX_MATCHES = 10_000
const MAX_CONCURRENT_NODES = 6
const IDLE_TIMEOUT_MS = 60_000
/** The script's exit code if the SSH user cannot run docker. */
const NO_DOCKER_EXIT_CODE = 93

export interface SearchedCluster {
  readonly engine: (signal: AbortSignal) => Promise<Engine>
  readonly host: (nodeId: string, signal: AbortSignal) => Promise<Host>
}

type SearchCriteria = Pick<LogSearchQuery, 'holds' | 'matchCase'> & { readonly since: string | null }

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
  const found: Line[] = []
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
      const hits = await searchNode(cluster, nodeId, tasks, criteria, signal)
      if (hits !== null) for (const line of hits) found.push(line)
      else {
        fallbackNodes.push(name)
        for (const task of tasks) {
          const failure = await searchTask(engine, task, name, criteria, found, signal)
          if (failure !== null && !notes.includes(failure)) notes.push(failure)
        }
      }
    }
  }
  await Promise.all(Array.from({ length: MAX_CONCURRENT_NODES }, worker))
  for (const text of notes) yield note(text)
  const all = found.map((line) => ({ line, stamp: toSortKey(line.at) }))
  all.sort((a, b) => (a.stamp < b.stamp ? -1 : a.stamp > b.stamp ? 1 : 0))
  for (let from = 0; from < Math.min(all.length, MAX_MATCHES); from += 500) {
    const part = all.slice(from, Math.min(from + 500, MAX_MATCHES))
    yield { kind: 'lines', lines: part.map(({ line }, index) => ({ seq: from + index, ...line })) }
  }
  if (all.length >= MAX_MATCHES)
    yield note(
      `Showing only the first ${MAX_MATCHES.toLocaleString('en')} lines. Choose a shorter time range`,
    )
  if (fallbackNodes.length > 0)
    yield note(
      `Could not run the docker command on ${fallbackNodes.join(', ')}, so the logs were downloaded and searched locally`,
    )
  const seconds = ((performance.now() - start) / 1000).toFixed(1)
  yield note(`${byNode.size} ${byNode.size === 1 ? 'node' : 'nodes'} searched in ${seconds} s`)
}

/** Returns null if the search cannot run in the node's shell. */
async function searchNode(
  { host }: SearchedCluster,
  nodeId: string,
  tasks: readonly Task[],
  criteria: SearchCriteria,
  signal: AbortSignal,
): Promise<Line[] | null> {
  try {
    const shell = await (await host(nodeId, signal)).shell(signal)
    const lines: Line[] = []
    const script = buildSearchScript(
      tasks.map(({ containerId }) => containerId ?? ''),
      criteria,
    )
    for await (const line of splitLines(shell.bytes(script, { signal }))) {
      const match = parseMatch(line, tasks)
      if (match !== null) lines.push(match)
    }
    return lines
  } catch (error) {
    signal.throwIfAborted()
    if (error instanceof AppError) return null
    throw error
  }
}

/**
 * Builds the search script. It searches both output streams, because `docker logs` keeps stdout and stderr
 * separate. Each match starts with the container's index and the stream:
 * `0 o 2026-01-31T10:00:00.123456789Z text`
 */
export function buildSearchScript(
  containers: readonly string[],
  { holds, matchCase, since }: SearchCriteria,
): string {
  const terms = holds.map((each) => `-e ${shellQuote(each)}`).join(' ')
  // Color codes are stripped because they can appear in the middle of a search term.
  const grep =
    holds.length === 0
      ? 'cat'
      : `sed "s/$(printf '\\033')\\[[0-9;]*m//g" | grep -F ${matchCase ? '' : '-i '}${terms}`
  const logs = `docker logs --timestamps ${since === null ? '' : `--since ${since} `}"$2"`
  return [
    `docker ps -q >/dev/null 2>&1 || exit ${NO_DOCKER_EXIT_CODE}`,
    `hits() { ${grep} | sed "s/^/$1 /"; }`,
    `search() { { { ${logs} 2>&3 | hits "$1 o" >&4; } 3>&1 | hits "$1 e" >&4; } 4>&1; }`,
    `{ ${containers.map((id, index) => `search ${index} ${shellQuote(id)}`).join('; ')}; } | head -n ${MAX_MATCHES}`,
  ].join('\n')
}

async function* splitLines(pieces: AsyncIterable<Uint8Array>): AsyncGenerator<string, void, undefined> {
  let partial: Buffer[] = []
  for await (const piece of pieces) {
    const bytes = Buffer.from(piece)
    let from = 0
    for (let end = bytes.indexOf(0x0a); end >= 0; end = bytes.indexOf(0x0a, from)) {
      yield Buffer.concat([...partial, bytes.subarray(from, end)]).toString('utf8')
      partial = []
      from = end + 1
    }
    if (from < bytes.length) partial.push(bytes.subarray(from))
  }
  if (partial.length > 0) yield Buffer.concat(partial).toString('utf8')
}

/** Parses one line of the script's output. Returns null for Docker CLI messages, which have no timestamp. */
function parseMatch(line: string, tasks: readonly Task[]): Line | null {
  const [, number = '', stream, at = '', text = ''] = /^(\d+) ([oe]) (\d{4}-\S+Z) ?([^]*)$/.exec(line) ?? []
  const task = tasks[Number(number)]
  if (stream === undefined || task === undefined) return null
  return {
    at,
    stream: stream === 'e' ? 'stderr' : 'stdout',
    taskId: task.id,
    serviceId: task.serviceId,
    nodeId: task.nodeId ?? '',
    text: text.slice(0, MAX_LINE_BYTES),
    cut: text.length > MAX_LINE_BYTES,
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
  { holds, matchCase, since }: SearchCriteria,
  found: Line[],
  signal: AbortSignal,
): Promise<string | null> {
  const normalize = (text: string): string => (matchCase ? text : text.toLowerCase())
  const terms = holds.map(normalize)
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
      for (const line of batch) {
        if (found.length >= MAX_MATCHES) return null
        const text = normalize(renderTerminalLine(line.text).text)
        if (terms.length === 0 || terms.some((word) => text.includes(word))) found.push(line)
      }
    }
    return null
  } catch (error) {
    signal.throwIfAborted()
    return describeReadFailure(error, node)
  }
}
