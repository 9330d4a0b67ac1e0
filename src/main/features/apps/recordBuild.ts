// Writes down a deploy when it has ended: what became of it, how long it took, and everything that it said.
import type { AppBuild, BuildLine } from '../../../shared/model/app.ts'
import type { Operation } from '../../../shared/model/operation.ts'
import { errorMessage } from '../../../shared/util/errorMessage.ts'
import type { StepSighting } from '../../core/actions/accepted.ts'
import type { AppBook } from '../../core/store/appBook.ts'

interface About extends Pick<AppBuild, 'app' | 'commit' | 'subject' | 'by' | 'node'> {
  /** Asked at the end. */
  readonly listensOn: () => AppBuild['listensOn']
  /** True if shutdown canceled the deploy. An automatic deploy then starts again after the restart. */
  readonly wasInterrupted: () => boolean
}

/** Passes on what `sightings` tells. @param add keeps the build */
export async function* recordBuild(
  { listensOn, wasInterrupted, ...about }: About,
  sightings: AsyncIterable<StepSighting>,
  add: (...build: Parameters<AppBook['addBuild']> extends [string, ...infer Rest] ? Rest : never) => void,
): AsyncGenerator<StepSighting> {
  const began = Date.now()
  const seconds = (): number => (Date.now() - began) / 1000
  const log: BuildLine[] = []
  const end = (state: AppBuild['state'], detail: string): void => {
    try {
      const at = new Date(began).toISOString()
      const outcome =
        state !== 'deployed' && wasInterrupted()
          ? { state: 'stopped' as const, detail: cutOff }
          : { state, detail }
      add({ ...about, ...outcome, at, seconds: Math.round(seconds()), listensOn: listensOn() }, log)
    } catch {
      // What was deployed is deployed, also where it cannot be written down.
    }
  }
  try {
    for await (const sighting of sightings) {
      for (const text of sighting.log) log.push({ at: seconds(), text })
      if (sighting.state === 'converged') end('deployed', sighting.detail)
      else if (sighting.state !== 'running') end('stopped', sighting.detail)
      yield sighting
    }
  } catch (error) {
    const detail = errorMessage(error)
    log.push({ at: seconds(), text: detail })
    end('failed', detail)
    throw error
  }
}

interface Unfinished {
  readonly operation: Operation
  /** Who began it. */
  readonly who: string
}

export const cutOff = 'Swarmdeck was closed in the middle'
/** A deploy that ends the program each time is not begun for ever. */
const mostCutOffs = 3

/** Whether the last deploy of this commit ended with the program, so that it is begun again. @param builds newest first */
export function isCutOff(builds: readonly AppBuild[], commit: string): boolean {
  const same = builds.filter((each) => commit.startsWith(each.commit))
  return same[0]?.detail === cutOff && same.filter(({ detail }) => detail === cutOff).length < mostCutOffs
}

/** Deploys that the program before ended in the middle of: what they printed is lost, what they did is not. */
export function recordCutOff(left: readonly Unfinished[], book: Pick<AppBook, 'builds' | 'addBuild'>): void {
  for (const { operation, who: by } of left) {
    const { action, connectionId, startedAt: at, steps } = operation
    if (action.kind !== 'app.deploy') continue
    const { app, subject } = action
    if (book.builds(connectionId, app).some((each) => each.at === at)) continue
    const commit = action.commit.slice(0, 12)
    const log = [...steps.map((step) => `${step.title}: ${step.detail || step.state}`), cutOff]
    const about = { app, commit, subject, by, node: '', listensOn: null, seconds: 0 }
    book.addBuild(
      connectionId,
      { ...about, state: 'stopped', detail: cutOff, at },
      log.map((text) => ({ at: 0, text })),
    )
  }
}
