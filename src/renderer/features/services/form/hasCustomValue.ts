import { stableStringify } from '#shared/util/json.ts'
import type { FormPageState } from './formPageContext.ts'
import { emptyForm, type FormValues } from './formValues.ts'
import { getFormValue } from './specFormMapping.ts'

/** The edit form sets `set: true` on these policies even if they have Docker's default values. */
const editDefaults: FormValues = {
  ...emptyForm,
  restart: { ...emptyForm.restart, set: true },
  update: { ...emptyForm.update, set: true },
  rollback: { ...emptyForm.rollback, set: true },
}

/** Docker and Swarmdeck add these labels during a deploy. */
const AUTOMATIC_LABEL = /^(com\.docker\.stack|swarmdeck)\./

/** Whether a field, or a field nested in it, differs from its default. */
export function hasCustomValue({ isNew, values }: FormPageState, field: string): boolean {
  if (field === 'labels' || field === 'containerLabels')
    return values[field].some(({ key, known }) => known !== true || !AUTOMATIC_LABEL.test(key))
  const defaults = isNew ? emptyForm : editDefaults
  return stableStringify(getFormValue(values, field)) !== stableStringify(getFormValue(defaults, field))
}
