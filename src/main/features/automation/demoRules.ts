// Sample rules for the demo swarm. Their history and backups are produced by actually running them. To keep
// startup fast, the rules are created only when the demo's rules or backups are first requested. They are
// removed when Swarmdeck quits.
import type { ActionInput } from '../../../shared/actions/index.ts'
import { contract, type Handlers } from '../../../shared/contract/index.ts'
import { localClient } from '../../../shared/rpc/localClient.ts'
import { withTimeout } from '../../../shared/util/withTimeout.ts'
import { DEMO_DESTINATION } from '../backups/index.ts'
import type { Core } from '../../core/core.ts'
import type { RunningWork } from '../../core/jobs/runningWork.ts'

interface Sample {
  readonly name: string
  /** If omitted, the rule runs when the alert for low disk space fires. */
  readonly schedule?: string
  readonly action: ActionInput
  readonly on?: boolean
  readonly runs?: number
}

const SAMPLES: readonly Sample[] = [
  {
    name: 'Back up all data',
    schedule: 'daily at 02:00',
    action: { kind: 'backup.create', sources: [], destination: DEMO_DESTINATION, keep: { copies: 7 } },
    runs: 2,
  },
  {
    name: 'Clear expired sessions',
    schedule: 'daily at 04:30',
    // This sample rule fails on purpose: it refers to a secret that does not exist.
    action: {
      kind: 'service.exec',
      service: 'shop_api',
      command: 'echo Connecting to the session store && cat /run/secrets/session_store',
    },
    runs: 1,
  },
  {
    name: 'Scale shop_web to 6 for the day',
    schedule: 'weekdays at 08:00',
    action: { kind: 'service.scale', service: 'shop_web', replicas: 6 },
  },
  {
    name: 'Run jobs_nightly-backup',
    schedule: 'daily at 01:00',
    action: { kind: 'service.restart', service: 'jobs_nightly-backup' },
  },
  // This rule is disabled, because it would remove the unused images that the demo shows.
  { name: 'Clean up nodes low on disk space', action: { kind: 'image.prune', nodes: ['*'] }, on: false },
]

/** Sample ids are constant, so that samples left behind by a crash are replaced instead of duplicated. */
const idOf = (sample: Sample): string => `00000000-0000-4000-8000-00000000000${SAMPLES.indexOf(sample)}`

const RUN_TIMEOUT_MS = 60_000

export function openDemoRules({ deps, clusters, self, work }: Core, handlers: Handlers) {
  const client = localClient(contract, handlers, { ...self, user: 'demo' })
  const started = new Map<string, { readonly created: Promise<void>; readonly ran: Promise<unknown> }>()
  let isClosed = false

  // Ignore errors, because at startup there are usually no sample rules to remove.
  const removeAll = () =>
    Promise.allSettled(SAMPLES.map((each) => client.automation.remove({ id: idOf(each) })))

  const create = async (connectionId: string): Promise<void> => {
    await clusters.get(connectionId).feed.synced(work.signal)
    await removeAll()
    const { timeZone } = Intl.DateTimeFormat().resolvedOptions()
    for (const sample of SAMPLES) {
      const { name, schedule, action, on = true } = sample
      const when =
        schedule === undefined
          ? ({ kind: 'alert', rule: 'disk' } as const)
          : { kind: 'schedule' as const, ...(await client.automation.readSchedule({ schedule, timeZone })) }
      if (isClosed) return
      await client.automation
        .add({ keepId: idOf(sample), connectionId, name, on, when, actions: [action] })
        .catch(report)
    }
  }

  const run = async (connectionId: string, sample: Sample): Promise<void> => {
    const id = idOf(sample)
    const signal = withTimeout(work.signal, RUN_TIMEOUT_MS)
    for (let count = 0; count < (sample.runs ?? 0) && !signal.aborted; count++) {
      await client.automation.run({ id })
      for await (const { runs } of client.automation.watch({ connectionId, runsOf: id }, { signal }))
        if (runs[0]?.outcome !== 'running') break
    }
  }

  function report(error: unknown): void {
    if (!isClosed) deps.log('warn', 'A demo rule could not be set up', { error: String(error) })
  }

  const start = (connectionId: string) => {
    const connection = clusters.all().find(({ id }) => id === connectionId)
    // The samples refer to services that exist only in the standard demo. Earlier releases saved it with 12.
    const hasSamples =
      connection?.endpoint.kind === 'demo' &&
      [12, 15].includes(connection.endpoint.services) &&
      !connection.readOnly
    if (!hasSamples || deps.worksInBackground !== true || isClosed) return undefined
    if (!started.has(connectionId)) {
      const created = create(connectionId).catch(report)
      const ran = created.then(() =>
        Promise.all(SAMPLES.map((sample) => run(connectionId, sample).catch(report))),
      )
      started.set(connectionId, { created, ran })
    }
    return started.get(connectionId)
  }

  const withSamples: Handlers = {
    ...handlers,
    automation: {
      ...handlers.automation,
      async *watch(input, context) {
        await start(input.connectionId)?.created
        yield* handlers.automation.watch(input, context)
      },
    },
    backups: {
      ...handlers.backups,
      definitions: async (input, context) => {
        await start(input.connectionId)?.ran
        return handlers.backups.definitions(input, context)
      },
      async *read(input, context) {
        await start(input.connectionId)?.ran
        yield* handlers.backups.read(input, context)
      },
    },
  }
  return {
    handlers: withSamples,
    /**
     * Returns true if the operation runs on the demo swarm. Quitting during such an operation needs no
     * confirmation.
     */
    isDemoWork: ({ clusterName }: RunningWork): boolean =>
      deps.worksInBackground === true &&
      !isClosed &&
      clusters.all().some(({ demo, name }) => demo && name === clusterName),
    /** Removes the sample rules. Call this after all running operations have stopped. */
    close: async (): Promise<void> => {
      isClosed = true
      if (started.size > 0) await removeAll()
    },
  }
}
