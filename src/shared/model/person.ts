// Who may use the browser host: a person or a program with a token of its own.
import { z } from 'zod'
import { role } from '../access/access.ts'
import { stackName } from './stack.ts'

export const personDraft = z.object({
  name: z
    .string()
    .trim()
    .min(1, 'Enter a name.')
    .max(60)
    .regex(/^[\p{L}\p{N}][\p{L}\p{N} ._@-]*$/u, 'Use letters, digits, spaces and . _ @ - only.'),
  role,
  /** Ids of connections; null: all, also those that are added later. */
  clusters: z.array(z.string().min(1)).min(1, 'Choose a cluster.').max(1000).nullable().default(null),
  /** Names of stacks, in each of these clusters; they need not be deployed yet. null: all, and what belongs to no stack. */
  stacks: z.array(stackName).min(1, 'Choose a stack.').max(1000).nullable().default(null),
  /** null: never. */
  expiresAt: z.iso.datetime().nullable().default(null),
})
export type PersonDraft = z.infer<typeof personDraft>

/** An enabled rule that is disabled when its owner's token is revoked or expires. */
export const ownedRule = z.object({ id: z.string(), name: z.string(), connectionId: z.string() })
export type OwnedRule = z.infer<typeof ownedRule>

export const person = z.object({
  ...personDraft.shape,
  id: z.string(),
  createdAt: z.iso.datetime().nullable(),
  lastUsedAt: z.iso.datetime().nullable(),
  /** As in `Firefox from 10.20.0.40`; empty where it was never used. */
  lastUsedFrom: z.string(),
  /** Whether this is whoever asks. */
  isYou: z.boolean(),
  /** The token that the program was started with: an admin's, and never revoked. */
  isStart: z.boolean(),
  rules: z.array(ownedRule),
})
export type Person = z.infer<typeof person>
