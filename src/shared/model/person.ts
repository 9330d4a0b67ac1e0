// A user or script that has its own token for the browser host.
import { z } from 'zod'
import { role } from '../access/access.ts'
import { stackName } from './swarm/stack.ts'

export const personDraft = z.object({
  name: z
    .string()
    .trim()
    .min(1, 'Enter a name.')
    .max(60)
    .regex(
      /^[\p{L}\p{N}][\p{L}\p{N} ._@-]*$/u,
      'Use only letters, digits, spaces, periods, underscores, hyphens and “@”.',
    ),
  role,
  /** Connection IDs. Null means all clusters, including those added later. */
  clusters: z.array(z.string().min(1)).min(1, 'Choose a cluster.').max(1000).nullable().default(null),
  /** The stacks that the token is limited to. They do not have to exist yet. Null means no limit. */
  stacks: z.array(stackName).min(1, 'Choose a stack.').max(1000).nullable().default(null),
  /** Null if the token never expires. */
  expiresAt: z.iso.datetime().nullable().default(null),
})
export type PersonDraft = z.infer<typeof personDraft>

/** An active automation rule. It will be disabled if its owner's token is revoked or expires. */
export const ownedRule = z.object({ id: z.string(), name: z.string(), connectionId: z.string() })
export type OwnedRule = z.infer<typeof ownedRule>

export const person = z.object({
  ...personDraft.shape,
  id: z.string(),
  createdAt: z.iso.datetime().nullable(),
  lastUsedAt: z.iso.datetime().nullable(),
  /** For example, `Firefox from 10.20.0.40`. Empty if the token was never used. */
  lastUsedFrom: z.string(),
  /** Whether this is the caller. */
  isYou: z.boolean(),
  /** True for the token that Swarmdeck was started with. It has the admin role and cannot be revoked. */
  isStart: z.boolean(),
  rules: z.array(ownedRule),
})
export type Person = z.infer<typeof person>
