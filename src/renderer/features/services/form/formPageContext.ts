// Page state that all sections of the service form share.
import { createContext, useContext } from 'react'
import { emptyForm, type FormValues } from './formValues.ts'

export interface FieldChange {
  /** The previous value, formatted for display. */
  readonly previous: string
  readonly undo: () => void
  /** Set if someone else changed the same setting. The user must choose one of the two values. */
  readonly conflict: {
    readonly theirs: string
    readonly takeTheirs: () => void
    readonly keepMine: () => void
  } | null
}

export interface FormPageState {
  /** True when creating a service. Changed fields are highlighted only for an existing service. */
  readonly isNew: boolean
  /** The text in the "Find a setting" field. */
  readonly query: string
  /** The user's changes, keyed by field path, such as `limits.memoryBytes` or `env.LOG_LEVEL`. */
  readonly marks: ReadonlyMap<string, FieldChange>
  readonly invalidPaths: readonly string[]
  readonly values: FormValues
}

export const newServicePageState: FormPageState = {
  isNew: true,
  query: '',
  marks: new Map(),
  invalidPaths: [],
  values: emptyForm,
}
export const FormPageContext = createContext<FormPageState>(newServicePageState)
export const useFormPage = (): FormPageState => useContext(FormPageContext)

/** Returns the changes to a field and to any fields nested in it. */
export const getFieldChanges = (
  { marks }: FormPageState,
  field: string,
): ReadonlyArray<readonly [path: string, mark: FieldChange]> =>
  [...marks].filter(([path]) => isInField(path, field))

/** For example, `ports.0.target` is within `ports`. */
export const isInField = (path: string, field: string): boolean =>
  path === field || path.startsWith(`${field}.`)

export const matchesQuery = (query: string, ...texts: readonly string[]): boolean => {
  const words = query.toLowerCase().split(/\s+/)
  const text = texts.join(' ').toLowerCase()
  return words.every((word) => text.includes(word))
}
