// A change to one setting of a service. Field names match ServiceDraft. `from` is the value that the user saw
// and `to` is the new value. Null means unset, so the default from Docker or the image applies.
import { z } from 'zod'
import { settingKinds, type KindName } from './settingKinds.ts'
import {
  isSingleField,
  getSettingRow,
  settings,
  singleFields,
  type FieldOf,
  type SingleField,
} from './settings.ts'

const text = z.string().max(65_536)
const name = z.string().trim().min(1).max(256)
const image = z.string().trim().min(1).max(512)
const nonNegativeInt = z.number().int().min(0)
const replicas = nonNegativeInt.max(1_000_000)

function changeSchema<const Fields extends readonly [string, ...string[]], Value extends z.ZodType>(
  fields: Fields,
  value: Value,
) {
  return z.object({
    field: z.enum(fields),
    /** The expected current value. If the actual value differs, the action fails with `engine.conflict`. */
    from: value.nullable().optional(),
    to: value.nullable(),
  })
}

export const portSetting = z.object({
  /** If null, Docker assigns a port. */
  published: z.number().int().min(1).max(65_535).nullable(),
  target: z.number().int().min(1).max(65_535),
  protocol: z.enum(['tcp', 'udp', 'sctp']).default('tcp'),
  mode: z.enum(['ingress', 'host']).default('ingress'),
})
export type PortSetting = z.infer<typeof portSetting>

/**
 * Whether Docker must not copy the image's files into an empty volume. If omitted, an existing mount keeps its
 * setting, and a new NFS mount is tested.
 */
export const noCopy = z.boolean().optional()

export const mountSetting = z.object({
  type: z.enum(['volume', 'bind', 'tmpfs']),
  /** Empty for tmpfs and anonymous volumes. */
  source: text.default(''),
  target: name,
  readOnly: z.boolean().default(false),
  noCopy,
  /** Applies only to tmpfs. */
  sizeBytes: nonNegativeInt.nullable().default(null),
  /**
   * The mount's target path before the edit. Used to find the existing mount and preserve its other options.
   */
  was: name.optional(),
})
export type MountSetting = z.infer<typeof mountSetting>

/** A secret or config as a file in the container. */
export const fileSetting = z.object({
  name,
  /** The file's path in the container. For a secret, this can also be a file name within /run/secrets. */
  target: name,
  uid: z.string().max(32).default('0'),
  gid: z.string().max(32).default('0'),
  /** For example, 0o444. */
  mode: z.number().int().min(0).max(0o7777).default(0o444),
})
export type FileSetting = z.infer<typeof fileSetting>

export const logSetting = z.object({ driver: name, options: z.record(z.string().min(1), text).default({}) })
export type LogSetting = z.infer<typeof logSetting>

const pair = changeSchema(['env', 'labels', 'containerLabels'], text).extend({
  name: z.string().min(1).max(512),
})

/** Builds one schema for changes to all settings of the same kind, such as all durations. */
const single = <K extends KindName>(kind: K) =>
  changeSchema(fieldsOf(kind), settingKinds[kind].schema as (typeof settingKinds)[K]['schema'])

function fieldsOf<K extends KindName>(kind: K): readonly [FieldOf<K>, ...FieldOf<K>[]] {
  const isOfKind = (field: SingleField): field is FieldOf<K> => settings[field].kind === kind
  const [first, ...others] = singleFields.filter(isOfKind)
  if (first === undefined) throw new Error(`No setting has the type ${kind}.`)
  return [first, ...others]
}

export const serviceChange = z
  .discriminatedUnion('field', [
    changeSchema(['image'], image).extend({ to: image }),
    changeSchema(['replicas'], replicas).extend({ to: replicas }),
    single('text'),
    single('choice'),
    single('switch'),
    single('count'),
    single('ratio'),
    single('duration'),
    single('cores'),
    single('bytes'),
    /** `command` replaces the image's entry point. */
    single('words'),
    single('texts'),
    /** `healthcheck.test` is as in the Engine API: `["CMD-SHELL", "…"]`. */
    changeSchema(['healthcheck.test', 'constraints', 'spreadOver', 'networks'], z.array(text).max(1000)),
    changeSchema(['ports'], z.array(portSetting).max(1000)),
    changeSchema(['mounts'], z.array(mountSetting).max(1000)),
    changeSchema(['secrets', 'configs'], z.array(fileSetting).max(1000)),
    changeSchema(['logging'], logSetting),
    pair,
  ])
  .superRefine(({ field, to }, context) => {
    const choices = isSingleField(field) ? getSettingRow(field) : null
    if (choices?.kind !== 'choice' || typeof to !== 'string' || Object.hasOwn(choices.choices, to)) return
    const message = `Choose one of ${Object.keys(choices.choices).join(', ')}.`
    context.addIssue({ code: 'custom', path: ['to'], message })
  })
export type ServiceChange = z.infer<typeof serviceChange>
export type SettingField = ServiceChange['field']
export type PairField = z.infer<typeof pair>['field']
