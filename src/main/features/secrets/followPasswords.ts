// Finishes the password rotations that the last exit interrupted, and watches for services with an old password.
import type { Operation } from '#shared/state/operation.ts'
import type { RunAction } from '#core/actions/acceptedAction.ts'
import type { Core } from '#core/core.ts'
import { listRawObjects } from '#core/docker/api/objects.ts'
import { startPeriodicJob } from '#core/jobs/periodicJob.ts'
import { isTransientError } from '#core/jobs/retryPolicy.ts'
import type { ClusterFeed } from '#core/state/clusterFeed.ts'
import { listObjects } from '#core/state/read/secretsAndConfigs.ts'
import { findOldPasswords } from './oldPasswords.ts'
import { getOriginalName, PASSWORD_LABEL } from './rotationPlan.ts'

const RESUME_INTERVAL_MS = 1000
const CHECK_INTERVAL_MS = 30_000

export interface ResumeDeps {
  readonly interrupted: ReadonlyArray<{ readonly operation: Operation }>
  readonly run: RunAction
}

export function followPasswords({ clusters, deps, self }: Core, { interrupted, run }: ResumeDeps) {
  const pending = new Set(interrupted.map(({ operation }) => operation))

  async function resume({ connectionId, action, target }: Operation, signal: AbortSignal): Promise<void> {
    if (action.kind !== 'secret.rotate' || action.changePassword !== true) return
    const secrets = await listObjects(await clusters.engine(connectionId, signal), 'secret', signal)
    const [to, from] = [target.name, action.secret].map((name) => secrets.find((each) => each.name === name))
    if (to === undefined || from === undefined) return
    // Someone may have rotated the secret again in the meantime.
    const later = secrets.filter(({ createdAt }) => createdAt > to.createdAt && createdAt > from.createdAt)
    if (later.some((each) => getOriginalName(each) === getOriginalName(to))) return
    await run(connectionId, { ...action, data: { from: 'version', name: to.name } }, self)
  }

  return (id: string, feed: ClusterFeed): (() => void) => {
    if (deps.isOneShot) return () => {}
    const resumeAll = async (signal: AbortSignal): Promise<void> => {
      for (const operation of pending) {
        if (operation.connectionId !== id || !feed.fresh || clusters.connection(id).readOnly) continue
        pending.delete(operation)
        await resume(operation, signal).catch((error: unknown) => {
          if (isTransientError(error)) pending.add(operation)
          throw error
        })
      }
    }
    let checked = ''
    const check = async (signal: AbortSignal): Promise<void> => {
      if (!feed.fresh) return
      const engine = await clusters.engine(id, signal)
      const marked = await listRawObjects(engine, 'secret', signal, { filters: { label: [PASSWORD_LABEL] } })
      const versions =
        marked.length === 0 ? [] : [...feed.state.services.values()].map(({ version }) => version)
      const inputs = JSON.stringify([marked, versions])
      if (inputs === checked) return
      const secrets = marked.length === 0 ? [] : await listObjects(engine, 'secret', signal)
      feed.setCheckResults({ oldPasswords: findOldPasswords(secrets) })
      checked = inputs
    }
    const job = { log: deps.log, failureLevel: 'warn', failureMessage: 'Passwords were not checked' } as const
    const stops = [
      startPeriodicJob({ ...job, intervalMs: CHECK_INTERVAL_MS, run: check }),
      pending.size > 0 && startPeriodicJob({ ...job, intervalMs: RESUME_INTERVAL_MS, run: resumeAll }),
    ]
    return () => stops.forEach((stop) => stop && stop())
  }
}
