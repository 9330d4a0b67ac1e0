// Creates, lists and revokes the named access tokens for the browser host.
import { highestRole, type FindRequirement, type Role, type ResourceKind } from '#shared/access/access.ts'
import type { Caller, Handlers } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import type { OwnedRule, Person } from '#shared/model/person.ts'
import type { TokenStackScope, StackResources } from '#shared/access/stackScope.ts'
import type { Core } from '#core/core.ts'
import { owners } from '#core/store/secrets.ts'
import { checkSource, type FindSourceOwners } from './sourceAccess.ts'
import { createStackScope, type StackScopeDeps } from './stackScope.ts'
import { TokenStore } from './tokenStore.ts'

export { tokenStates, type TokenStore, type TokenState, type TokenSession } from './tokenStore.ts'
export { parseBearerToken, generateToken, tokensMatch, tokenPattern } from './token.ts'

interface ResourceScope {
  readonly connectionId?: string
  /** The minimum role needed for this particular resource, if it has such a requirement. */
  readonly role?: Role
  readonly parts: StackResources
}
/**
 * For API calls that pass only an ID, such as an operation ID. Each function looks up the cluster and the
 * Docker objects for that ID.
 */
export type ResourceResolvers = Readonly<
  Record<ResourceKind, (id: string) => ResourceScope | null | undefined>
>

interface TokenRules {
  /** Returns the enabled automation rules, grouped by the ID of the token that owns them. */
  readonly byToken: () => ReadonlyMap<string, OwnedRule[]>
  /** Disables the automation rules that belong to a revoked or expired token. */
  readonly disableOrphaned: (caller: Caller) => void
}

interface AccessTokensFeatureDeps {
  readonly resolvers: ResourceResolvers
  readonly volumes: StackScopeDeps['volumes']
  readonly rules: TokenRules
  readonly findSourceOwners: FindSourceOwners
}

export function createAccessTokensFeature(
  { deps, store, clusters }: Core,
  { resolvers, volumes, rules, findSourceOwners }: AccessTokensFeatureDeps,
) {
  const find: FindRequirement = (kind, ids) => {
    const found = ids.flatMap((id) => resolvers[kind](String(id)) ?? [])
    // Skip the cluster access check if the resource does not exist, so that the handler can return "not
    // found".
    if (found.length === 0) return { clusters: 'none' }
    const roles = found.flatMap(({ role }) => role ?? [])
    return {
      clusters: found.flatMap(({ connectionId }) => connectionId ?? []),
      ...(roles.length > 0 && { role: highestRole(roles) }),
    }
  }
  const sources: StackScopeDeps = { clusters, volumes, findResource: (kind, id) => resolvers[kind](id) }
  /** Cached by token ID, so that all of a token's sessions share one scope object. */
  const stackScopes = new Map<string, TokenStackScope>()
  const people = new TokenStore(
    store.database,
    (token) => {
      const { id, stacks } = token
      if (stacks !== null && !stackScopes.has(id)) stackScopes.set(id, createStackScope(stacks, sources))
      return {
        stacks: stackScopes.get(id) ?? null,
        find,
        checkSource: (source) => checkSource(source, token, findSourceOwners, store.swarms),
      }
    },
    deps.log,
  )

  const listPeople = ({ access }: Caller, rulesByToken = rules.byToken()): Person[] => [
    {
      id: 'start',
      name: deps.user,
      role: 'admin',
      clusters: null,
      stacks: null,
      createdAt: null,
      expiresAt: null,
      lastUsedAt: null,
      lastUsedFrom: '',
      isYou: access === undefined,
      isStart: true,
      rules: [],
    },
    ...people.list().map((each) => ({
      ...each,
      isYou: each.id === access?.id,
      isStart: false,
      rules: rulesByToken.get(each.id) ?? [],
    })),
  ]
  const recordAudit = ({ user: who, via }: Caller, what: string, target: string, text: string): void => {
    const entry = { connectionId: null, connectionName: '', who, via, what, target, text }
    store.audit.add({ ...entry, command: null, outcome: 'done', detail: '' })
  }
  /** Accepts a connection's ID or name. */
  const resolveConnectionId = (reference: string): string => {
    const saved = clusters.all()
    const found = saved.find(({ id }) => id === reference) ?? saved.find(({ name }) => name === reference)
    if (found === undefined)
      throw new AppError('input.invalid', `There is no cluster ${reference}.`, { field: 'clusters' })
    return found.id
  }

  const handlers: Handlers['people'] = {
    list: async (_, { caller }) => listPeople(caller),
    add: async (draft, { caller }) => {
      // A token must not be named after the OS user, because the audit log could not tell the two apart.
      if (draft.name.toLowerCase() === deps.user.toLowerCase())
        throw new AppError(
          'object.name',
          `The name “${deps.user}” is reserved for the account that runs Swarmdeck.`,
          {
            field: 'name',
          },
        )
      if (draft.expiresAt !== null && Date.parse(draft.expiresAt) <= Date.now())
        throw new AppError('input.invalid', 'The expiry date is in the past.', { field: 'expiresAt' })
      if (draft.role === 'admin' && draft.stacks !== null)
        throw new AppError('input.invalid', 'An admin cannot be limited to specific stacks.', {
          field: 'stacks',
          hint: 'Choose the operator or viewer role.',
        })
      const { id, token } = people.add({
        ...draft,
        clusters: draft.clusters?.map(resolveConnectionId) ?? null,
      })
      recordAudit(
        caller,
        'person.add',
        draft.name,
        `got a token as ${draft.role}${draft.stacks === null ? '' : ` of ${draft.stacks.join(', ')}`}`,
      )
      const person = listPeople(caller).find((each) => each.id === id)
      if (person === undefined) throw new AppError('store.failed', 'The token could not be saved.')
      return { person, token }
    },
    revoke: async ({ person: reference }, { caller }) => {
      const allPeople = listPeople(caller)
      const found =
        allPeople.find(({ name }) => name === reference) ?? allPeople.find(({ id }) => id === reference)
      if (found === undefined) throw new AppError('engine.notFound', `There is no token for ${reference}.`)
      if (found.isStart)
        throw new AppError(
          'input.invalid',
          'The startup token cannot be revoked while Swarmdeck is running.',
          {
            hint: 'To replace it, restart Swarmdeck with a different startup token.',
          },
        )
      if (found.isYou)
        throw new AppError('input.invalid', 'You cannot revoke your own token.', {
          hint: 'Ask another admin to revoke it.',
        })
      people.remove(found.id)
      stackScopes.delete(found.id)
      for (const { id } of clusters.all()) store.secrets.forgetByPrefix(owners.drafts(id, found.id))
      recordAudit(caller, 'person.revoke', found.name, 'had their token revoked')
      rules.disableOrphaned(caller)
      return { disabledRules: found.rules }
    },
  }
  return { people, handlers: { people: handlers }, close: () => people.close() }
}
