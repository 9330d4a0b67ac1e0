// Starts a container on each node in a temporary overlay network and has it fetch from all the others. Failed
// routes are retried until the Docker daemons have had time to discover each other.
import { AppError } from '../../../../../shared/errors.ts'
import type { Engine } from '../../../../core/docker/engine.ts'
import { execIn } from '../../../../core/docker/execIn.ts'
import { waitUntil } from '../../../../core/jobs/waitUntil.ts'
import { fetchScript, readFetched, type Fetched } from './overlayScript.ts'
import { createTest, removeTests, runningTasks, type TestTask } from './testService.ts'
import { whyNoImage } from './whyNoImage.ts'

/** Each attempt takes about half a second. */
const tries = 12
const betweenMs = 1000
/** Includes pulling the image. */
const startingMs = 120_000
const removeMs = 20_000

export interface OverlayPlan {
  /** Must be a manager. */
  readonly engine: Engine
  /** Names of the nodes that take part, by id. */
  readonly names: ReadonlyMap<string, string>
  readonly image: string
  /** Name of the service and network. `id` labels them, so that they can be removed after an interruption. */
  readonly name: string
  readonly id: string
  /** Driver options for the network. */
  readonly options: Readonly<Record<string, string>>
  readonly engineAt: (nodeId: string) => Promise<Engine>
  /** Whether to skip the routes from this node if Swarmdeck cannot connect to it. */
  readonly mayBeSilent: (nodeId: string) => boolean
  /** How long to retry a failing route. */
  readonly patienceMs: number
  readonly say: (text: string) => void
  /** Called periodically while containers start. Throws to stop waiting. @returns a suffix for the progress text */
  readonly stillThere?: () => Promise<string>
}

/** The result between two nodes, given by id. `untried` means that the fetch did not finish. */
export interface OverlayPair {
  readonly from: string
  readonly to: string
  readonly result: Fetched['result'] | 'untried'
}

/** `skippedNodes` holds the names of the nodes that Swarmdeck could not connect to. */
export interface TriedOverlay {
  readonly pairs: readonly OverlayPair[]
  readonly silent: readonly string[]
}

/** Runs the whole test, including cleanup. Errors: `image.unresolved`, `engine.failed`, `timeout`. */
export async function tryOverlay(plan: OverlayPlan, signal: AbortSignal): Promise<TriedOverlay> {
  const { engine, id, say } = plan
  await removeTests(engine, id, signal)
  const tried = await fetchAll(plan, signal).catch(async (error: unknown) => {
    // A cleanup failure must not hide the original error. The next run finds the leftovers by their label.
    await removeTests(engine, id, AbortSignal.timeout(removeMs)).catch(() => {})
    throw error
  })
  say('Removing the test containers')
  await removeTests(engine, id, signal)
  return tried
}

async function fetchAll(plan: OverlayPlan, signal: AbortSignal): Promise<TriedOverlay> {
  const { engine, names, image, name, id, options, say } = plan
  say('Starting a container on every node')
  const test = await createTest(engine, { name, image, setupId: id, options }, signal)
  let remark = ''
  const tasks = await runningTasks(
    engine,
    test,
    names,
    image,
    {
      withinMs: startingMs,
      onCount: (running) => say(`${running} of ${names.size} containers running${remark}`),
      stillThere: async () => {
        remark = (await plan.stillThere?.()) ?? ''
      },
      whyNoImage: async (nodeId) => {
        const own = await plan.engineAt(nodeId).catch(() => null)
        return own === null ? null : whyNoImage(own, image, signal)
      },
    },
    signal,
  )
  say('Sending requests between all containers')
  const found = await Promise.all(tasks.map((task) => waysFrom(plan, task, tasks, signal)))
  const silent = tasks.flatMap(({ nodeId }, at) => (found[at] === null ? [names.get(nodeId) ?? nodeId] : []))
  return { pairs: found.flatMap((pairs) => pairs ?? []), silent }
}

/** Does not retry MTU problems, which waiting cannot fix. Returns null if the node was skipped. */
async function waysFrom(
  { names, engineAt, mayBeSilent, patienceMs, say }: OverlayPlan,
  own: TestTask,
  tasks: readonly TestTask[],
  signal: AbortSignal,
): Promise<readonly OverlayPair[] | null> {
  const others = tasks.filter((task) => task !== own)
  const found = new Map<string, Fetched['result']>()
  const unheard = (): TestTask[] =>
    others.filter(({ address }) => (found.get(address) ?? 'nothing') === 'nothing')
  const nameOf = ({ nodeId }: TestTask): string => names.get(nodeId) ?? nodeId
  const probe = async (): Promise<TestTask[] | null> => {
    const script = fetchScript(
      unheard().map(({ address }) => address),
      tries,
    )
    try {
      const { stdout } = await execIn(await engineAt(own.nodeId), own.containerId, ['sh', '-c', script], {
        signal,
      })
      for (const { address, result } of readFetched(stdout.toString())) found.set(address, result)
    } catch (error) {
      if (signal.aborted || !mayBeSilent(own.nodeId)) throw error
      return null
    }
    return unheard()
  }
  const unreachable = await waitUntil({
    read: probe,
    isDone: (missing) => missing === null || missing.length === 0,
    onWait: () =>
      say(
        `${nameOf(own)} cannot reach ${unheard().map(nameOf).join(', ')} yet; Docker retries peer discovery once a minute`,
      ),
    intervalMs: betweenMs,
    timeoutMs: patienceMs,
    signal,
  })
  if (unreachable === null) return null
  return others.map(({ nodeId, address }) => ({
    from: own.nodeId,
    to: nodeId,
    result: found.get(address) ?? 'untried',
  }))
}

export const works = ({ result }: OverlayPair): boolean => result === 'whole'

/** Only large responses are lost. Neither waiting nor restarting Docker helps. */
export const isTooLong = ({ result }: OverlayPair): boolean => result === 'small'

/**
 * Returns a one-sentence summary, or throws `engine.failed` if any route is broken.
 * @param advice sentences to put at the start of the hint, without final periods
 */
export function verdictOf(
  { pairs, silent }: TriedOverlay,
  names: ReadonlyMap<string, string>,
  advice: readonly string[] = [],
): string {
  const bad = pairs.filter((pair) => !works(pair))
  if (bad.length === 0) {
    const unasked =
      silent.length === 0
        ? ''
        : `. Routes from ${silent.join(', ')} were not tested because Swarmdeck could not connect`
    return `${pairs.length} of ${pairs.length} overlay routes work${unasked}`
  }
  const nameOf = (id: string): string => names.get(id) ?? id
  const shown = bad.slice(0, 3).map(({ from, to }) => `${nameOf(from)} to ${nameOf(to)}`)
  const more = bad.length > shown.length ? ` and ${bad.length - shown.length} more` : ''
  throw new AppError(
    'engine.failed',
    `${bad.length} of ${pairs.length} overlay routes do not work: ${shown.join(', ')}${more}.`,
    {
      hint: bad.every(isTooLong)
        ? 'Lower the overlay network’s MTU, or fix the MTU of the network between these nodes.'
        : `${advice.map((each) => `${each}. `).join('')}Open the data path port (UDP) and port 7946 (TCP and UDP) between these nodes, then try again.`,
    },
  )
}
