// Runs the pre-deploy command as a one-off job, with the new image and the app's networks, environment,
// secrets and volumes.
import { AppError } from '#shared/errors.ts'
import { JOB_TIMEOUT_MS, STALL_TIMEOUT_MS } from '#core/jobs/timeouts.ts'
import { StallTimer } from '#core/actions/progressPoller.ts'
import type { Engine } from '#core/docker/engine.ts'
import {
  createJobSpec,
  runTemporaryService,
  type TemporaryService,
} from '#core/containers/temporaryService.ts'
import { hasEnded } from '#core/state/taskPhase.ts'
import { pause } from '#shared/util/pause.ts'
import { formatRoughDuration } from '#shared/text/times.ts'

const POLL_INTERVAL_MS = 1500

export interface PreDeployJob {
  readonly name: string
  readonly command: string
  /** The TaskTemplate of the new version. */
  readonly template: unknown
  /** The X-Registry-Auth header for the image. */
  readonly registryAuth?: string | undefined
}

/**
 * Streams the command's output to `log` and always removes the job afterward.
 * @throws AppError `timeout`, or `engine.failed` if the command fails or cannot start
 */
export async function runPreDeployJob(
  engine: (signal: AbortSignal) => Promise<Engine>,
  job: PreDeployJob,
  log: (line: string) => void,
  signal: AbortSignal,
): Promise<void> {
  const options = {
    engine,
    spec: createJobSpec(job),
    // The job runs the user's command on the app's data, and a leftover blocks the next deploy of its commit.
    isListed: true,
    registryAuth: job.registryAuth,
    about: `the job ${job.name}`,
  }
  await runTemporaryService(options, (service) => waitForJob(service, job, log, signal), signal)
}

async function waitForJob(
  service: TemporaryService,
  job: PreDeployJob,
  log: (line: string) => void,
  signal: AbortSignal,
): Promise<void> {
  let loggedCount = 0
  const forwardLog = async (): Promise<void> => {
    const lines = await service.readOutput()
    for (const line of lines.slice(loggedCount)) log(line)
    loggedCount = Math.max(loggedCount, lines.length)
  }
  const stall = new StallTimer()
  for (;;) {
    await pause(POLL_INTERVAL_MS, signal)
    signal.throwIfAborted()
    const [task] = await service.readTasks()
    if (task !== undefined && task.phase !== 'pending') await forwardLog()
    if (task === undefined || !hasEnded(task.phase)) {
      const isRunning = task?.phase === 'running'
      const waitedMs = stall.check(isRunning ? 'running' : 'starting', Date.now(), task && [task])
      const timeoutMs = isRunning ? JOB_TIMEOUT_MS : STALL_TIMEOUT_MS + stall.pullMs
      if (waitedMs < timeoutMs) continue
      const reason = task?.error ?? task?.message ?? 'no task was created'
      const limit = formatRoughDuration(timeoutMs)
      const problem = isRunning
        ? `did not finish within ${limit}`
        : `did not start within ${limit}: ${reason}`
      throw new AppError('timeout', `“${job.command}” ${problem}.`, {
        hint: 'The previous version keeps running.',
      })
    }
    if (task.phase === 'complete') return
    const cause = task.exitCode === null ? (task.error ?? task.message) : `exit code ${task.exitCode}`
    throw new AppError('engine.failed', `“${job.command}” failed: ${cause}.`, {
      hint: 'The previous version keeps running. See the build log for the command’s output.',
    })
  }
}
