// One list of problems per cluster, from its health, alerts, failures and always-on host.
import { isDeepStrictEqual } from 'node:util'
import type { Handlers } from '#shared/contract/index.ts'
import type { ProblemRow } from '#shared/state/problem.ts'
import type { Core } from '#core/core.ts'
import { startPeriodicJob } from '#core/jobs/periodicJob.ts'
import { watchChanges } from '#core/jobs/watchChanges.ts'
import type { Lease } from '#core/store/crossProcessLease.ts'
import { Problems } from './problems.ts'
import type { SourceDeps } from './readSources.ts'

export type { Problems } from './problems.ts'

const THROTTLE_MS = 200
const MUTE_CHECK_INTERVAL_MS = 60_000

export function createProblemsFeature({ clusters, self, deps: { log, host } }: Core, sources: SourceDeps) {
  const problems = new Problems({ ...sources, clusters, log })
  const handlers: Handlers['problems'] = {
    async *watch({ connectionId }, { signal, caller }) {
      let previous: ProblemRow[] | null = null
      for await (const _ of watchChanges((listener) => problems.onChange(listener), signal, THROTTLE_MS)) {
        const rows = problems.list(connectionId, caller)
        if (!isDeepStrictEqual(rows, previous)) yield rows
        previous = rows
      }
    },
    mute: ({ connectionId, ids, until }, { caller }) => problems.mute(connectionId, ids, until, caller),
  }
  return {
    handlers: { problems: handlers },
    problems,
    background: (lease: Lease) =>
      startPeriodicJob({
        intervalMs: MUTE_CHECK_INTERVAL_MS,
        holdsLease: () => lease.held,
        log,
        failureMessage: 'Muted problems could not be checked',
        run: () => problems.endResolvedMutes({ ...self, via: host }),
      }),
  }
}
