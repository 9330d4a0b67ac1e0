// Starts a container on each node in a temporary overlay network. Each container sends HTTP requests to all
// the others. Failed routes are retried until the Docker daemons have had time to discover each other.
import { AppError } from '#shared/errors.ts'
import type { MeshResult, OverlayTest } from '#shared/model/setup/networkTest.ts'
import { abortAfter, runWithTimeout } from '#shared/util/withTimeout.ts'
import type { Engine } from '#core/docker/engine.ts'
import { execInContainer } from '#core/docker/containerExec.ts'
import type { Host } from '#core/hosts/host.ts'
import { waitUntil } from '#core/jobs/waitUntil.ts'
import { buildFetchScript, parseFetchResults, type FetchResult } from './overlayTestScript.ts'
import {
  removeTestServices,
  runTestService,
  waitForTestTasks,
  type TestService,
  type TestTask,
} from './overlayTestService.ts'
import { explainPullFailure } from './explainPullFailure.ts'
import { probeMesh } from './probeMesh.ts'

/** Each attempt takes about half a second. */
const ATTEMPTS_PER_ROUND = 12
/** A round in which every request times out takes about 50 s. */
const ROUND_TIMEOUT_MS = 75_000
const ROUND_INTERVAL_MS = 1000
/** Includes pulling the image. */
const START_TIMEOUT_MS = 120_000
const CLEANUP_TIMEOUT_MS = 20_000

export interface OverlayProbeOptions {
  /** The Docker API of a manager node. */
  readonly engine: Engine
  /** Maps the ID of each node in the test to its hostname. */
  readonly names: ReadonlyMap<string, string>
  readonly image: string
  /** The name of both the test service and its network. */
  readonly name: string
  /**
   * The service and network are labeled with this ID, so that they can be cleaned up after an interruption.
   */
  readonly id: string
  /** Driver options for the network. */
  readonly options: Readonly<Record<string, string>>
  readonly getNodeHost: (nodeId: string) => Promise<Host>
  /**
   * Called if Swarmdeck cannot connect to a node. Return true to continue the test without sending requests
   * from that node.
   */
  readonly canSkipNode: (nodeId: string) => boolean
  /** How long to retry a failing route. */
  readonly timeoutMs: number
  readonly report: (text: string) => void
  /**
   * Called periodically while the test containers start. The callback can throw to abort the test. The
   * string that it returns is appended to the progress message.
   */
  readonly checkNodes?: () => Promise<string>
}

/**
 * The test result from one node to another. `from` and `to` are node IDs. `untried` means that the test did
 * not finish.
 */
export interface OverlayPair {
  readonly from: string
  readonly to: string
  readonly result: FetchResult['result'] | 'untried'
}

/** `skippedNodes` holds the names of the nodes that Swarmdeck could not connect to. */
export interface OverlayProbeResult {
  readonly pairs: readonly OverlayPair[]
  readonly skippedNodes: readonly string[]
  readonly mesh: readonly MeshResult[]
}

/** Runs the overlay test and cleans up afterward. Throws AppError `image.unresolved`, `engine.failed` or `timeout`. */
export async function probeOverlay(
  plan: OverlayProbeOptions,
  signal: AbortSignal,
): Promise<OverlayProbeResult> {
  const { engine, image, name, id, options, report } = plan
  await removeTestServices(engine, id, signal)
  report('Starting a container on every node')
  const spec = { name, image, setupId: id, options }
  const running = runTestService(engine, spec, (test) => probeAll(plan, test, signal), signal)
  const result = await running.catch(async (error: unknown) => {
    // A cleanup failure must not hide the original error. The next run finds the leftovers by their label.
    await removeTestServices(engine, id, abortAfter(CLEANUP_TIMEOUT_MS)).catch(() => {})
    throw error
  })
  await removeTestServices(engine, id, signal)
  return result
}

async function probeAll(
  plan: OverlayProbeOptions,
  test: TestService,
  signal: AbortSignal,
): Promise<OverlayProbeResult> {
  const direct = probeDirect(plan, test, signal)
  const sources = direct.then(
    (result) => (isConnected(result) ? result.sources : null),
    () => null,
  )
  const mesh = await probeMesh(plan, test.networkId, sources, signal)
  const { pairs, skippedNodes } = await direct
  signal.throwIfAborted()
  plan.report('Removing the test containers')
  return { pairs, skippedNodes, mesh }
}

/** `sources` are the containers that could send requests. */
async function probeDirect(
  plan: OverlayProbeOptions,
  test: TestService,
  signal: AbortSignal,
): Promise<Omit<OverlayProbeResult, 'mesh'> & { readonly sources: readonly TestTask[] }> {
  const { names, image, report } = plan
  let progressSuffix = ''
  const tasks = await waitForTestTasks(
    test,
    names,
    image,
    {
      timeoutMs: START_TIMEOUT_MS,
      onCount: (running) => report(`${running} of ${names.size} containers running${progressSuffix}`),
      checkNodes: async () => {
        progressSuffix = (await plan.checkNodes?.()) ?? ''
      },
      explainPullFailure: async (nodeId) => {
        const source = await plan
          .getNodeHost(nodeId)
          .then((host) => host.engine(signal))
          .catch(() => null)
        return source === null ? null : explainPullFailure(source, image, signal)
      },
    },
    signal,
  )
  report('Sending requests between all containers')
  const results = await Promise.all(tasks.map((task) => probeFromTask(plan, task, tasks, signal)))
  const skippedNodes = tasks.flatMap(({ nodeId }, index) =>
    results[index] === null ? [names.get(nodeId) ?? nodeId] : [],
  )
  const sources = tasks.filter((_, index) => results[index] !== null)
  return { pairs: results.flatMap((pairs) => pairs ?? []), skippedNodes, sources }
}

/**
 * Sends requests from one test container to all the others, and retries those that get no response. MTU
 * problems are not retried, because waiting does not fix them. Returns null if the source node was skipped.
 */
async function probeFromTask(
  { names, getNodeHost, canSkipNode, timeoutMs, report }: OverlayProbeOptions,
  source: TestTask,
  tasks: readonly TestTask[],
  signal: AbortSignal,
): Promise<readonly OverlayPair[] | null> {
  const others = tasks.filter((task) => task !== source)
  const results = new Map<string, FetchResult['result']>()
  const getUnreached = (): TestTask[] =>
    others.filter(({ address }) => (results.get(address) ?? 'nothing') === 'nothing')
  const nameOf = ({ nodeId }: TestTask): string => names.get(nodeId) ?? nodeId
  const probe = async (deadline: AbortSignal): Promise<TestTask[] | null> => {
    const script = buildFetchScript(
      getUnreached().map(({ address }) => address),
      ATTEMPTS_PER_ROUND,
    )
    try {
      const { stdout } = await execInContainer(
        await (await getNodeHost(source.nodeId)).engine(signal),
        source.containerId,
        ['sh', '-c', script],
        { signal: deadline },
      )
      for (const { address, result } of parseFetchResults(stdout.toString())) results.set(address, result)
    } catch (error) {
      if (deadline.aborted || !canSkipNode(source.nodeId)) throw error
      return null
    }
    return getUnreached()
  }
  const unreachable = await waitUntil({
    read: () =>
      runWithTimeout(signal, ROUND_TIMEOUT_MS, probe, () => {
        throw new AppError(
          'timeout',
          `The test container on ${nameOf(source)} gave no result within ${ROUND_TIMEOUT_MS / 1000} s.`,
        )
      }),
    isDone: (missing) => missing === null || missing.length === 0,
    onWait: () =>
      report(
        `${nameOf(source)} cannot reach ${getUnreached().map(nameOf).join(', ')} yet; Docker retries peer discovery once a minute`,
      ),
    intervalMs: ROUND_INTERVAL_MS,
    timeoutMs,
    signal,
  })
  if (unreachable === null) return null
  return others.map(({ nodeId, address }) => ({
    from: source.nodeId,
    to: nodeId,
    result: results.get(address) ?? 'untried',
  }))
}

export const isWorking = ({ result }: OverlayPair): boolean => result === 'whole'

/** True if only large responses are lost. Neither waiting nor restarting Docker fixes that. */
export const isMtuProblem = ({ result }: OverlayPair): boolean => result === 'small'

/** Whether at least small packets arrive on every route. */
export const isConnected = ({ pairs }: Pick<OverlayProbeResult, 'pairs'>): boolean =>
  pairs.every((pair) => isWorking(pair) || isMtuProblem(pair))

export const toOverlayTest = (
  { pairs, mesh }: OverlayProbeResult,
  { names, image }: Pick<OverlayProbeOptions, 'names' | 'image'>,
): OverlayTest => ({
  at: new Date().toISOString(),
  ways: pairs.length,
  broken: pairs
    .filter((pair) => !isWorking(pair))
    .map((pair) => ({
      from: names.get(pair.from) ?? pair.from,
      to: names.get(pair.to) ?? pair.to,
      reason: isMtuProblem(pair)
        ? 'Small responses arrive, but large ones do not. Lower the network’s MTU.'
        : 'No response arrived.',
    })),
  mesh: [...mesh],
  image,
})

/**
 * Returns a one-sentence summary, or throws AppError `engine.failed` if any route is broken.
 * @param advice sentences to put at the start of the error's hint. A period is added to each.
 */
export function checkOverlayResult(
  { pairs, skippedNodes }: Omit<OverlayProbeResult, 'mesh'>,
  names: ReadonlyMap<string, string>,
  advice: readonly string[] = [],
): string {
  const failed = pairs.filter((pair) => !isWorking(pair))
  if (failed.length === 0) {
    const skippedNote =
      skippedNodes.length === 0
        ? ''
        : `. Routes from ${skippedNodes.join(', ')} were not tested because Swarmdeck could not connect`
    if (pairs.length === 0) return `the overlay network was not tested${skippedNote}`
    return `${pairs.length} of ${pairs.length} overlay routes work${skippedNote}`
  }
  const nameOf = (id: string): string => names.get(id) ?? id
  const examples = failed.slice(0, 3).map(({ from, to }) => `${nameOf(from)} to ${nameOf(to)}`)
  const more = failed.length > examples.length ? ` and ${failed.length - examples.length} more` : ''
  throw new AppError(
    'engine.failed',
    `${failed.length} of ${pairs.length} overlay routes do not work: ${examples.join(', ')}${more}.`,
    {
      hint: failed.every(isMtuProblem)
        ? 'Lower the overlay network’s MTU, or fix the MTU of the network between these nodes.'
        : `${advice.map((each) => `${each}. `).join('')}Open the data path port (UDP) and port 7946 (TCP and UDP) between these nodes, then try again.`,
    },
  )
}
