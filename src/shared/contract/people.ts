// The users and scripts that can access the browser host. Each has its own token.
import { z } from 'zod'
import { ownedRule, person, personDraft } from '../model/person.ts'
import { command, query } from './define.ts'
import { stackIndependent } from './stackRules.ts'

export const peopleContract = {
  /** Sorted by name. Callers see only themselves unless they are an admin of all clusters. */
  list: query(z.void(), z.array(person), {
    clusters: 'none',
    show: (all, { role, clusters }) =>
      role === 'admin' && clusters === null ? all : all.filter(({ isYou }) => isYou),
    stacks: stackIndependent,
  }),
  /** The token is returned only once, in this response. Errors: `object.name`, `input.invalid` */
  add: command(personDraft, z.object({ person, token: z.string() }), { role: 'admin' }),
  /**
   * Revokes a token by ID or name, ends its sessions and disables the rules it owns. Returns the disabled rules.
   * Errors: `engine.notFound` for an unknown token, `input.invalid` for the caller's own token
   */
  revoke: command(z.object({ person: z.string().min(1) }), z.object({ disabledRules: z.array(ownedRule) }), {
    role: 'admin',
  }),
}
