// Records each stack revision as an event, because Docker's events do not say who made a change.
import type { StackRevision } from '#shared/model/swarm/stack.ts'
import type { SwarmEvent } from '#shared/state/cluster.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { RecorderDeps } from './recordClusterActivity.ts'

interface ListedRevision {
  readonly revision: StackRevision
  readonly isImported?: boolean | undefined
}

/** The stack histories of one connection. */
export interface RevisionSource {
  /** Newest first. */
  readonly list: (swarmId: string, stack: string) => readonly ListedRevision[]
  readonly sync: (stack: string, signal: AbortSignal) => Promise<void>
  readonly onChange: (listener: (stack: string) => void) => () => void
}

/** After a gap, only the most recently changed stacks are read. The others follow when they are opened. */
const MAX_SYNCED_STACKS = 50
/** The swarm stores no more revisions than this per stack. */
const MAX_REVISIONS = 5
const SYNC_TIMEOUT_MS = 30_000

/** @returns a function that stops recording */
export function recordRevisions(
  revisions: RevisionSource,
  { store, feed, log, notify }: Pick<RecorderDeps, 'store' | 'feed' | 'log' | 'notify'>,
): () => void {
  const stop = new AbortController()
  const recorded = new Map<string, readonly string[]>()
  /** When each service last had an event. A revision that was written then has been imported already. */
  const lastEventMs = new Map<string, number>()
  const missedStacks = new Set<string>()
  /** On the manager's clock. */
  let checkedUntilMs: number | undefined

  const warn = (error: unknown): void => {
    if (!stop.signal.aborted) log('warn', 'Stack revisions could not be recorded', { error: String(error) })
  }

  async function record(stack: string): Promise<void> {
    const swarmId = feed.state.info?.swarmId
    if (!swarmId) return
    const events = revisions.list(swarmId, stack).slice(0, MAX_REVISIONS).map(toEvent).toReversed()
    const changed = events.filter((event) => !recorded.get(stack)?.includes(versionOf(event)))
    if (changed.length === 0) return
    store.replace(swarmId, changed)
    recorded.set(stack, events.map(versionOf))
    notify(changed)
  }

  async function catchUp(): Promise<void> {
    const { info, services } = feed.state
    if (!info?.swarmId) return
    const sinceMs = (checkedUntilMs ??=
      (store.watchedUntil(info.swarmId) ?? Date.now()) + (info.clockAhead ?? 0) * 1000)
    const changed = [...services.values()]
      .filter(({ id, updatedAt }) => Date.parse(updatedAt) > Math.max(sinceMs, lastEventMs.get(id) ?? 0))
      .sort((a, b) => b.updatedAt.localeCompare(a.updatedAt))
    if (changed[0] !== undefined) checkedUntilMs = Date.parse(changed[0].updatedAt)
    for (const { stack } of changed)
      if (stack !== null && missedStacks.size < MAX_SYNCED_STACKS) missedStacks.add(stack)
    // After a failure, the remaining stacks wait for the next reconnect.
    for (const stack of missedStacks) {
      await revisions.sync(stack, withTimeout(stop.signal, SYNC_TIMEOUT_MS))
      await record(stack)
      missedStacks.delete(stack)
    }
  }

  const stopRevisions = revisions.onChange((stack) => void record(stack).catch(warn))
  const stopEvents = feed.onEvent((event) => {
    if (event === null) catchUp().catch(warn)
    else if (event.action === 'remove') lastEventMs.delete(event.actorId)
    else if (event.type === 'service') lastEventMs.set(event.actorId, Date.parse(event.at))
  })
  return () => {
    stop.abort()
    stopRevisions()
    stopEvents()
  }
}

const versionOf = ({ id, text }: SwarmEvent): string => `${id} ${text}`

const outcomes: Readonly<Record<StackRevision['outcome'], readonly [SwarmEvent['tone'], string]>> = {
  running: ['busy', 'started'],
  converged: ['ok', 'deployed'],
  rolledBack: ['warn', 'rolled back'],
  failed: ['bad', 'failed'],
  stopped: ['hold', 'stopped'],
  detached: ['idle', 'started, result unknown'],
}

function toEvent({ revision, isImported = false }: ListedRevision): SwarmEvent {
  const { id, stack, number, at, who, author = who, via, commit, outcome } = revision
  const [tone, result] = outcomes[outcome]
  return {
    id: `revision-${id}`,
    at,
    type: 'other',
    action: 'revision',
    actorId: id,
    actorName: stack,
    text: `revision ${number}${commit ? ` (commit ${commit.slice(0, 7)})` : ''} ${result}`,
    tone,
    attributes: {
      number: String(number),
      author,
      via,
      outcome,
      imported: String(isImported),
      ...(commit && { commit }),
    },
  }
}
