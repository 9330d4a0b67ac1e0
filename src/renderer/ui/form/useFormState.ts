// Wraps Mantine's useForm and adds typed input props, validation and the state of the submit request.
import { useForm } from '@mantine/form'
import { useEffect, useRef, useState, type SyntheticEvent } from 'react'
import type { AppErrorData } from '#shared/errors.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { pickErrorMessages, type FieldErrors, type Validated } from './validation.ts'

type Name<Values> = keyof Values & string
type NameOfType<Values, Type> = {
  [Key in keyof Values]: Type extends Values[Key] ? Key : never
}[keyof Values] &
  Name<Values>
type Validator<Values, Data> = (values: Values) => Validated<Data>

interface FormOptions<Values> {
  /** Changes to this option after the first render are ignored. */
  readonly initial: Values
  /** Default values that may load after the first render. A default applies until the user edits that field. */
  readonly suggested?: NoInfer<Partial<Values>>
  /**
   * When to show validation errors:
   * - `always` (default): while the user types.
   * - `afterSubmit`: while the user types, but only after the first submit.
   * - `onSubmit`: only on submit. An edit clears the request error and the errors of fields that are now valid.
   */
  readonly showErrors?: 'always' | 'afterSubmit' | 'onSubmit'
  /** Fields that show no validation error while they are empty. */
  readonly quietIfEmpty?: readonly NoInfer<Name<Values>>[]
  /**
   * Cleans up the values before they are validated and submitted. Doing this only on blur is not enough, because
   * Enter submits the form without blurring the field.
   */
  readonly normalize?: NoInfer<(values: Values) => Values>
  /**
   * Converts a request error to field errors. If this returns null, the error applies to the whole form and
   * is stored in `failure`.
   */
  readonly toFieldErrors?: (error: AppErrorData, values: NoInfer<Values>) => FieldErrors | null
}

/** The signal aborts when the form unmounts. */
export type SubmitHandler<Data> = (data: Data, signal: AbortSignal) => unknown

interface InputProps<Value, Change> {
  readonly value: Value
  readonly error: string | undefined
  readonly onChange: (change: Change) => void
}

export interface FormState<Values, Data = Values> {
  readonly values: Values
  readonly initial: Values
  /** The validated data to submit. Undefined while the values are invalid. */
  readonly data: Data | undefined
  readonly isValid: boolean
  /** Whether the values differ from the initial values. Changes to a Set or a Map are not detected. */
  readonly isDirty: boolean
  /** True after the first attempt to submit, even if the values were invalid. */
  readonly wasSubmitted: boolean
  readonly isPending: boolean
  /** The field errors to display. Depending on `showErrors`, an invalid field may not be listed yet. */
  readonly errors: FieldErrors
  /** The error of the last request. Null if there was no error, or if it is shown next to a field instead. */
  readonly failure: AppErrorData | null
  readonly set: (changes: Partial<Values>) => void
  readonly setErrors: (errors: FieldErrors) => void
  readonly setFailure: (failure: AppErrorData | null) => void
  /** Calls `send` if the values are valid. If `send` fails, the values are kept. */
  readonly submit: (send: SubmitHandler<Data>) => void
  readonly onSubmit: (send: SubmitHandler<Data>) => (event: SyntheticEvent) => void
  /** Returns the props for a TextInput, PasswordInput or Textarea. */
  readonly text: <Key extends NameOfType<Values, string>>(
    name: Key,
  ) => InputProps<Values[Key], { readonly currentTarget: { readonly value: string } }>
  /** Returns the props for a Checkbox or Switch. */
  readonly checkbox: (name: NameOfType<Values, boolean>) => {
    readonly checked: boolean
    readonly onChange: (event: { readonly currentTarget: { readonly checked: boolean } }) => void
  }
  /** Returns the props for a Select that always has a value. An attempt to clear the selection is ignored. */
  readonly select: <Key extends Name<Values>>(name: Key) => InputProps<Values[Key], Values[Key] | null>
  /** Returns the props for any input that calls `onChange` with the new value instead of an event. */
  readonly field: <Key extends Name<Values>>(name: Key) => InputProps<Values[Key], Values[Key]>
}

/** `validate` checks the values and converts them to the data to submit. If omitted, the values are sent as is. */
export function useFormState<Values extends object, Data>(
  options: FormOptions<Values> & { readonly validate: Validator<NoInfer<Values>, Data> },
): FormState<Values, Data>
export function useFormState<Values extends object>(options: FormOptions<Values>): FormState<Values>
export function useFormState<Values extends object>(
  options: FormOptions<Values> & { readonly validate?: Validator<Values, unknown> },
): FormState<Values, unknown> {
  const {
    initial,
    suggested = {},
    showErrors = 'always',
    quietIfEmpty = [],
    normalize,
    toFieldErrors,
  } = options
  const validate: Validator<Values, unknown> = options.validate ?? ((data) => ({ data }))
  const form = useForm<Values>({ initialValues: initial, clearInputErrorOnChange: false })
  const [failure, setFailure] = useState<AppErrorData | null>(null)
  const [wasSubmitted, setSubmitted] = useState(false)
  const request = useRef<AbortController | null>(null)
  useEffect(() => () => request.current?.abort(), [])

  const getValues = (): Values => ({
    ...form.getValues(),
    ...Object.fromEntries(Object.entries(suggested).filter(([name]) => !form.isTouched(name))),
  })
  const values = getValues()
  // Validate on every render, because buttons and previews depend on the result. Mantine validates only on events.
  const result = validate(values)
  const validatesOnChange = showErrors === 'always' || (showErrors === 'afterSubmit' && wasSubmitted)
  const errors = {
    ...filterErrors(
      result.errors,
      (path) => validatesOnChange && !quietIfEmpty.some((name) => name === path && values[name] === ''),
    ),
    ...pickErrorMessages(form.errors),
  }

  // Do not use Mantine's setFieldValue or getInputProps. They clone all values on each keystroke, so anything
  // that is memoized on a value would be recomputed.
  const set = (changes: Partial<Values>) => {
    form.setValues(changes)
    form.setTouched({
      ...form.getTouched(),
      ...Object.fromEntries(Object.keys(changes).map((name) => [name, true])),
    })
    if (showErrors !== 'onSubmit') return form.clearErrors()
    const remaining = validate(getValues()).errors
    form.setErrors((currentErrors) => filterErrors(remaining, (path) => path in currentErrors))
    setFailure(null)
  }
  const setField = (name: string, value: unknown) =>
    set(Object.assign<Partial<Values>, object>({}, { [name]: value }))
  const getProps = <Key extends Name<Values>>(name: Key) => ({ value: values[name], error: errors[name] })

  const submit = async (send: SubmitHandler<unknown>) => {
    if (normalize !== undefined) form.setValues(normalize(getValues()))
    const submitted = getValues()
    const validation = validate(submitted)
    setSubmitted(true)
    setFailure(null)
    form.setErrors(showErrors === 'onSubmit' ? (validation.errors ?? {}) : {})
    if (validation.errors !== undefined) return
    request.current = new AbortController()
    form.setSubmitting(true)
    try {
      await send(validation.data, request.current.signal)
    } catch (thrown) {
      const error = errorData(thrown)
      const fieldErrors = toFieldErrors?.(error, submitted) ?? null
      if (fieldErrors === null) setFailure(error)
      else form.setErrors(fieldErrors)
    }
    form.setSubmitting(false)
  }

  return {
    values,
    initial: form.getInitialValues(),
    data: result.data,
    isValid: result.errors === undefined,
    isDirty: form.isDirty(),
    wasSubmitted,
    isPending: form.submitting,
    errors,
    failure,
    set,
    setErrors: form.setErrors,
    setFailure,
    submit: (send) => void submit(send),
    onSubmit: (send) => (event) => {
      event.preventDefault()
      // React events bubble through portals. Without this call, submitting a dialog would also submit the form
      // that opened it.
      event.stopPropagation()
      void submit(send)
    },
    text: (name) => ({ ...getProps(name), onChange: (event) => setField(name, event.currentTarget.value) }),
    checkbox: (name) => ({
      checked: values[name] === true,
      onChange: (event) => setField(name, event.currentTarget.checked),
    }),
    select: (name) => ({ ...getProps(name), onChange: (value) => setField(name, value ?? values[name]) }),
    field: (name) => ({ ...getProps(name), onChange: (value) => setField(name, value) }),
  }
}

const filterErrors = (errors: FieldErrors | undefined, isShown: (path: string) => boolean): FieldErrors =>
  Object.fromEntries(Object.entries(errors ?? {}).filter(([path]) => isShown(path)))
