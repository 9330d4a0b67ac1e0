// Converts the user's form edits to a list of service changes. Also merges in changes that someone else made
// to the service while the form was open.
import { listOf, textOf, type Json } from '#shared/util/json.ts'
import { mayBeSecret } from '#shared/access/mayBeSecret.ts'
import { serviceChange, type PairField, type ServiceChange } from '#shared/services/serviceChange.ts'
import {
  isSameSetting,
  readSpecPairs,
  readSetting,
  withSetting,
  type SpecNames,
} from '#shared/services/serviceSettings.ts'
import { isInField } from './formPageContext.ts'
import type { FieldErrors } from '#ui/form/validation.ts'
import { imageParts } from '#ui/format.ts'
import { formatListItem } from './formatListItem.ts'
import { createFieldParser, toDraft, type FormValues, type PairValues } from './formValues.ts'
import {
  formFields,
  isExtraSetting,
  toFormValues,
  isTouched,
  getFormValue,
  type FormField,
} from './specFormMapping.ts'

export interface ServiceEdits {
  readonly changes: readonly ServiceChange[]
  /** Validation errors of the edited fields, keyed by field path. */
  readonly errors: FieldErrors
}

export const pairFields = ['env', 'labels', 'containerLabels'] as const

/**
 * Returns the rows of `field` as key-value pairs. Rows of `env` need converting, because they use `name`
 * instead of `key`.
 */
export const getPairs = (values: FormValues, field: PairField): readonly PairValues[] =>
  field === 'env' ? values.env.map(({ name, ...rest }) => ({ key: name, ...rest })) : values[field]

/**
 * Lists the user's edits by comparing the form values with `baseline`, the unedited spec. Each change has the
 * old value in `from`.
 */
export function computeEdits(baseline: Json, values: FormValues, names: SpecNames): ServiceEdits {
  const before = toFormValues(baseline, names)
  const errors: Record<string, string> = {}
  const read = createFieldParser(errors)
  const changes: ServiceChange[] = []
  const add = (path: string, change: Pick<ServiceChange, 'field'> & { name?: string; to: unknown }): void => {
    const from = readSetting(baseline, change, names)
    const parsed = serviceChange.safeParse({ ...change, from })
    if (!parsed.success) {
      const isReported = Object.keys(errors).some((each) => isInField(each, path))
      if (!isReported) errors[path] = parsed.error.issues[0]?.message ?? 'This value is not valid.'
    }
    // Do not record a change if the old and new values are equivalent, such as 1024 MiB and 1 GiB.
    else if (!isSameSetting(change, from, parsed.data.to)) changes.push(parsed.data)
  }
  const touched = formFields.filter((each) => isTouched(each, before, values))
  const draft = toDraft({ ...values, name: 'any' })
  const draftErrors = 'errors' in draft ? Object.entries(draft.errors) : []
  for (const [path, reason] of draftErrors) {
    if (touched.some(({ paths }) => paths.some((field) => isInField(path, field)))) errors[path] = reason
  }
  for (const field of touched) add(field.paths[0], { field: field.setting, to: field.read(read, values) })
  for (const field of pairFields) {
    const pairs = getPairs(values, field)
    const keys = new Set<string>()
    for (const [index, { key, known = false }] of pairs.entries()) {
      const path = `${field}.${index}.${field === 'env' ? 'name' : 'key'}`
      if (keys.has(key)) errors[path] = `${key} is listed twice.`
      else if (!known && /^$|[\s=]/.test(key))
        errors[path] = key === '' ? 'Enter a name.' : 'A name cannot contain spaces or =.'
      keys.add(key)
    }
    const previous = new Map(readSpecPairs(baseline, field))
    for (const [index, { key, value }] of pairs.entries()) {
      if (previous.get(key) !== value && key !== '')
        add(`${field}.${index}.value`, { field, name: key, to: value })
    }
    for (const key of previous.keys()) if (!keys.has(key)) add(field, { field, name: key, to: null })
  }
  return { changes, errors }
}

/**
 * Returns the Create form's settings that have no field in `ServiceDraft`. They are sent with the draft as a
 * list of changes.
 */
export function getExtraSettings(values: FormValues, names: SpecNames): ServiceEdits {
  const { changes, errors } = computeEdits({}, values, names)
  const extra = formFields.filter(
    (field) => isExtraSetting(field) && (field.setting !== 'restart.windowNs' || values.restart.set),
  )
  const paths = extra.flatMap((each) => each.paths)
  return {
    changes: changes.filter(({ field }) => extra.some(({ setting }) => setting === field)),
    errors: Object.fromEntries(
      Object.entries(errors).filter(([path]) => paths.some((each) => `${path}.`.startsWith(`${each}.`))),
    ),
  }
}

/** Finds edits that conflict with someone else's change to the same setting. The API would reject these edits. */
export const findConflicts = (
  current: Json,
  changes: readonly ServiceChange[],
  names: SpecNames,
): readonly ServiceChange[] =>
  changes.filter((change) => !isSameSetting(change, readSetting(current, change, names), change.from))

/**
 * Returns the new spec to compare edits with after someone else changes the service. Settings that the user
 * edited keep their original values, so that conflicts can still be detected.
 */
export const rebaseBaseline = (current: Json, changes: readonly ServiceChange[], names: SpecNames): Json =>
  changes.reduce((spec, change) => {
    const before = serviceChange.safeParse({ ...change, to: change.from ?? null })
    return before.success ? withSetting(spec, before.data, names) : spec
  }, current)

/**
 * A three-way merge of key-value pairs. The user's additions, edits and removals are applied. All other pairs
 * come from the current spec.
 */
export function mergePairs(
  edited: readonly PairValues[],
  baseline: readonly PairValues[],
  current: readonly PairValues[],
): PairValues[] {
  const findPair = (pairs: readonly PairValues[], key: string): PairValues | undefined =>
    pairs.find((each) => each.key === key)
  const merged = current.flatMap((pair) => {
    const previous = findPair(baseline, pair.key)
    const mine = findPair(edited, pair.key)
    if (previous === undefined) return mine ?? pair
    if (mine === undefined) return []
    return mine.value === previous.value ? pair : mine
  })
  const addedOrEditedPairs = edited.filter((mine) => {
    if (findPair(merged, mine.key) !== undefined) return false
    return mine.known !== true || mine.value !== findPair(baseline, mine.key)?.value
  })
  return [...merged, ...addedOrEditedPairs]
}

export const findFormField = (change: ServiceChange): FormField | undefined =>
  formFields.find(({ setting }) => setting === change.field)

/** Looks up the changed setting in `form` and formats its value. Values that look like secrets are masked. */
export function formatSettingValue(change: ServiceChange, form: FormValues): string {
  if ('name' in change) {
    const value = getPairs(form, change.field).find(({ key }) => key === change.name)?.value
    if (value === undefined) return 'not set'
    return value === '' ? 'empty' : mayBeSecret(change.name, value) ? '••••••' : value
  }
  const value = getFormValue(form, findFormField(change)?.paths[0] ?? '')
  if (typeof value === 'boolean') return value ? 'on' : 'off'
  if (Array.isArray(value)) return value.map(formatListItem).join(', ') || 'none'
  const text = typeof value === 'number' ? String(value) : textOf(value)
  if (text === '') return 'not set'
  return change.field === 'image' ? formatImageVersion(text, change.to) : text
}

/** Shortens `image` to its tag if `other` is from the same repository. */
function formatImageVersion(image: string, other: string): string {
  const [previous, next] = [imageParts(image), imageParts(other)]
  return previous.registry === next.registry && previous.name === next.name ? previous.tag || 'latest' : image
}

/** Adds a constraint to the edited constraints, or to the current ones if the user has not edited them. */
export function withConstraint(
  changes: readonly ServiceChange[],
  constraint: string | null,
  spec: Json,
  names: SpecNames,
): readonly ServiceChange[] {
  if (constraint === null) return changes
  const edited = changes.find(({ field }) => field === 'constraints')
  const from = edited?.from ?? readSetting(spec, { field: 'constraints' }, names)
  const to = [...listOf(edited === undefined ? from : edited.to), constraint]
  return [
    ...changes.filter((each) => each !== edited),
    serviceChange.parse({ field: 'constraints', from, to }),
  ]
}
