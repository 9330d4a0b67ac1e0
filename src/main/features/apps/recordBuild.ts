// Records a finished deploy's outcome, duration and log in the build history.
import type { AppBuild, BuildLine } from '../../../shared/model/app.ts'
import type { Operation } from '../../../shared/model/operation.ts'
import { errorMessage } from '../../../shared/util/errorMessage.ts'
import type { StepSighting } from '../../core/actions/accepted.ts'
import type { AppBook } from '../../core/store/appBook.ts'

interface About extends Pick<AppBuild, 'app' | 'commit' | 'subject' | 'by' | 'node'> {
  /** Called when the deploy finishes. */
  readonly listensOn: () => AppBuild['listensOn']
  /** True if shutdown canceled the deploy. An automatic deploy then starts again after the restart. */
  readonly wasInterrupted: () => boolean
}

/** Passes the status updates through and calls `add` to save the build when they finish. */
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
      // Failing to save the history must not fail the deploy.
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
  /** The user who started the operation. */
  readonly who: string
}

/** Stored in the build history and compared later, so the text must not change. */
export const cutOff = 'Swarmdeck was closed in the middle'
/** Prevents endless retries of a deploy that crashes Swarmdeck. */
const mostCutOffs = 3

/**
 * Whether the last deploy of this commit was interrupted by Swarmdeck exiting and should be retried.
 * @param builds newest first
 */
export function isCutOff(builds: readonly AppBuild[], commit: string): boolean {
  const same = builds.filter((each) => commit.startsWith(each.commit))
  return same[0]?.detail === cutOff && same.filter(({ detail }) => detail === cutOff).length < mostCutOffs
}

/** Records deploys that were interrupted in the previous run. Their output is lost, but their steps are known. */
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
