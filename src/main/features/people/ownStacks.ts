// Which services, tasks, secrets, configs, networks and volumes belong to the stacks of a token.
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
  /** On all nodes that answer. */
  readonly volumes: (connectionId: string, signal: AbortSignal) => Promise<readonly Volume[]>
  /** Where a thing is, and what it is about; nothing where it is not there. */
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
  /** What the token has changed, so that it sees how that went: a secret need not have the name of its stack. */
  const changed = new Set<string>()

  function hasOne(connectionId: string | null, { kind, id }: Part): boolean {
    if (kind === 'stack') return own.names.has(id)
    if (!isObject(kind)) {
      const found = thing(kind, id)
      // The handler says that there is no such thing.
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
    // `shop_eu_web` may be of a stack `shop_eu` that is gone, or too new for the picture.
    if (kind === 'service' || kind === 'network') return own.names.has(/^(.*)_/.exec(id)?.[1] ?? '')
    // Names such as `shop_db_password` are common: the longest stack that fits has it.
    for (let end = id.lastIndexOf('_'); end > 0; end = id.lastIndexOf('_', end - 1)) {
      const stack = id.slice(0, end)
      if (own.names.has(stack) || present.has(stack)) return own.names.has(stack)
    }
    return false
  }
  const has: OwnStacks['has'] = (connectionId, wanted) =>
    wanted?.every((part) => hasOne(connectionId, part)) ?? false

  /** As the engine has it now, and by the same rules as the handlers: the picture may be seconds old. */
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
        throw new AppError('access.denied', `Your token is not for the stack ${id}.`, {
          hint: `It is for ${stacks.join(', ')}. An admin can make another one.`,
        })
      const missing = new AppError('engine.notFound', `There is no ${kind} ${id} in your stacks.`)
      if (!isObject(kind)) {
        if (hasOne(connectionId, { kind, id })) continue
        throw missing
      }
      if (connectionId === null) throw missing
      // What is not there and what is of others get the same answer.
      const found = await ask(connectionId, kind, id, signal).catch((error: unknown) => {
        if (error instanceof AppError && error.code === 'engine.notFound') return null
        throw error
      })
      if (found === null || !mayUse(own, found.owners, 'see')) throw missing
      if (!mayUse(own, found.owners, to))
        throw new AppError(
          'access.denied',
          `The ${kind} ${found.name} is shared with others than your stacks.`,
          {
            hint: 'Ask someone whose token is for all stacks to change it.',
          },
        )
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
