// Unsaved form input. A draft belongs to one token and one cluster, and is stored like a password.
import { z } from 'zod'
import { toStackResources } from '../access/stackScope.ts'
import { onConnection } from './cluster.ts'
import { command, query } from './defineMethod.ts'
import { stackIndependent } from './stackAccessRules.ts'

/** Leaves room in an RPC frame for escaping the text. */
export const MAX_DRAFT_CHARS = 10_000_000
export const MAX_DRAFT_SUBJECT_CHARS = 255

export const draftId = onConnection.extend({
  form: z.enum(['stack', 'service', 'app', 'appSettings', 'config', 'rule', 'files']),
  /**
   * The edited object's ID, or its name if it has no ID. It may be empty for a new object. For `files`, it is
   * the URL of their page.
   */
  subject: z.string().max(MAX_DRAFT_SUBJECT_CHARS),
})
export type DraftId = z.infer<typeof draftId>

const content = z.object({
  text: z.string().max(MAX_DRAFT_CHARS, 'The draft is larger than 10 MB.'),
  /** The ID of the operation that applies the draft. If it succeeds, the draft is deleted. */
  operation: z.string().max(100).nullable(),
})

const saveResult = z.object({
  savedAt: z.iso.datetime(),
  /** False if no keychain is available. The draft then lasts only until Swarmdeck quits. */
  isPersistent: z.boolean(),
})

const storedDraft = content.extend(saveResult.shape)
export type StoredDraft = z.infer<typeof storedDraft>

/** A draft contains only its author's input, so the check does not query Docker. It works offline too. */
const rules = {
  role: 'operator',
  stacks: {
    about: ({ form, subject }: DraftId) =>
      form === 'stack' && subject !== '' ? toStackResources('stack', subject) : [],
  },
} as const

export const draftsContract = {
  /** Lists the caller's drafts without their text. */
  list: query(onConnection, z.array(draftId), { ...rules, stacks: stackIndependent }),
  get: query(draftId, storedDraft.nullable(), rules),
  /** Throws AppError `input.invalid` if the caller has too many drafts, or if they are too large together. */
  save: command(draftId.extend(content.shape), saveResult, rules),
  remove: command(draftId, z.void(), rules),
}
