// Building blocks for the stack file schema. A shape describes the values allowed at one position.

import { assertNever } from '../errors.ts'

export type ScalarType = 'text' | 'number' | 'whole' | 'flag' | 'nothing'

interface Versioned {
  /** The first 3.x minor version that allows this shape. */
  readonly since?: number
}

export interface ScalarShape extends Versioned {
  readonly kind: 'scalar'
  readonly types: readonly ScalarType[]
  /** If set, only these values are allowed. */
  readonly values?: readonly string[]
  /** Values that Swarm understands, offered as completions. The file format also accepts others. */
  readonly suggestions?: readonly string[]
  readonly format?: 'duration'
  readonly min?: number
}

export interface ListShape extends Versioned {
  readonly kind: 'list'
  readonly of: Shape
  readonly unique?: boolean
}

export interface MapShape extends Versioned {
  readonly kind: 'map'
  readonly keys: readonly ComposeKey[]
  /** User-defined keys, such as service names. */
  readonly names?: {
    readonly pattern: RegExp
    readonly shape: Shape
    readonly doc: string
    /** If true, a key that does not match `pattern` is rejected instead of ignored. */
    readonly strict: boolean
  }
  /** The first 3.x minor version that ignores unknown keys instead of rejecting them. */
  readonly allowsUnknownSince?: number
  /** The first 3.x minor version that accepts `x-` keys. */
  readonly extensions?: number
  readonly required?: readonly string[]
}

export interface EitherShape extends Versioned {
  readonly kind: 'either'
  readonly of: readonly (ScalarShape | ListShape | MapShape)[]
}

export type Shape = ScalarShape | ListShape | MapShape | EitherShape

export interface ComposeKey {
  readonly name: string
  /** Short help text for the editor. */
  readonly doc: string
  /** A readable description, such as `a string or a list`. */
  readonly type: string
  /** Allowed or suggested values. Empty if any value is allowed. */
  readonly values: readonly string[]
  /** The first file version that supports the key, such as `3.7`. Empty if all 3.x versions support it. */
  readonly since: string
  /** Why Swarm ignores the key. Empty if Swarm supports it. */
  readonly ignored: string
  readonly shape: Shape
}

interface KeyExtras {
  /** The first 3.x minor version that supports the key. */
  readonly since?: number
  readonly ignored?: string
}

export function key(name: string, shape: Shape, doc: string, extras: KeyExtras = {}): ComposeKey {
  return {
    name,
    doc,
    type: describeShape(shape),
    values: valuesOf(shape),
    since: extras.since === undefined ? '' : `3.${extras.since}`,
    ignored: extras.ignored ?? '',
    shape: extras.since === undefined ? shape : { ...shape, since: extras.since },
  }
}

const scalar = (...types: readonly ScalarType[]): ScalarShape => ({ kind: 'scalar', types })
export const text = scalar('text')
export const integer = scalar('whole')
export const number = scalar('number')
export const flag = scalar('flag')
export const textOrNumber = scalar('text', 'number')
export const textOrNull = scalar('text', 'nothing')
export const integerOrText = scalar('whole', 'text')
export const textNumberOrNull = scalar('text', 'number', 'nothing')
export const duration: ScalarShape = { kind: 'scalar', types: ['text'], format: 'duration' }
export const oneOf = (...values: readonly string[]): ScalarShape => ({
  kind: 'scalar',
  types: ['text'],
  values,
})
export const suggested = (...suggestions: readonly string[]): ScalarShape => ({
  kind: 'scalar',
  types: ['text'],
  suggestions,
})
export const list = (of: Shape, unique = false): ListShape => ({ kind: 'list', of, unique })
export const texts = list(text, true)
export const either = (...of: EitherShape['of']): EitherShape => ({ kind: 'either', of })
export const textOrTexts = either(text, texts)
export const map = (keys: readonly ComposeKey[], options: Partial<MapShape> = {}): MapShape => ({
  ...options,
  kind: 'map',
  keys,
})

/** A mapping with user-defined keys. */
export const recordOf = (shape: Shape, doc = 'A name of your choice.'): MapShape =>
  map([], { names: { pattern: /^.+$/s, shape, doc, strict: false } })

/** `KEY=value` in a list, or `KEY: value` in a mapping. */
export const listOrMap = either(
  map([], {
    names: {
      pattern: /^.+$/s,
      shape: textNumberOrNull,
      doc: 'A name of your choice.',
      strict: true,
    },
  }),
  texts,
)

export const typeLabels: Readonly<Record<ScalarType, string>> = {
  text: 'a string',
  number: 'a number',
  whole: 'a whole number',
  flag: 'true or false',
  nothing: 'null',
}

/** For example `a string or a list`. */
export function describeShape(shape: Shape): string {
  switch (shape.kind) {
    case 'scalar':
      return shape.format === 'duration'
        ? 'a duration such as 1m30s'
        : joinWithOr(shape.types.map((each) => typeLabels[each]))
    case 'list':
      return 'a list'
    case 'map':
      return 'a mapping'
    case 'either':
      return joinWithOr([...new Set(shape.of.map(describeShape))])
    default:
      return assertNever(shape)
  }
}

/** Returns text such as `a, b or c`. */
export const joinWithOr = (words: readonly string[]): string =>
  words.length < 2 ? words.join('') : `${words.slice(0, -1).join(', ')} or ${words.at(-1) ?? ''}`

function valuesOf(shape: Shape): readonly string[] {
  switch (shape.kind) {
    case 'scalar':
      if (shape.types.includes('flag')) return ['true', 'false']
      return shape.values ?? shape.suggestions ?? []
    case 'list':
      return valuesOf(shape.of)
    case 'map':
      return []
    case 'either':
      return [...new Set(shape.of.flatMap(valuesOf))]
    default:
      return assertNever(shape)
  }
}
