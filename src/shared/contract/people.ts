// The users and scripts that can access the browser host. Each has its own token.
import { z } from 'zod'
import { ownedRule, person, personDraft } from '../model/person.ts'
import { command, query } from './defineMethod.ts'
import { stackIndependent } from './stackAccessRules.ts'

export const peopleContract = {
  /** Sorted by name. An admin of all clusters sees everyone. Other callers see only themselves. */
  list: query(z.void(), z.array(person), {
    clusters: 'none',
    show: (all, { role, clusters }) =>
      role === 'admin' && clusters === null ? all : all.filter(({ isYou }) => isYou),
    stacks: stackIndependent,
  }),
  /**
   * Creates a token, which is returned only once, in this response. Throws AppError `object.name` if
   * the name is taken, and `input.invalid` if a field is invalid.
   */
  add: command(personDraft, z.object({ person, token: z.string() }), { role: 'admin' }),
  /**
   * Revokes a token by ID or name, ends its sessions and disables its automation rules. Returns the disabled
   * rules.
   * Throws AppError `engine.notFound` if the token does not exist, and `input.invalid` if it is the
   * caller's own token.
   */
  revoke: command(z.object({ person: z.string().min(1) }), z.object({ disabledRules: z.array(ownedRule) }), {
    role: 'admin',
  }),
}
