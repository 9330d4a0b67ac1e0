// Defines the values that the user enters in the service form. Validates them and converts them to a
// `ServiceDraft`.
import { getPath, textOf, withPath } from '#shared/util/json.ts'
import { serviceDraft, type ServiceDraft } from '#shared/services/serviceSpec.ts'
import { settingKinds } from '#shared/services/settingKinds.ts'
import {
  isSingleField,
  getSettingRow,
  settings,
  singleFields,
  formatSettingInput,
  type SingleField,
} from '#shared/services/settings.ts'
import { shellWords } from '#shared/text/shellWords.ts'
import { parseBytes } from '#shared/text/units.ts'
import type { FieldErrors } from '#ui/form/validation.ts'
import { formatPlural } from '#ui/format.ts'

/**
 * The text in each form field that holds a single value. A dotted name such as `limits.nanoCpus` becomes a
 * nested object.
 */
type SettingTexts = {
  readonly [Field in Exclude<SingleField, `${string}.${string}`>]: string
} & {
  readonly [Part in GroupOf<SingleField>]: { readonly [Field in SingleField as NameIn<Part, Field>]: string }
}
type GroupOf<Field> = Field extends `${infer Part}.${string}` ? Part : never
type NameIn<Part extends string, Field> = Field extends `${Part}.${infer Name}` ? Name : never

export interface MountValues {
  readonly type: 'volume' | 'bind' | 'tmpfs'
  readonly source: string
  readonly target: string
  readonly readOnly: boolean
  readonly noCopy?: boolean | undefined
  readonly size: string
  /** The mount's target path before editing. Undefined for a new mount. */
  readonly was?: string
}

/** A secret or config that is mounted as a file in the container. */
export interface FileValues {
  readonly name: string
  readonly target: string
  readonly uid: string
  readonly gid: string
  /** Octal, such as `0444`. */
  readonly mode: string
}

export interface PairValues {
  readonly key: string
  readonly value: string
  /** True if the service had this key before editing. The user can then change the value but not the key. */
  readonly known?: boolean
}

/** If `set` is false, a new service uses Docker's default policy. */
interface Policy {
  readonly set: boolean
}

export type FormValues = SettingTexts & {
  readonly name: string
  readonly image: string
  readonly mode: 'replicated' | 'global'
  readonly replicas: string | number
  readonly env: readonly { readonly name: string; readonly value: string; readonly known?: boolean }[]
  readonly labels: readonly PairValues[]
  readonly containerLabels: readonly PairValues[]
  readonly ports: readonly {
    readonly published: string | number
    readonly target: string | number
    readonly protocol: 'tcp' | 'udp' | 'sctp'
    readonly mode: 'ingress' | 'host'
  }[]
  readonly mounts: readonly MountValues[]
  readonly networks: readonly string[]
  readonly constraints: readonly string[]
  readonly spreadOver: readonly string[]
  readonly restart: Policy
  readonly update: Policy
  readonly rollback: Policy
  readonly healthcheck: {
    /**
     * `program` runs the health check without a shell. The form offers this option only if the service already
     * uses it.
     */
    readonly kind: 'image' | 'none' | 'command' | 'program'
    readonly command: string
  }
  readonly withRegistryAuth: boolean
  readonly secrets: readonly FileValues[]
  readonly configs: readonly FileValues[]
  /** Empty for the node's default driver. */
  readonly logDriver: string
  readonly logOptions: readonly PairValues[]
}

/**
 * Returns a copy of `values` with the input text filled in for every setting in `singleFields`. If a setting
 * has no value, its input is empty or shows Docker's default.
 */
export const withSettingTexts = (values: object, valueOf: (field: SingleField) => unknown): FormValues =>
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- the reducer fills in every field of `singleFields`
  singleFields.reduce<Readonly<Record<string, unknown>>>(
    (all, field) => withPath(all, field.split('.'), formatSettingInput(field, valueOf(field))),
    { ...values },
  ) as FormValues

export const emptyForm = withSettingTexts(
  {
    name: '',
    image: '',
    mode: 'replicated',
    replicas: 1,
    env: [],
    labels: [],
    containerLabels: [],
    ports: [],
    mounts: [],
    networks: [],
    constraints: [],
    spreadOver: [],
    restart: { set: false },
    update: { set: false },
    rollback: { set: false },
    healthcheck: { kind: 'image', command: '' },
    withRegistryAuth: false,
    secrets: [],
    configs: [],
    logDriver: '',
    logOptions: [],
  },
  () => null,
)

const fieldLabels: Readonly<Record<string, string>> = {
  'ports.target': 'container port',
  'ports.published': 'published port',
  'mounts.source': 'mount source',
  'mounts.target': 'mount path',
  'env.name': 'variable name',
  constraints: 'constraint',
  labels: 'label',
  'labels.key': 'label key',
  containerLabels: 'container label',
  'containerLabels.key': 'container label key',
  replicas: 'number of replicas',
}

const valueAt = (values: FormValues, path: string): unknown =>
  path
    .split('.')
    .reduce<unknown>(
      (current, key) =>
        typeof current === 'object' && current !== null ? Reflect.get(current, key) : current,
      values,
    )

/** Completes the sentence "The preview appears once …", for example with `the container port is set`. */
export function describeMissingFields(errors: FieldErrors, values: FormValues): string {
  const paths = Object.keys(errors)
  const isEmpty = paths.every((path) => valueAt(values, path) === '')
  const labels = new Set(
    paths.map((path) => {
      const field = path.replaceAll(/\.\d+/g, '')
      // Lowercase the label unless it starts with an acronym: `memory limit`, but `CPU limit`.
      const label = isSingleField(field)
        ? getSettingRow(field).label.replace(/^.(?=[a-z])/, (first) => first.toLowerCase())
        : null
      const word = label ?? fieldLabels[field] ?? field.replaceAll(/\.|(?=[A-Z])/g, ' ').toLowerCase()
      return field === 'name' || field === 'image' ? word : `the ${word}`
    }),
  )
  const all = [...labels]
  const listed =
    all.length < 3
      ? all.join(' and ')
      : `${all.slice(0, 2).join(', ')} and ${formatPlural(all.length - 2, 'more field')}`
  return `${listed} ${all.length === 1 ? 'is' : 'are'} ${isEmpty ? 'set' : 'valid'}`
}

export function toDraft(
  values: FormValues,
): { readonly draft: ServiceDraft } | { readonly errors: FieldErrors } {
  const errors: Record<string, string> = {}
  const read = createFieldParser(errors)
  /**
   * Parses all fields whose names start with `name`, such as `limits` or `restart`. An empty field gets:
   * - Docker's default, if there is one
   * - null, if the field is a limit or reservation
   * - 0 in all other cases
   */
  const readGroup = (name: string): Record<string, unknown> =>
    Object.fromEntries(
      singleFields
        .filter((field) => field.startsWith(`${name}.`))
        .map((field) => [field.slice(name.length + 1), read.single(field, values) ?? defaultOf(field)]),
    )
  const { kind } = values.healthcheck
  const draft = {
    name: values.name,
    image: values.image,
    mode:
      values.mode === 'global'
        ? { kind: 'global' }
        : { kind: 'replicated', replicas: read.whole('replicas', values.replicas) },
    command: read.single('command', values) ?? [],
    args: read.single('args', values) ?? [],
    env: values.env,
    labels: read.pairs('labels', values.labels),
    containerLabels: read.pairs('containerLabels', values.containerLabels),
    ports: values.ports.map((port, index) => ({
      ...port,
      published: port.published === '' ? null : read.whole(`ports.${index}.published`, port.published),
      target: read.whole(`ports.${index}.target`, port.target),
    })),
    mounts: values.mounts.map((mount, index) => toMountDraft(mount, index, read)),
    networks: values.networks,
    constraints: values.constraints,
    maxPerNode: values.mode === 'global' ? 0 : (read.single('maxPerNode', values) ?? 0),
    limits: readGroup('limits'),
    reservations: readGroup('reservations'),
    restart: values.restart.set ? readGroup('restart') : null,
    update: values.update.set ? readGroup('update') : null,
    rollback: values.rollback.set ? readGroup('rollback') : null,
    healthcheck:
      kind === 'image'
        ? null
        : kind === 'none'
          ? { kind }
          : { kind: 'command', command: values.healthcheck.command, ...readGroup('healthcheck') },
    withRegistryAuth: values.withRegistryAuth,
  }
  const parsed = serviceDraft.safeParse(draft)
  if (!parsed.success) {
    for (const issue of parsed.error.issues) {
      const field = toFormPath(issue.path)
      errors[field] ??= issue.message
    }
  }
  if (parsed.success && Object.keys(errors).length === 0) return { draft: parsed.data }
  return { errors }
}

/** Returns the value to use when the field is left empty. */
function defaultOf(field: SingleField): unknown {
  const { kind, unset } = getSettingRow(field)
  const read = settingKinds[kind].parse(unset)
  const value = 'value' in read ? read.value : null
  return value ?? (field.startsWith('limits.') || field.startsWith('reservations.') ? null : 0)
}

export type FieldParser = ReturnType<typeof createFieldParser>

/** Returns parsers for form input. Instead of throwing, they add a message to `errors` under the field path. */
export function createFieldParser(errors: Record<string, string>) {
  const addError = (field: string, reason: string) => {
    errors[field] ??= reason
    return Number.NaN
  }
  return {
    whole: (field: string, value: string | number) => {
      if (value === '') return addError(field, 'Enter a whole number.')
      const number = Number(value)
      return Number.isInteger(number) ? number : addError(field, 'Enter a whole number.')
    },
    bytes: (field: string, value: string) =>
      value.trim() === ''
        ? null
        : (parseBytes(value) ?? addError(field, 'Enter a size such as 512MiB or 2GiB.')),
    octal: (field: string, value: string) =>
      /^[0-7]{1,4}$/.test(value.trim())
        ? Number.parseInt(value, 8)
        : addError(field, 'Enter a file mode such as 0444.'),
    /** Returns null if the field is empty. */
    single: (field: SingleField, values: FormValues): unknown => {
      const result = settingKinds[settings[field].kind].parse(textOf(getPath(values, ...field.split('.'))))
      if ('value' in result) return result.value
      addError(field, result.problem)
      return null
    },
    words: (field: string, value: string): readonly string[] => {
      const result = shellWords(value)
      if ('words' in result) return result.words
      addError(field, result.problem)
      return []
    },
    pairs: (field: string, entries: readonly { readonly key: string; readonly value: string }[]) => {
      const seen = new Set<string>()
      for (const [index, { key }] of entries.entries()) {
        if (key.trim() === '') addError(`${field}.${index}.key`, 'Enter a key.')
        else if (/[\s=]/.test(key.trim()))
          addError(`${field}.${index}.key`, 'A key cannot contain spaces or =.')
        else if (seen.has(key.trim())) addError(`${field}.${index}.key`, `${key.trim()} is listed twice.`)
        seen.add(key.trim())
      }
      return Object.fromEntries(entries.map(({ key, value }) => [key.trim(), value]))
    },
  }
}

function toMountDraft(mount: MountValues, index: number, read: FieldParser) {
  if (mount.type === 'tmpfs') {
    return {
      type: mount.type,
      target: mount.target,
      sizeBytes: read.bytes(`mounts.${index}.size`, mount.size),
    }
  }
  const { type, source, target, readOnly, noCopy } = mount
  return { type, source, target, readOnly, ...(noCopy === undefined ? {} : { noCopy }) }
}

/** Maps a path in the draft to the matching form field. */
const toFormPath = (path: readonly PropertyKey[]): string =>
  path
    .map(String)
    .join('.')
    .replace(/^mode\.replicas$/, 'replicas')
    .replace(/sizeBytes$/, 'size')
