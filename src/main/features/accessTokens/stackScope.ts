// Decides which services, tasks, secrets, configs, networks and volumes a stack-scoped token can access.
import type { ResourceKind } from '#shared/access/access.ts'
import { AppError, assertNever } from '#shared/errors.ts'
import type { Volume } from '#shared/model/data/volume.ts'
import { memoize } from '#shared/util/memoize.ts'
import {
  isInStackScope,
  canUseResource,
  ownersByBase,
  ownersOf,
  type TokenStackScope,
  type StackResource,
  type StackResources,
} from '#shared/access/stackScope.ts'
import type { Clusters } from '#core/state/clusters.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { listNetworks } from '#core/state/read/networks.ts'
import { normalizeService } from '#core/state/records/serviceRecord.ts'
import { normalizeTask } from '#core/state/records/taskRecord.ts'
import { inspectService } from '#core/state/read/services.ts'
import { listObjects } from '#core/state/read/secretsAndConfigs.ts'
import { readRawTask } from '../tasks/index.ts'
import { orNull } from '#core/docker/notFound.ts'

export interface StackScopeDeps {
  readonly clusters: Pick<Clusters, 'engine' | 'get' | 'snapshot'>
  /** Lists the volumes of all reachable nodes. */
  readonly volumes: (connectionId: string, signal: AbortSignal) => Promise<readonly Volume[]>
  /**
   * Looks up a Swarmdeck resource, such as an operation, and returns its cluster and the Docker objects that
   * it affects.
   */
  readonly findResource: (
    kind: ResourceKind,
    id: string,
  ) => { readonly connectionId?: string; readonly parts: StackResources } | null | undefined
}

type ObjectKind = Exclude<StackResource['kind'], ResourceKind | 'stack'>
interface OwnedObject {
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
const isObject = (kind: StackResource['kind']): kind is ObjectKind => objectKinds.includes(kind)

export function createStackScope(
  stacks: readonly string[],
  { clusters, volumes, findResource }: StackScopeDeps,
): TokenStackScope {
  const scope = { names: new Set(stacks) }
  /**
   * The Docker objects that this token has changed. They stay visible to it even if their names lack a stack
   * prefix, such as `shop_`.
   */
  const changed = new Set<string>()

  function isInScope(connectionId: string | null, { kind, id }: StackResource): boolean {
    if (kind === 'stack') return scope.names.has(id)
    if (!isObject(kind)) {
      const found = findResource(kind, id)
      // Allow access to a resource that does not exist, so that the handler can return "not found".
      return !found || has(found.connectionId ?? connectionId, found.parts)
    }
    const state = connectionId === null ? null : clusters.snapshot(connectionId)
    if (state === null) return false
    const { byName, stacks: existingStacks } = indexOf(state.services)
    const service = kind === 'service' ? (state.services.get(id) ?? byName.get(id)) : undefined
    if (service !== undefined) return isInStackScope(scope, service)
    const network =
      kind === 'network' ? [...state.networks.values()].find(({ name }) => name === id) : undefined
    if (network !== undefined) return isInStackScope(scope, network)
    if (changed.has(`${connectionId} ${kind} ${id}`)) return true
    // The object is not cached, so infer its stack from its name. Split at the last underscore: `shop_eu_web`
    // may belong to the stack `shop_eu`, so access to `shop` is not enough.
    if (kind === 'service' || kind === 'network') return scope.names.has(/^(.*)_/.exec(id)?.[1] ?? '')
    // The names of secrets, configs and volumes often contain underscores after the stack name, as in
    // `shop_db_password`. For these objects, use the longest prefix that is the name of a known stack.
    for (let end = id.lastIndexOf('_'); end > 0; end = id.lastIndexOf('_', end - 1)) {
      const stack = id.slice(0, end)
      if (scope.names.has(stack) || existingStacks.has(stack)) return scope.names.has(stack)
    }
    return false
  }
  const has: TokenStackScope['has'] = (connectionId, targets) =>
    targets?.every((part) => isInScope(connectionId, part)) ?? false

  /**
   * Finds the stacks that own an object. Queries Docker, because the cached state can be seconds old. This
   * function must resolve names exactly as the API handlers do. Otherwise it could check one object while the
   * handler acts on another.
   */
  async function readOwners(
    connectionId: string,
    kind: ObjectKind,
    id: string,
    signal: AbortSignal,
  ): Promise<OwnedObject | null> {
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
        const task = normalizeTask(await readRawTask(engine, id, signal), unnamed)
        return task && readOwners(connectionId, 'service', task.serviceId, signal)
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

  const check: TokenStackScope['check'] = async (connectionId, targets, intent, signal) => {
    for (const { kind, id } of new Map(targets.map((part) => [`${part.kind} ${part.id}`, part])).values()) {
      if (kind === 'stack' && !scope.names.has(id))
        throw new AppError('access.denied', `Your token does not have access to the stack ${id}.`, {
          hint: `Your token is limited to ${stacks.join(', ')}. An admin can create another token.`,
        })
      const missing = new AppError('engine.notFound', `There is no ${kind} ${id} in your stacks.`)
      if (!isObject(kind)) {
        if (isInScope(connectionId, { kind, id })) continue
        throw missing
      }
      if (connectionId === null) throw missing
      // An object in another stack is reported as missing, so that the caller cannot tell whether it exists.
      const found = await orNull(readOwners(connectionId, kind, id, signal))
      if (found === null || !canUseResource(scope, found.owners, 'see')) throw missing
      if (!canUseResource(scope, found.owners, intent))
        throw new AppError(
          'access.denied',
          `The ${kind} ${found.name} is also used outside the stacks you can access.`,
          {
            hint: `Only someone with access to all stacks can change this ${kind}.`,
          },
        )
      if (intent === 'change')
        changed.add(`${connectionId} ${kind} ${found.name}`).add(`${connectionId} ${kind} ${id}`)
    }
  }
  return { ...scope, has, check }
}

const indexOf = memoize((services: ClusterState['services']) => ({
  byName: new Map([...services.values()].map((each) => [each.name, each])),
  stacks: new Set([...services.values()].map(({ stack }) => stack)),
}))
