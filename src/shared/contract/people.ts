// People and programs that may use the browser host, each with a token of its own.
import { z } from 'zod'
import { ownedRule, person, personDraft } from '../model/person.ts'
import { command, query } from './define.ts'
import { ofNoStack } from './forStacks.ts'

export const peopleContract = {
  /** By name; whoever is no admin of all clusters sees only themselves. */
  list: query(z.void(), z.array(person), {
    clusters: 'none',
    show: (all, { role, clusters }) =>
      role === 'admin' && clusters === null ? all : all.filter(({ isYou }) => isYou),
    stacks: ofNoStack,
  }),
  /** The token is in this answer only. Errors: `object.name`, `input.invalid` */
  add: command(personDraft, z.object({ person, token: z.string() }), { role: 'admin' }),
  /** By id or name. Also ends the token's sessions, and disables and returns its rules. Errors: `engine.notFound`, `input.invalid` for one's own */
  revoke: command(z.object({ person: z.string().min(1) }), z.object({ disabledRules: z.array(ownedRule) }), {
    role: 'admin',
  }),
}
