// Runs the pre-deploy command as a one-off job, with the new image and the app's networks, environment, secrets
// and volumes.
import { z } from 'zod'
import { AppError } from '../../../shared/errors.ts'
import { formatTimeout, JOB_TIMEOUT_MS, STALL_TIMEOUT_MS } from '../../core/actions/deadlines.ts'
import { readTasks } from '../../core/actions/readTasks.ts'
import { StallTimer } from '../../core/actions/sighting.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { engineRequest } from '../../core/docker/engineRequest.ts'
import { hasEnded } from '../../core/state/taskPhase.ts'
import { created } from './appSpec.ts'
import { linesOf } from './linesOf.ts'
import { pause } from '../../../shared/util/pause.ts'

const everyMs = 1500
const removingMs = 20_000
/** Each poll rereads the log, up to this many lines from the end. */
const mostLines = 2000

const template = z.looseObject({
  ContainerSpec: z.looseObject({}),
  Networks: z.array(z.looseObject({ Target: z.string() })).nullish(),
  Placement: z.looseObject({}).nullish(),
})

export interface RunBefore {
  readonly name: string
  readonly command: string
  /** The TaskTemplate of the new version. */
  readonly template: unknown
  /** The X-Registry-Auth header for the image. */
  readonly registryAuth?: string | undefined
}

/** Drops network aliases so that the job never receives the app's traffic. */
export function jobSpec({ name, command, template: given }: RunBefore): Readonly<Record<string, unknown>> {
  const {
    ContainerSpec: container,
    Networks: networks,
    Placement: placement,
    ...rest
  } = template.parse(given)
  return {
    Name: name,
    Labels: {},
    TaskTemplate: {
      ...rest,
      ContainerSpec: {
        ...container,
        Command: ['/bin/sh', '-c', command],
        Args: [],
        Healthcheck: { Test: ['NONE'] },
      },
      Placement: { ...placement, MaxReplicas: 0 },
      Networks: (networks ?? []).map(({ Target }) => ({ Target })),
      RestartPolicy: { Condition: 'none' },
    },
    Mode: { ReplicatedJob: { MaxConcurrent: 1, TotalCompletions: 1 } },
  }
}

/**
 * Streams the command's output to `log` and always removes the job afterward.
 * Throws `timeout`, or `engine.failed` if the command fails or cannot start.
 */
export async function runBefore(
  engine: (signal: AbortSignal) => Promise<Engine>,
  what: RunBefore,
  say: (line: string) => void,
  signal: AbortSignal,
): Promise<void> {
  const about = `the job ${what.name}`
  const { registryAuth } = what
  const body = jobSpec(what)
  const request = { method: 'POST', path: '/services/create', body, registryAuth, about } as const
  const { ID: id } = created.parse(await engineRequest(await engine(signal), request, signal))
  try {
    let told = 0
    const tell = async (): Promise<void> => {
      const lines = await linesOf(await engine(signal), { kind: 'service', id }, mostLines, signal)
      for (const line of lines.slice(told)) say(line)
      told = Math.max(told, lines.length)
    }
    const stall = new StallTimer()
    for (;;) {
      await pause(everyMs, signal)
      signal.throwIfAborted()
      const names = { service: () => undefined, nodeName: () => undefined }
      const [task] = await readTasks(await engine(signal), { service: [id] }, names, signal)
      if (task !== undefined && task.phase !== 'pending') await tell()
      if (task === undefined || !hasEnded(task.phase)) {
        const isRunning = task?.phase === 'running'
        const waitedMs = stall.check(isRunning ? 'running' : 'starting', Date.now(), task && [task])
        const timeoutMs = isRunning ? JOB_TIMEOUT_MS : STALL_TIMEOUT_MS + stall.pullMs
        if (waitedMs < timeoutMs) continue
        const reason = task?.error ?? task?.message ?? 'it has no task'
        const limit = formatTimeout(timeoutMs)
        const problem = isRunning
          ? `did not finish within ${limit}`
          : `did not start within ${limit}: ${reason}`
        throw new AppError('timeout', `“${what.command}” ${problem}.`, {
          hint: 'The previous version keeps running.',
        })
      }
      if (task.phase === 'complete') return
      const why = task.exitCode === null ? (task.error ?? task.message) : `exit code ${task.exitCode}`
      throw new AppError('engine.failed', `“${what.command}” failed: ${why}.`, {
        hint: 'The previous version keeps running. See the build log for the command’s output.',
      })
    }
  } finally {
    const late = AbortSignal.timeout(removingMs)
    const removal = { method: 'DELETE', path: `/services/${id}`, about } as const
    await engineRequest(await engine(late), removal, late)
  }
}
