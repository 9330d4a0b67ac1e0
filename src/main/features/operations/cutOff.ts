// Operations that a program was killed or closed in the middle of: the next one lists them as stopped, with what is left of
// them in the cluster, so that the user can go on or put it back.
import type { ActionOf } from '../../../shared/actions/index.ts'
import { recordIn } from '../../../shared/apps/appRecord.ts'
import { AppError } from '../../../shared/errors.ts'
import type { Operation } from '../../../shared/model/operation.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { Clusters } from '../../core/state/clusters.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import { leftByForcing } from './cutOffForcing.ts'
import type { Operations } from './operations.ts'
import type { Unfinished } from './unfinishedBook.ts'

/** What of it is still so, one clause; null where nothing is, or it is not known yet. */
export type Rest =
  | {
      readonly detail: string
      readonly undo: Operation['undo']
      /** What else is to be known, a line each. */
      readonly log?: readonly string[]
    }
  | 'nothing'
  | 'unknown'

/** What leaves a node without new tasks on its way. */
export const emptiesNode = ({ action }: Operation): boolean =>
  action.kind === 'node.drain' || action.kind === 'node.remove'

/** Pure. @param state the live picture; null where nobody opened that cluster yet */
export function restOf(operation: Operation, state: ClusterState | null): Rest {
  const { action, target, undo } = operation
  if (action.kind === 'swarm.restore' || action.kind === 'swarm.forceNew') {
    return { ...leftByForcing(operation), undo }
  }
  if (action.kind === 'app.deploy') return restOfDeploy(action, undo, state)
  if (action.kind === 'alwaysOn.move')
    return { detail: 'Rules stay on this computer unless the host confirms them', undo }
  if (action.kind === 'service.exec')
    return { detail: 'The command may still be running in its container', undo }
  if (!emptiesNode(operation)) {
    return { detail: 'What had not begun was left out', undo }
  }
  if (state?.synced !== true || state.problem !== null) return 'unknown'
  const node = state.nodes.get(target.id ?? '')
  if (node === undefined) return 'nothing'
  const before = undo?.kind === 'node.availability' ? undo.availability : 'active'
  // A removal demotes first: what looks like any worker may be a manager that the swarm has lost.
  const isDemoted = action.kind === 'node.remove' && action.was === 'manager' && node.role === 'worker'
  if (!isDemoted && node.availability === before && node.state === 'ready') return 'nothing'
  // Without `from`: it holds whether it was paused or drained when it was cut off.
  const back = { kind: 'node.availability', node: node.id, availability: before } as const
  if (!isDemoted) return { detail: standing(node), undo: node.state === 'ready' ? back : null }
  const promoted = { kind: 'node.role', node: node.id, role: 'manager', force: false } as const
  const rest = node.availability === before && node.state === 'ready' ? '' : `; ${standing(node)}`
  return {
    detail: `${node.hostname} was a manager and is a worker now${rest}`,
    undo: node.state === 'ready' ? promoted : null,
  }
}

function restOfDeploy(
  { app, commit }: ActionOf<'app.deploy'>,
  undo: Operation['undo'],
  state: ClusterState | null,
): Rest {
  if (state?.synced !== true || state.problem !== null) return 'unknown'
  const service = [...state.services.values()].find(({ name }) => name === app)
  if (service === undefined) return { detail: `${app} was not created`, undo: null }
  const versions = recordIn(service.labels)?.versions ?? []
  const now = versions.find(({ image }) => image === service.image)?.commit ?? 'another version'
  return commit.startsWith(now)
    ? { detail: `${app} was given commit ${now} all the same`, undo }
    : { detail: `${app} runs ${now} as before`, undo: null }
}

function standing({ hostname, availability, state }: SwarmNode): string {
  if (state !== 'ready') return `${hostname} is ${state}, and still in the list of nodes`
  if (availability === 'pause') return `${hostname} is still paused: it takes no new tasks`
  return `${hostname} is still ${availability === 'drain' ? 'set to drain: it takes no tasks' : 'in the swarm'}`
}

/** As the list shows it. Pure. @param at ISO time of this start */
export function asCutOff(
  { operation, who, leftovers = [] }: Unfinished,
  rest: Exclude<Rest, string>,
  at: string,
): Operation {
  const message =
    operation.state === 'running'
      ? `Swarmdeck ended in the middle of this, begun by ${who}.`
      : `This operation, started by ${who}, was canceled when Swarmdeck quit.`
  const error = new AppError('cancelled', [message, ...leftovers.map((each) => `${each}.`)].join(' '), {
    hint:
      rest.undo !== null || emptiesNode(operation) || operation.action.kind === 'swarm.backup'
        ? 'Go on with it, or put back what it did.'
        : 'Look how it stands now, and begin it again where something is missing.',
    details: { cutOff: true, who },
  })
  return {
    ...operation,
    state: 'stopped',
    detail: rest.detail,
    steps: operation.steps.map((step) => {
      if (step.state === 'running') return { ...step, state: 'skipped', detail: 'Cut off in the middle' }
      return step.state === 'waiting' ? { ...step, state: 'skipped', detail: 'Not begun' } : step
    }),
    error: error.toData(),
    endedAt: at,
    log: [`${error.message} ${rest.detail}.`, ...(rest.log ?? [])].map((text) => ({ at, text })),
    undo: rest.undo,
  }
}

export interface CutOffParts {
  readonly left: readonly Unfinished[]
  readonly clusters: Pick<Clusters, 'picture' | 'onChange'>
  readonly operations: Pick<Operations, 'list' | 'clear'>
}

/**
 * Lists each once its cluster is seen, and takes it off the list when nothing is left of it: somebody put it back, or went
 * on with it. @returns how to stop
 */
export function tellCutOff({ left, clusters, operations }: CutOffParts): () => void {
  const open = new Map(left.map((each) => [each.operation.id, each]))
  /** By id, with what was offered to put it back. */
  const listed = new Map<string, Operation['undo']>()
  if (open.size === 0) return () => {}
  /** A node that was promoted again may still be drained: the second half of the way back. */
  const isHalfBack = (id: string, { undo }: Exclude<Rest, string>): boolean =>
    listed.get(id)?.kind === 'node.role' && undo?.kind === 'node.availability'
  /** A node that was down when it was listed can be put back once it is up again. */
  const isBackUp = (id: string, { undo }: Exclude<Rest, string>): boolean =>
    listed.get(id) === null && undo !== null
  const look = (): void => {
    for (const [id, each] of open) {
      const rest = restOf(each.operation, clusters.picture(each.operation.connectionId))
      if (rest === 'unknown') continue
      if (rest === 'nothing') {
        open.delete(id)
        operations.clear([id])
      } else if (!listed.has(id) || isHalfBack(id, rest) || isBackUp(id, rest)) {
        listed.set(id, rest.undo)
        operations.list(asCutOff(each, rest, new Date().toISOString()))
        if (!emptiesNode(each.operation)) open.delete(id)
      }
    }
    if (open.size === 0) stop()
  }
  const stop = clusters.onChange(look)
  look()
  return stop
}
