// Who reaches whom over the overlay: a container on each node, in a network of their own, fetches from all others. A way that does
// not work is tried until the engines had time enough to find each other.
import { AppError } from '../../../../../shared/errors.ts'
import type { Engine } from '../../../../core/docker/engine.ts'
import { execIn } from '../../../../core/docker/execIn.ts'
import { waitUntil } from '../../../../core/jobs/waitUntil.ts'
import { fetchScript, readFetched, type Fetched } from './overlayScript.ts'
import { createTest, removeTests, runningTasks, type TestTask } from './testService.ts'
import { whyNoImage } from './whyNoImage.ts'

/** Tries of a round, about half a second each. */
const tries = 12
const betweenMs = 1000
/** Images are pulled within. */
const startingMs = 120_000
const removeMs = 20_000

export interface OverlayPlan {
  /** Of a manager. */
  readonly engine: Engine
  /** Names of the nodes that take part, by id. */
  readonly names: ReadonlyMap<string, string>
  readonly image: string
  /** What service and network are called, and by which they are found again where this is cut off. */
  readonly name: string
  readonly id: string
  /** Of the network. */
  readonly options: Readonly<Record<string, string>>
  readonly engineAt: (nodeId: string) => Promise<Engine>
  /** Whether the ways that begin there are done without, where the node cannot be asked. */
  readonly mayBeSilent: (nodeId: string) => boolean
  /** For a way that does not work; milliseconds. */
  readonly patienceMs: number
  readonly say: (text: string) => void
  /** Asked now and then while containers start; throws where there is no more use in waiting. @returns what to say of it */
  readonly stillThere?: () => Promise<string>
}

/** What a container on one node gets from one on another, by their ids; `untried` where that could not be asked to its end. */
export interface OverlayPair {
  readonly from: string
  readonly to: string
  readonly result: Fetched['result'] | 'untried'
}

/** `silent`: names of nodes that could not be asked. */
export interface TriedOverlay {
  readonly pairs: readonly OverlayPair[]
  readonly silent: readonly string[]
}

/** From the first container to the removal of all. Errors: `image.unresolved`, `engine.failed`, `timeout`. */
export async function tryOverlay(plan: OverlayPlan, signal: AbortSignal): Promise<TriedOverlay> {
  const { engine, id, say } = plan
  await removeTests(engine, id, signal)
  const tried = await fetchAll(plan, signal).catch(async (error: unknown) => {
    // Why it failed matters more than that its remains could not be removed, too: they are found again by their label.
    await removeTests(engine, id, AbortSignal.timeout(removeMs)).catch(() => {})
    throw error
  })
  say('Removing the test')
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
      onCount: (running) => say(`${running} of ${names.size} containers run${remark}`),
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
  say('Every container fetches from every other one')
  const found = await Promise.all(tasks.map((task) => waysFrom(plan, task, tasks, signal)))
  const silent = tasks.flatMap(({ nodeId }, at) => (found[at] === null ? [names.get(nodeId) ?? nodeId] : []))
  return { pairs: found.flatMap((pairs) => pairs ?? []), silent }
}

/** Ends early where only long answers are missing, which no waiting mends. Null: the node cannot be asked. */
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
        `${nameOf(own)} does not reach ${unheard().map(nameOf).join(', ')} yet; engines look for each other once a minute`,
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

/** Only long answers are missing there: waiting does not help, nor does starting an engine again. */
export const isTooLong = ({ result }: OverlayPair): boolean => result === 'small'

/**
 * How it went, in one sentence; throws `engine.failed` where a way does not work.
 * @param advice what is to be done first, a clause each
 */
export function verdictOf(
  { pairs, silent }: TriedOverlay,
  names: ReadonlyMap<string, string>,
  advice: readonly string[] = [],
): string {
  const bad = pairs.filter((pair) => !works(pair))
  if (bad.length === 0) {
    const unasked =
      silent.length === 0 ? '' : `. There is no link to ${silent.join(', ')}, to try it from there as well`
    return `${pairs.length} of ${pairs.length} ways over the overlay work${unasked}`
  }
  const nameOf = (id: string): string => names.get(id) ?? id
  const shown = bad.slice(0, 3).map(({ from, to }) => `${nameOf(from)} to ${nameOf(to)}`)
  const more = bad.length > shown.length ? ` and ${bad.length - shown.length} more` : ''
  throw new AppError(
    'engine.failed',
    `${bad.length} of ${pairs.length} ways over the overlay do not work: ${shown.join(', ')}${more}.`,
    {
      hint: bad.every(isTooLong)
        ? 'Lower the MTU of the network, or repair the one between these machines.'
        : `${advice.map((each) => `${each}. `).join('')}Open the data path port over UDP, 7946 over TCP and UDP between these machines; then try again.`,
    },
  )
}
