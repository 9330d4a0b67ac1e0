// Decides which services, tasks, secrets, configs, networks and volumes a stack-scoped token can access.
import type { Thing } from '../../../shared/access/access.ts'
import { AppError, assertNever } from '../../../shared/errors.ts'
import type { Volume } from '../../../shared/model/volume.ts'
import { remembered } from '../../../shared/util/remembered.ts'
import {
  isIn,
  mayUse,
  ownersByBase,
  ownersOf,
  type OwnStacks,
  type Part,
  type Parts,
} from '../../../shared/access/stackParts.ts'
import type { Clusters } from '../../core/state/clusters.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import { listNetworks } from '../../core/state/read/networks.ts'
import { normalizeService } from '../../core/state/records/serviceRecord.ts'
import { normalizeTask } from '../../core/state/records/taskRecord.ts'
import { inspectService } from '../../core/state/read/services.ts'
import { listObjects } from '../../core/state/read/swarmObjects.ts'
import { rawTask } from '../tasks/index.ts'

export interface Sources {
  readonly clusters: Pick<Clusters, 'engine' | 'get' | 'picture'>
  /** Lists the volumes of all reachable nodes. */
  readonly volumes: (connectionId: string, signal: AbortSignal) => Promise<readonly Volume[]>
  /** Returns a resource's cluster and related objects, or nothing if it does not exist. */
  readonly thing: (
    kind: Thing,
    id: string,
  ) => { readonly connectionId?: string; readonly parts: Parts } | null | undefined
}

type ObjectKind = Exclude<Part['kind'], Thing | 'stack'>
interface Owned {
  readonly name: string
  readonly owners: readonly { readonly stack: string | null }[]
}

const objectKinds: readonly string[] = [
  'service',
  'task',
  'secret',
  'config',
  'network',
  'volume',
] satisfies ObjectKind[]
const isObject = (kind: Part['kind']): kind is ObjectKind => objectKinds.includes(kind)

export function ownStacks(stacks: readonly string[], { clusters, volumes, thing }: Sources): OwnStacks {
  const own = { names: new Set(stacks) }
  /** Objects that this token changed. It must see the result even if their names lack the stack prefix. */
  const changed = new Set<string>()

  function hasOne(connectionId: string | null, { kind, id }: Part): boolean {
    if (kind === 'stack') return own.names.has(id)
    if (!isObject(kind)) {
      const found = thing(kind, id)
      // Let the handler report that it does not exist.
      return !found || has(found.connectionId ?? connectionId, found.parts)
    }
    const state = connectionId === null ? null : clusters.picture(connectionId)
    if (state === null) return false
    const { byName, stacks: present } = indexOf(state.services)
    const service = kind === 'service' ? (state.services.get(id) ?? byName.get(id)) : undefined
    if (service !== undefined) return isIn(own, service)
    const network =
      kind === 'network' ? [...state.networks.values()].find(({ name }) => name === id) : undefined
    if (network !== undefined) return isIn(own, network)
    if (changed.has(`${connectionId} ${kind} ${id}`)) return true
    // `shop_eu_web` may belong to a stack `shop_eu` that was removed or is not in the cluster state yet.
    if (kind === 'service' || kind === 'network') return own.names.has(/^(.*)_/.exec(id)?.[1] ?? '')
    // Names such as `shop_db_password` are common, so the longest matching stack name wins.
    for (let end = id.lastIndexOf('_'); end > 0; end = id.lastIndexOf('_', end - 1)) {
      const stack = id.slice(0, end)
      if (own.names.has(stack) || present.has(stack)) return own.names.has(stack)
    }
    return false
  }
  const has: OwnStacks['has'] = (connectionId, wanted) =>
    wanted?.every((part) => hasOne(connectionId, part)) ?? false

  /** Queries Docker, because the cluster state can be seconds old. Resolves names the same way as the handlers. */
  async function ask(
    connectionId: string,
    kind: ObjectKind,
    id: string,
    signal: AbortSignal,
  ): Promise<Owned | null> {
    const engine = await clusters.engine(connectionId, signal)
    const pick = <T extends { readonly id: string; readonly name: string }>(all: readonly T[]) =>
      all.find((each) => each.id === id) ?? all.find(({ name }) => name === id)
    switch (kind) {
      case 'service': {
        const service = normalizeService(await inspectService(engine, id, signal))
        return { name: service.name, owners: [service] }
      }
      case 'task': {
        const unnamed = { service: () => undefined, nodeName: () => undefined }
        const task = normalizeTask(await rawTask(engine, id, signal), unnamed)
        return task && ask(connectionId, 'service', task.serviceId, signal)
      }
      case 'secret':
      case 'config': {
        const all = await listObjects(engine, kind, signal)
        const found = pick(all)
        return found ? { name: found.name, owners: ownersByBase(all).get(found.base) ?? [] } : null
      }
      case 'network': {
        const found = pick(await listNetworks(engine, signal))
        if (found === undefined) return null
        const { services } = await clusters.get(connectionId).feed.synced(signal)
        const users = [...services.values()].filter(
          ({ networks }) => networks.includes(found.id) || networks.includes(found.name),
        )
        return { name: found.name, owners: ownersOf(found, users) }
      }
      case 'volume': {
        const found = (await volumes(connectionId, signal)).find(({ name }) => name === id)
        return found ? { name: found.name, owners: ownersOf(found, found.services) } : null
      }
      default:
        return assertNever(kind)
    }
  }

  const check: OwnStacks['check'] = async (connectionId, wanted, to, signal) => {
    for (const { kind, id } of new Map(wanted.map((part) => [`${part.kind} ${part.id}`, part])).values()) {
      if (kind === 'stack' && !own.names.has(id))
        throw new AppError('access.denied', `Your token does not have access to the stack ${id}.`, {
          hint: `It is limited to ${stacks.join(', ')}. An admin can create another token.`,
        })
      const missing = new AppError('engine.notFound', `There is no ${kind} ${id} in your stacks.`)
      if (!isObject(kind)) {
        if (hasOne(connectionId, { kind, id })) continue
        throw missing
      }
      if (connectionId === null) throw missing
      // Missing objects and objects of other stacks get the same error.
      const found = await ask(connectionId, kind, id, signal).catch((error: unknown) => {
        if (error instanceof AppError && error.code === 'engine.notFound') return null
        throw error
      })
      if (found === null || !mayUse(own, found.owners, 'see')) throw missing
      if (!mayUse(own, found.owners, to))
        throw new AppError('access.denied', `The ${kind} ${found.name} is shared outside your stacks.`, {
          hint: 'Ask someone with access to all stacks to change it.',
        })
      if (to === 'change')
        changed.add(`${connectionId} ${kind} ${found.name}`).add(`${connectionId} ${kind} ${id}`)
    }
  }
  return { ...own, has, check }
}

const indexOf = remembered((services: ClusterState['services']) => ({
  byName: new Map([...services.values()].map((each) => [each.name, each])),
  stacks: new Set([...services.values()].map(({ stack }) => stack)),
}))
