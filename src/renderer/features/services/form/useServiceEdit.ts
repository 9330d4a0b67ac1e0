// Form state for editing a service. Edited fields keep the user's input, and the rest track the live service.
import { useForm } from '@mantine/form'
import { useEffect, useEffectEvent, useMemo, useState } from 'react'
import { stable, type Json } from '../../../../shared/util/json.ts'
import type { PairField, ServiceChange } from '../../../../shared/model/serviceChange.ts'
import { settingIn, withSetting, type SpecNames } from '../../../../shared/services/serviceSettings.ts'
import { serviceChange } from '../../../../shared/model/serviceChange.ts'
import type { Mark } from './formFrame.ts'
import type { ServiceForm } from './formTypes.ts'
import type { FormValues, PairValues } from './formValues.ts'
import {
  conflictsIn,
  editsOf,
  fieldOf,
  followedPairs,
  pairFields,
  pairsAt,
  stillSeen,
  wasInWords,
  type ServiceEdits,
} from './serviceEdits.ts'
import { formFields, formOf, isTouched, textAt } from './specForm.ts'

export interface ServiceEdit extends ServiceEdits {
  readonly form: ServiceForm
  readonly marks: ReadonlyMap<string, Mark>
  /** The number of edited settings that someone else also changed. */
  readonly conflicts: number
  readonly undoAll: () => void
}

/** @param live the service's current spec */
export function useServiceEdit(live: Json, names: SpecNames): ServiceEdit {
  // The live spec, except that edited settings keep the value that the user started from.
  const [seen, setSeen] = useState(live)
  const form = useForm<FormValues>({
    initialValues: formOf(live, names),
    validate: (values) => editsOf(seen, values, names).errors,
    validateInputOnBlur: true,
  })
  const { values } = form
  const edits = useMemo(() => editsOf(seen, values, names), [seen, values, names])
  const { changes } = edits
  const conflicts = useMemo(() => conflictsIn(live, changes, names), [live, changes, names])

  const follow = useEffectEvent(() => {
    const [before, now] = [formOf(seen, names), formOf(live, names)]
    const touched = formFields.filter((field) => isTouched(field, before, values))
    form.setValues(now)
    for (const path of ['withRegistryAuth', ...touched.flatMap(({ paths }) => paths)]) {
      form.setFieldValue(path, textAt(values, path))
    }
    for (const field of pairFields) {
      const pairs = followedPairs(pairsAt(values, field), pairsAt(before, field), pairsAt(now, field))
      setPairs(form, field, pairs)
    }
    setSeen(stillSeen(live, changes, names))
  })
  const text = stable(live)
  useEffect(() => follow(), [text])

  const marks = useMemo(() => {
    const [before, now] = [formOf(seen, names), formOf(live, names)]
    const put = (change: ServiceChange, from: FormValues): void => {
      if ('name' in change) {
        const was = pairsAt(from, change.field).find(({ key }) => key === change.name)
        setPairs(form, change.field, withPair(pairsAt(values, change.field), change.name, was))
      } else {
        for (const path of fieldOf(change)?.paths ?? []) form.setFieldValue(path, textAt(from, path))
      }
    }
    const accept = (change: ServiceChange): void => {
      const theirs = serviceChange.safeParse({ ...change, to: settingIn(live, change, names) })
      if (theirs.success) setSeen(withSetting(seen, theirs.data, names))
    }
    return new Map(
      changes.map((change): readonly [string, Mark] => [
        pathOf(change, before, values),
        {
          was: wasInWords(change, before),
          undo: () => put(change, before),
          conflict: !conflicts.includes(change)
            ? null
            : {
                theirs: wasInWords(change, now),
                take: () => {
                  put(change, now)
                  accept(change)
                },
                keep: () => accept(change),
              },
        },
      ]),
    )
    // `form` changes identity on every render, but its setters always operate on the current values.
    // oxlint-disable-next-line react/exhaustive-deps
  }, [changes, conflicts, seen, live, names, values])

  return {
    ...edits,
    form,
    marks,
    conflicts: conflicts.length,
    undoAll: () => {
      setSeen(live)
      form.setValues(formOf(live, names))
      form.clearErrors()
    },
  }
}

/** The path of the field to highlight for a change. */
function pathOf(change: ServiceChange, before: FormValues, values: FormValues): string {
  if ('name' in change) return `${change.field}.${change.name}`
  const paths = fieldOf(change)?.paths ?? []
  const differing = paths.find((path) => stable(textAt(before, path)) !== stable(textAt(values, path)))
  return differing ?? paths[0] ?? change.field
}

function setPairs(form: ServiceForm, field: PairField, pairs: readonly PairValues[]): void {
  if (field === 'env') {
    form.setFieldValue(
      'env',
      pairs.map(({ key, ...rest }) => ({ name: key, ...rest })),
    )
  } else form.setFieldValue(field, pairs)
}

/** Restores the previous pair, or removes the key if there was none. */
function withPair(
  pairs: readonly PairValues[],
  key: string,
  was: PairValues | undefined,
): readonly PairValues[] {
  const isThere = pairs.some((pair) => pair.key === key)
  if (was === undefined) return pairs.filter((pair) => pair.key !== key)
  return isThere ? pairs.map((pair) => (pair.key === key ? was : pair)) : [...pairs, was]
}
