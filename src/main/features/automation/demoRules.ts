// Sample rules for the demo swarm. Their history and backups are produced by actually running them. To save
// memory and time at startup, they are created only when the demo's rules or backups are first requested.
// They are removed when Swarmdeck quits.
import { hasTourSize } from '../../../demo/tour.ts'
import type { ActionInput } from '#shared/actions/index.ts'
import { contract, type Client, type Handlers } from '#shared/contract/index.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { DEMO_DESTINATION } from '../backups/index.ts'
import type { Core } from '#core/core.ts'
import type { RunningWork } from '#core/jobs/runningWork.ts'
import type { ClusterFeed } from '#core/state/clusterFeed.ts'

interface Sample {
  readonly name: string
  /** If omitted, the rule runs when the alert for low disk space fires. */
  readonly schedule?: string
  readonly action: ActionInput
  readonly on?: boolean
  readonly runsWhenCreated?: boolean
}

const SAMPLES: readonly Sample[] = [
  {
    name: 'Back up all data',
    schedule: 'daily at 02:00',
    action: { kind: 'backup.create', sources: [], destination: DEMO_DESTINATION, keep: { copies: 7 } },
    runsWhenCreated: true,
  },
  {
    name: 'Clear expired sessions',
    schedule: 'daily at 04:30',
    action: { kind: 'service.exec', service: 'shop_api', command: 'echo Cleared 214 sessions' },
    runsWhenCreated: true,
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

export function openDemoRules(
  { deps, clusters, self, work, isIsolatedDemo }: Core,
  handlers: Handlers,
  removeRule: (id: string) => void,
  seedRevisions: (client: Client, connectionId: string, swarmId: string) => Promise<void>,
) {
  const client = localClient(contract, handlers, { ...self, user: 'demo' })
  const started = new Map<string, { readonly created: Promise<void>; readonly ran: Promise<unknown> }>()
  const seeding = new Map<string, Promise<void>>()
  let isClosed = false

  // Ignore errors, because at startup there are usually no sample rules to remove.
  const removeAll = () => Promise.allSettled(SAMPLES.map(async (each) => removeRule(idOf(each))))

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
    if (sample.runsWhenCreated !== true || !(await canSucceed(connectionId, sample)) || signal.aborted) return
    await client.automation.run({ id })
    for await (const { runs } of client.automation.watch({ connectionId, runsOf: id }, { signal }))
      if (runs[0]?.outcome !== 'running') break
  }

  /** The user may have stopped or removed a sample's services, and a failed run would be listed as a problem. */
  const canSucceed = (connectionId: string, { action }: Sample): Promise<boolean> =>
    client.actions.preview({ connectionId, action }).then(
      ({ consequences }) => consequences.every(({ tone }) => tone !== 'warn' && tone !== 'bad'),
      () => false,
    )

  function report(error: unknown): void {
    if (!isClosed) deps.log('warn', 'A demo sample could not be set up', { error: String(error) })
  }

  const isTour = (connectionId: string): boolean =>
    deps.worksInBackground === true &&
    !isClosed &&
    clusters
      .all()
      .some(({ id, endpoint }) => id === connectionId && endpoint.kind === 'demo' && hasTourSize(endpoint))

  const start = (connectionId: string) => {
    if (!isTour(connectionId) || clusters.connection(connectionId).readOnly) return undefined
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
    // An early change must wait for the stack's file, in which it is saved.
    actions: {
      ...handlers.actions,
      preview: async (input, context) => {
        await seeding.get(input.connectionId)
        return handlers.actions.preview(input, context)
      },
      run: async (input, context) => {
        await seeding.get(input.connectionId)
        return handlers.actions.run(input, context)
      },
    },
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
    /** Adds the sample revisions when the demo starts. Returns an unsubscribe function. */
    follow: (connectionId: string, feed: ClusterFeed): (() => void) => {
      if (!isIsolatedDemo(connectionId)) return () => {}
      let seededFor: string | undefined
      return feed.onChange(() => {
        const { info, nodes } = feed.state
        // Reconnecting starts a new simulation, whose nodes have new creation times.
        const createdAt = nodes.get(info?.nodeId ?? '')?.createdAt
        if (!feed.fresh || info === null || createdAt === undefined || createdAt === seededFor) return
        seededFor = createdAt
        if (isTour(connectionId))
          seeding.set(connectionId, seedRevisions(client, connectionId, info.swarmId).catch(report))
      })
    },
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
