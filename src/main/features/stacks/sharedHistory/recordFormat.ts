// The format of a stack's records in the swarm. Other releases read it, so only add optional fields, or raise
// `FORMAT`. Anyone with access to Docker can write a record, so everything that is read is validated.
import { createHash } from 'node:crypto'
import { gunzipSync, gzipSync } from 'node:zlib'
import { z } from 'zod'
import { MAX_OBJECT_BYTES } from '../../secrets/index.ts'
import { stackFile, stackName, stackRevision, type StackRevision } from '#shared/model/swarm/stack.ts'
import type { InternalConfig } from '#core/docker/api/internalConfigs.ts'
import { revisionDocument, revisionStamps } from '../revisions/revisionTable.ts'

const FORMAT = 1
const MAX_UNPACKED_BYTES = 16_000_000
const LABEL_PREFIX = 'swarmdeck.revision.'
const MAX_AUTHOR_CHARS = 200
const MAX_DETAIL_CHARS = 1000

/** Config names are limited to 64 characters and ignore case, so they contain a hash of the stack's name. */
export const toKey = (name: string): string => createHash('sha256').update(name).digest('hex').slice(0, 16)

/**
 * A record holds a revision. Configs are immutable, so its values are in a second config, which can be deleted when the
 * stack is removed. Older releases delete the values of all but the newest revision.
 */
export const RECORD_PREFIX = 'rev-'
export const VALUES_PREFIX = 'env-'
/** The history is not shared while a config of this name exists. */
export const DISABLED_NAME = 'history-off'

export const toConfigName = (prefix: string, { stack, id }: Pick<StackRevision, 'stack' | 'id'>): string =>
  `${prefix}${toKey(stack)}-${toKey(id)}`

export const findStackKey = (configName: string): string | undefined =>
  /^(?:rev|env)-([0-9a-f]{16})-/.exec(configName)?.[1]

/** Removes control characters, because the command line prints labels. */
export const toPlainLine = (text: string, maxChars = MAX_AUTHOR_CHARS): string =>
  text.slice(0, maxChars).replaceAll(/\p{Cc}/gu, ' ')

const recordLabels = z.object({
  format: z.coerce.number().int(),
  id: z.guid(),
  stack: stackName,
  number: z.coerce.number().int().min(1).max(1e9),
  at: z.iso.datetime({ precision: 3 }),
  author: z.string().transform((text) => toPlainLine(text)),
  via: stackRevision.shape.via.catch('rest'),
  outcome: stackRevision.shape.outcome.catch('detached'),
  detail: z
    .string()
    .catch('')
    .transform((text) => toPlainLine(text, MAX_DETAIL_CHARS)),
  commit: z.hex().max(64).optional().catch(undefined),
  notCreated: z
    .string()
    .transform((names) => names.split(',').filter(Boolean))
    .optional(),
  ...revisionStamps.shape,
})
export type RecordLabels = z.infer<typeof recordLabels>

export function toLabels(revision: StackRevision): Record<string, string> {
  const { id, stack, number, at, via, outcome, commit, notCreated } = revision
  const author = toPlainLine(revision.author ?? revision.who)
  const detail = toPlainLine(revision.detail, MAX_DETAIL_CHARS)
  return withLabelPrefix({
    format: FORMAT,
    id,
    stack,
    number,
    at,
    author,
    via,
    outcome,
    detail,
    commit,
    notCreated,
  })
}

export const withLabelPrefix = (fields: Partial<RecordLabels>): Record<string, string> =>
  Object.fromEntries(
    Object.entries(fields).flatMap(([name, value]) =>
      value === undefined ? [] : [[LABEL_PREFIX + name, String(value)]],
    ),
  )

export interface SwarmRecord extends RecordLabels {
  readonly config: InternalConfig
}

/** Returns the valid records whose names have the prefix, oldest first. */
export const parseRecords = (configs: readonly InternalConfig[], prefix: string): SwarmRecord[] =>
  configs
    .flatMap((config) => {
      const fields = Object.keys(recordLabels.shape).map((name) => [name, config.labels[LABEL_PREFIX + name]])
      const { data } = recordLabels.safeParse(Object.fromEntries(fields))
      return data !== undefined && config.name === toConfigName(prefix, data) ? { ...data, config } : []
    })
    .toSorted((a, b) => a.number - b.number || (a.at + a.id < b.at + b.id ? -1 : 1))

/** The values of a revision that may be shared, and the names of those that it also needs. */
export const sharedValues = z.object({
  env: z.record(z.string(), z.string()),
  envFiles: z.array(stackFile).max(500),
  variables: revisionDocument.shape.variables,
  withheld: revisionDocument.shape.withheld,
})
export type SharedValues = z.infer<typeof sharedValues>

export const recordContent = z.object({ document: revisionDocument, values: sharedValues })
export type RecordContent = z.infer<typeof recordContent>

/** Returns undefined if the content is too large for a config. */
export function pack(content: RecordContent | SharedValues): Buffer | undefined {
  const json = Buffer.from(JSON.stringify(content))
  if (json.length > MAX_UNPACKED_BYTES) return undefined
  const packed = gzipSync(json)
  return packed.length > MAX_OBJECT_BYTES.config ? undefined : packed
}

/** Returns undefined if the content is absent, damaged or in a newer format. */
export function unpack<T>(schema: z.ZodType<T>, record: SwarmRecord | undefined): T | undefined {
  if (record?.format !== FORMAT) return undefined
  try {
    const json = gunzipSync(record.config.data, { maxOutputLength: MAX_UNPACKED_BYTES })
    return schema.parse(JSON.parse(json.toString()))
  } catch {
    return undefined
  }
}
