// Records a finished deploy's outcome, duration and log in the build history.
import type { AppBuild, BuildLine } from '#shared/model/apps/app.ts'
import type { Operation } from '#shared/state/operation.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import type { StepStatus } from '#core/actions/acceptedAction.ts'
import type { AppStore } from '#core/store/appStore.ts'

interface BuildInfo extends Pick<AppBuild, 'app' | 'commit' | 'subject' | 'by' | 'node'> {
  /** Returns the ports that the app listens on. They are not known until the deploy finishes. */
  readonly listensOn: () => AppBuild['listensOn']
  /**
   * Returns true if the deploy was canceled because Swarmdeck is shutting down. An automatic deploy is then
   * retried after the restart.
   */
  readonly wasInterrupted: () => boolean
}

/** Yields the deploy's status updates unchanged. After the last update, calls `add` to save the build. */
export async function* recordBuild(
  { listensOn, wasInterrupted, ...info }: BuildInfo,
  updates: AsyncIterable<StepStatus>,
  add: (...build: Parameters<AppStore['addBuild']> extends [string, ...infer Rest] ? Rest : never) => void,
): AsyncGenerator<StepStatus> {
  const startedAt = Date.now()
  const seconds = (): number => (Date.now() - startedAt) / 1000
  const log: BuildLine[] = []
  const finish = (state: AppBuild['state'], detail: string): void => {
    try {
      const at = new Date(startedAt).toISOString()
      const outcome =
        state !== 'deployed' && wasInterrupted()
          ? { state: 'stopped' as const, detail: INTERRUPTED_DETAIL }
          : { state, detail }
      add({ ...info, ...outcome, at, seconds: Math.round(seconds()), listensOn: listensOn() }, log)
    } catch {
      // Failing to save the history must not fail the deploy.
    }
  }
  try {
    for await (const status of updates) {
      for (const text of status.log) log.push({ at: seconds(), text })
      if (status.state === 'converged') finish('deployed', status.detail)
      else if (status.state !== 'running') finish('stopped', status.detail)
      yield status
    }
  } catch (error) {
    const detail = errorMessage(error)
    log.push({ at: seconds(), text: detail })
    finish('failed', detail)
    throw error
  }
}

interface UnfinishedOperation {
  readonly operation: Operation
  /** The user who started the operation. */
  readonly who: string
}

export const INTERRUPTED_DETAIL = 'Swarmdeck exited during the deploy'
/** Includes the wording of earlier releases, which may still be stored in the build history. */
const INTERRUPTED_DETAILS = new Set([INTERRUPTED_DETAIL, 'Swarmdeck was closed in the middle'])
/**
 * A deploy is no longer resumed after this many interruptions, because the deploy itself may be crashing
 * Swarmdeck.
 */
const MAX_INTERRUPTIONS = 3

/**
 * Returns true if this commit should be deployed again because Swarmdeck exited during its last deploy.
 * @param builds newest first
 */
export function shouldResumeDeploy(builds: readonly AppBuild[], commit: string): boolean {
  const commitBuilds = builds.filter((each) => commit.startsWith(each.commit))
  return (
    INTERRUPTED_DETAILS.has(commitBuilds[0]?.detail ?? '') &&
    commitBuilds.filter(({ detail }) => INTERRUPTED_DETAILS.has(detail)).length < MAX_INTERRUPTIONS
  )
}

/**
 * Adds build history entries for deploys that were interrupted when Swarmdeck last exited. The entries list
 * the steps, but the output is lost.
 */
export function recordInterruptedBuilds(
  unfinished: readonly UnfinishedOperation[],
  store: Pick<AppStore, 'builds' | 'addBuild'>,
): void {
  for (const { operation, who: by } of unfinished) {
    const { action, connectionId, startedAt: at, steps } = operation
    if (action.kind !== 'app.deploy') continue
    const { app, subject } = action
    if (store.builds(connectionId, app).some((each) => each.at === at)) continue
    const commit = action.commit.slice(0, 12)
    const log = [...steps.map((step) => `${step.title}: ${step.detail || step.state}`), INTERRUPTED_DETAIL]
    const info = { app, commit, subject, by, node: '', listensOn: null, seconds: 0 }
    store.addBuild(
      connectionId,
      { ...info, state: 'stopped', detail: INTERRUPTED_DETAIL, at },
      log.map((text) => ({ at: 0, text })),
    )
  }
}
