// Page state that all sections of the service form share.
import { createContext, useContext } from 'react'

export interface Mark {
  /** The previous value, formatted for display. */
  readonly was: string
  readonly undo: () => void
  /** Set if someone else changed the same setting. The user must choose one of the two values. */
  readonly conflict: {
    readonly theirs: string
    readonly take: () => void
    readonly keep: () => void
  } | null
}

export interface FormFrame {
  /** Changes are not highlighted for a new service. */
  readonly isNew: boolean
  /** The text in the "Find a setting" field. */
  readonly query: string
  /** Keyed by field path, such as `limits.memory` or `env.LOG_LEVEL`. */
  readonly marks: ReadonlyMap<string, Mark>
  readonly wrong: readonly string[]
}

export const newService: FormFrame = { isNew: true, query: '', marks: new Map(), wrong: [] }
export const FormFrameContext = createContext<FormFrame>(newService)
export const useFormFrame = (): FormFrame => useContext(FormFrameContext)

/** Includes changes to nested fields. */
export const marksOf = (
  { marks }: FormFrame,
  field: string,
): ReadonlyArray<readonly [path: string, mark: Mark]> => [...marks].filter(([path]) => isWithin(path, field))

/** For example, `ports.0.target` is within `ports`. */
export const isWithin = (path: string, field: string): boolean =>
  path === field || path.startsWith(`${field}.`)

export const finds = (query: string, ...texts: readonly string[]): boolean => {
  const words = query.toLowerCase().split(/\s+/)
  const text = texts.join(' ').toLowerCase()
  return words.every((word) => text.includes(word))
}
