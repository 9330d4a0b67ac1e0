// Form state for editing a service. If someone else changes the service while the form is open, the fields
// that the user has not edited are updated to match.
import { useForm } from '@mantine/form'
import { useEffect, useEffectEvent, useMemo, useState } from 'react'
import { stableStringify, type Json } from '#shared/util/json.ts'
import { type PairField, type ServiceChange, serviceChange } from '#shared/services/serviceChange.ts'
import { readSetting, withSetting, type SpecNames } from '#shared/services/serviceSettings.ts'
import type { FieldChange } from './formPageContext.ts'
import type { ServiceForm } from './formTypes.ts'
import type { FormValues, PairValues } from './formValues.ts'
import {
  findConflicts,
  computeEdits,
  findFormField,
  mergePairs,
  pairFields,
  getPairs,
  rebaseBaseline,
  formatSettingValue,
  type ServiceEdits,
} from './serviceEdits.ts'
import { formFields, toFormValues, isTouched, getFormValue } from './specFormMapping.ts'

export interface ServiceEdit extends ServiceEdits {
  readonly form: ServiceForm
  readonly marks: ReadonlyMap<string, FieldChange>
  /** The number of edited settings that someone else also changed. */
  readonly conflicts: number
  readonly undoAll: () => void
  /** Null if there are no edits. */
  readonly draft: ServiceEditDraft | null
  readonly restore: (draft: ServiceEditDraft | null) => void
}

export interface ServiceEditDraft {
  /** The spec that the edits are based on. It reveals the settings that someone else has changed since. */
  readonly baseline: Json
  readonly values: FormValues
}

export function useServiceEdit(currentSpec: Json, names: SpecNames): ServiceEdit {
  // The form values are compared with this spec to find the user's edits. `rebaseBaseline` updates it when
  // the service changes.
  const [baseline, setBaseline] = useState(currentSpec)
  const form = useForm<FormValues>({
    initialValues: toFormValues(currentSpec, names),
    validate: (values) => computeEdits(baseline, values, names).errors,
    validateInputOnBlur: true,
  })
  const { values } = form
  const edits = useMemo(() => computeEdits(baseline, values, names), [baseline, values, names])
  const { changes } = edits
  const conflicts = useMemo(() => findConflicts(currentSpec, changes, names), [currentSpec, changes, names])

  /** Shows the current spec with the draft's edits applied. */
  const rebase = (draft: ServiceEditDraft): void => {
    const [baselineValues, currentValues] = [
      toFormValues(draft.baseline, names),
      toFormValues(currentSpec, names),
    ]
    const touched = formFields.filter((field) => isTouched(field, baselineValues, draft.values))
    form.setValues(currentValues)
    for (const path of ['withRegistryAuth', ...touched.flatMap(({ paths }) => paths)]) {
      form.setFieldValue(path, getFormValue(draft.values, path))
    }
    for (const field of pairFields) {
      const pairs = mergePairs(
        getPairs(draft.values, field),
        getPairs(baselineValues, field),
        getPairs(currentValues, field),
      )
      setPairs(form, field, pairs)
    }
    setBaseline(rebaseBaseline(currentSpec, computeEdits(draft.baseline, draft.values, names).changes, names))
  }
  const undoAll = (): void => {
    setBaseline(currentSpec)
    form.setValues(toFormValues(currentSpec, names))
    form.clearErrors()
  }
  const syncWithCurrentSpec = useEffectEvent(() => rebase({ baseline, values }))
  const currentSpecKey = stableStringify(currentSpec)
  // oxlint-disable-next-line react/set-state-in-effect -- follows the service in the cluster
  useEffect(() => syncWithCurrentSpec(), [currentSpecKey])

  const fieldChanges = useMemo(() => {
    const [baselineValues, currentValues] = [toFormValues(baseline, names), toFormValues(currentSpec, names)]
    const restore = (change: ServiceChange, from: FormValues): void => {
      if ('name' in change) {
        const previous = getPairs(from, change.field).find(({ key }) => key === change.name)
        setPairs(form, change.field, restorePair(getPairs(values, change.field), change.name, previous))
      } else {
        for (const path of findFormField(change)?.paths ?? [])
          form.setFieldValue(path, getFormValue(from, path))
      }
    }
    const resolveConflict = (change: ServiceChange): void => {
      const theirs = serviceChange.safeParse({ ...change, to: readSetting(currentSpec, change, names) })
      if (theirs.success) setBaseline(withSetting(baseline, theirs.data, names))
    }
    return new Map(
      changes.map((change): readonly [string, FieldChange] => [
        getChangedFieldPath(change, baselineValues, values),
        {
          previous: formatSettingValue(change, baselineValues),
          undo: () => restore(change, baselineValues),
          conflict: !conflicts.includes(change)
            ? null
            : {
                theirs: formatSettingValue(change, currentValues),
                takeTheirs: () => {
                  restore(change, currentValues)
                  resolveConflict(change)
                },
                keepMine: () => resolveConflict(change),
              },
        },
      ]),
    )
    // `form` is omitted from the dependencies because it is a new object on every render. This is safe, because
    // its setters always use the current values.
    // oxlint-disable-next-line react/exhaustive-deps
  }, [changes, conflicts, baseline, currentSpec, names, values])

  return {
    ...edits,
    form,
    marks: fieldChanges,
    conflicts: conflicts.length,
    undoAll,
    draft: changes.length > 0 || Object.keys(edits.errors).length > 0 ? { baseline, values } : null,
    restore: (draft) => (draft === null ? undoAll() : rebase(draft)),
  }
}

/** The path of the field to highlight for a change. */
function getChangedFieldPath(change: ServiceChange, baselineValues: FormValues, values: FormValues): string {
  if ('name' in change) return `${change.field}.${change.name}`
  const paths = findFormField(change)?.paths ?? []
  const changedPath = paths.find(
    (path) =>
      stableStringify(getFormValue(baselineValues, path)) !== stableStringify(getFormValue(values, path)),
  )
  return changedPath ?? paths[0] ?? change.field
}

function setPairs(form: ServiceForm, field: PairField, pairs: readonly PairValues[]): void {
  if (field === 'env') {
    form.setFieldValue(
      'env',
      pairs.map(({ key, ...rest }) => ({ name: key, ...rest })),
    )
  } else form.setFieldValue(field, pairs)
}

/** Undoes the edit to `key`. If `previous` is undefined, the user added the pair, so it is removed. */
function restorePair(
  pairs: readonly PairValues[],
  key: string,
  previous: PairValues | undefined,
): readonly PairValues[] {
  const exists = pairs.some((pair) => pair.key === key)
  if (previous === undefined) return pairs.filter((pair) => pair.key !== key)
  return exists ? pairs.map((pair) => (pair.key === key ? previous : pair)) : [...pairs, previous]
}
