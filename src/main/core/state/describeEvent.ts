// Builds the display text and severity of a swarm event, such as "removed from the swarm".
import { assertNever } from '#shared/errors.ts'
import { isBuiltImage } from '#shared/apps/localImages.ts'
import type { SwarmEvent } from '#shared/state/cluster.ts'
import { withoutDigest } from '#shared/text/strings.ts'

type Description = Pick<SwarmEvent, 'text' | 'tone'>
type Attributes = Readonly<Record<string, string>>

/** @param attributes Actor.Attributes, which lists changes as `key.old` and `key.new` */
export function describeEvent(type: SwarmEvent['type'], action: string, attributes: Attributes): Description {
  switch (type) {
    case 'service':
      return describeServiceEvent(action, attributes)
    case 'node':
      return describeNodeEvent(action, attributes)
    case 'secret':
    case 'config':
    case 'network':
    case 'task':
    case 'record':
    case 'other':
      return describeGenericEvent(action)
    default:
      return assertNever(type)
  }
}

function describeServiceEvent(action: string, attributes: Attributes): Description {
  if (action !== 'update') return describeGenericEvent(action)
  const clauses: Description[] = []
  const state = attributes['updatestate.new']
  if (state !== undefined) clauses.push(describeUpdateState(state))
  const replicas = attributes['replicas.new']
  if (replicas !== undefined) {
    const before = attributes['replicas.old']
    clauses.push({
      text: `scaled ${before === undefined ? '' : `from ${before} `}to ${replicas}`,
      tone: 'busy',
    })
  }
  const image = attributes['image.new']
  if (image !== undefined)
    clauses.push({
      text: `image set to ${isBuiltImage(image) ? 'another build' : withoutDigest(image)}`,
      tone: 'busy',
    })
  return joinClauses(clauses, { text: 'updated', tone: 'busy' })
}

function describeUpdateState(state: string): Description {
  switch (state) {
    case 'updating':
      return { text: 'update started', tone: 'busy' }
    case 'completed':
      return { text: 'update completed', tone: 'ok' }
    case 'paused':
      return { text: 'update paused', tone: 'warn' }
    case 'rollback_started':
      return { text: 'rollback started', tone: 'warn' }
    case 'rollback_paused':
      return { text: 'rollback paused', tone: 'bad' }
    case 'rollback_completed':
      return { text: 'rolled back', tone: 'ok' }
    default:
      return { text: `update ${state.replaceAll('_', ' ')}`, tone: 'idle' }
  }
}

function describeNodeEvent(action: string, attributes: Attributes): Description {
  if (action === 'create') return { text: 'joined', tone: 'ok' }
  if (action === 'remove') return { text: 'removed from the swarm', tone: 'idle' }
  if (action !== 'update') return describeGenericEvent(action)
  const clauses: Description[] = []
  switch (attributes['availability.new']) {
    case undefined:
      break
    case 'drain':
      clauses.push({ text: 'set to drain', tone: 'hold' })
      break
    case 'pause':
      clauses.push({ text: 'paused (accepts no new tasks)', tone: 'hold' })
      break
    case 'active':
      clauses.push({ text: 'set to active', tone: 'ok' })
      break
    default:
      clauses.push({ text: `set to ${attributes['availability.new']}`, tone: 'idle' })
  }
  const state = attributes['state.new']
  if (state === 'ready') clauses.push({ text: 'is ready', tone: 'ok' })
  else if (state === 'down') clauses.push({ text: 'is down', tone: 'bad' })
  else if (state === 'disconnected') clauses.push({ text: 'is disconnected', tone: 'warn' })
  else if (state !== undefined) clauses.push({ text: `is ${state}`, tone: 'idle' })
  const role = attributes['role.new']
  if (role === 'manager') clauses.push({ text: 'promoted to manager', tone: 'busy' })
  else if (role === 'worker') clauses.push({ text: 'demoted to worker', tone: 'busy' })
  const reachability = attributes['reachability.new']
  if (reachability === 'reachable') clauses.push({ text: 'is reachable as a manager', tone: 'ok' })
  else if (reachability === 'unreachable') clauses.push({ text: 'is unreachable as a manager', tone: 'bad' })
  const leader = attributes['leader.new']
  if (leader === 'true') clauses.push({ text: 'became the leader', tone: 'busy' })
  else if (leader === 'false') clauses.push({ text: 'is no longer the leader', tone: 'idle' })
  return joinClauses(clauses, { text: 'updated', tone: 'idle' })
}

function describeGenericEvent(action: string): Description {
  switch (action) {
    case 'create':
      return { text: 'created', tone: 'ok' }
    case 'update':
      return { text: 'updated', tone: 'idle' }
    case 'remove':
    case 'destroy':
      return { text: 'removed', tone: 'idle' }
    default:
      return { text: action, tone: 'idle' }
  }
}

/** Joins several changes from one event and uses the most severe tone. */
function joinClauses(clauses: readonly Description[], fallback: Description): Description {
  if (clauses.length === 0) return fallback
  const order: ReadonlyArray<Description['tone']> = ['bad', 'warn', 'hold', 'busy', 'ok', 'done', 'idle']
  const tone = order.find((each) => clauses.some((part) => part.tone === each)) ?? fallback.tone
  return { text: clauses.map((part) => part.text).join(', '), tone }
}
