// Finds the size and the route of a move's data for the preview. Changes nothing on the nodes.
import { AppError } from '#shared/errors.ts'
import type { CopyEstimate } from '#shared/state/operation.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import { pause } from '#shared/util/pause.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import type { Host } from '#core/hosts/host.ts'
import { runAsRootIfPossible } from '#core/hosts/runAsRootIfPossible.ts'
import { estimateSeconds, predictRoute } from '#core/transfer/transfer.ts'
import { listNodeVolumes } from '../volumes/nodeVolumes.ts'
import { inspectVolume } from '../volumes/volumeApi.ts'
import type { MovePlan } from './movePlan.ts'

/** A slower measurement continues in the background, and a later preview shows its result. */
const MAX_WAIT_MS = 400
const MEASURE_TIMEOUT_MS = 60_000
/** An open dialog refreshes its preview every few seconds, and measuring visits every file. */
const SIZE_CACHE_MS = 2 * 60_000
/** Starting the helpers, and waiting for Swarm to stop and start the service. */
const OVERHEAD_SECONDS = 20

interface Data {
  readonly volumes: readonly string[]
  readonly paths: readonly string[]
}

const sizes = new WeakMap<Host, Map<string, Promise<number | null>>>()

export async function estimateCopy(
  { source, target }: MovePlan['nodes'],
  data: Data,
  { tools, signal }: Pick<ActionContext, 'tools' | 'signal'>,
): Promise<CopyEstimate> {
  const host = await tools.nodeHost(source.id, signal)
  const ends = { source, target, nodeHost: tools.nodeHost.bind(tools) }
  const timeout = pause(MAX_WAIT_MS, signal).then(() => null)
  const [route, bytes] = await Promise.all([
    Promise.race([predictRoute(ends, abortAfter(MEASURE_TIMEOUT_MS)).catch(() => null), timeout]),
    Promise.race([readSize(host, data), timeout]),
  ])
  return {
    bytes,
    route: route === null ? null : route.kind === 'relay' ? 'relay' : 'direct',
    relayReason: route?.kind === 'relay' ? route.reason : null,
    seconds: route === null || bytes === null ? null : estimateSeconds(route, bytes) + OVERHEAD_SECONDS,
  }
}

function readSize(host: Host, data: Data): Promise<number | null> {
  const known = sizes.get(host) ?? new Map<string, Promise<number | null>>()
  sizes.set(host, known)
  const key = JSON.stringify(data)
  let size = known.get(key)
  if (size === undefined) {
    size = measure(host, data, abortAfter(MEASURE_TIMEOUT_MS)).catch(() => null)
    known.set(key, size)
    setTimeout(() => known.delete(key), SIZE_CACHE_MS).unref()
  }
  return size
}

/** Prefers `du`, because Docker can measure only all of a node's volumes at once, and no host paths. */
async function measure(host: Host, { volumes, paths }: Data, signal: AbortSignal): Promise<number | null> {
  const engine = await host.engine(signal)
  const found = await Promise.all(volumes.map((name) => inspectVolume(engine, name, signal)))
  const bytes = await runDu(host, [...found.map((volume) => volume?.Mountpoint ?? ''), ...paths], signal)
  if (bytes !== null || paths.length > 0) return bytes
  const all = await listNodeVolumes(engine, true, signal, Promise.resolve([]))
  const measured = all.flatMap(({ name, sizeBytes }) => (volumes.includes(name) ? (sizeBytes ?? []) : []))
  return measured.length === volumes.length ? measured.reduce((sum, size) => sum + size, 0) : null
}

/** Returns null if the node has no shell, or if a path cannot be read. */
async function runDu(host: Host, paths: readonly string[], signal: AbortSignal): Promise<number | null> {
  const script = shellLine(['du', '-skx', '--', ...paths])
  try {
    const { stdout, stderr } =
      (await runAsRootIfPossible(host, script, signal)) ??
      (await (await host.shell(signal)).run(script, { signal }))
    // Ignore the exit code, which is also 1 if the running service has just deleted a file.
    const lines = [...stdout.matchAll(/^(\d+)\t/gm)]
    if (lines.length !== paths.length || stderr.includes('Permission denied')) return null
    return lines.reduce((sum, [, kib]) => sum + Number(kib) * 1024, 0)
  } catch (error) {
    if (error instanceof AppError && error.code === 'host.noShell') return null
    throw error
  }
}
