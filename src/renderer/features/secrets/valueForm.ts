// Form state and validation for the value of a secret or config.
import { assertNever } from '#shared/errors.ts'
import type { ObjectData } from '#shared/actions/secrets.ts'
import type { ObjectKind } from '#shared/model/swarm/secretOrConfig.ts'
import { alphabets, randomText } from '#shared/util/randomText.ts'

export type ValueSource = 'text' | 'file' | 'generated' | 'driver' | 'version'

export interface ValueForm {
  readonly source: ValueSource
  readonly text: string
  readonly file: { readonly name: string; readonly bytes: number; readonly base64: string } | null
  readonly length: string | number
  readonly alphabet: 'letters' | 'hex' | 'printable'
  /** The random value. Empty while `length` is invalid. */
  readonly generated: string
  /** The name of the plugin that provides the value. */
  readonly driver: string
  /** The name of an existing version. */
  readonly version: string
}

export const emptyValue: ValueForm = {
  source: 'text',
  text: '',
  file: null,
  length: 32,
  alphabet: 'letters',
  generated: '',
  driver: '',
  version: '',
}

/** Swarm rejects secrets and configs of this size or larger. */
export const SIZE_LIMIT_KIB: Readonly<Record<ObjectKind, number>> = { secret: 500, config: 1000 }

export type ParsedValue =
  | { readonly data: ObjectData; readonly redacted: ObjectData; readonly driver?: string }
  /** `isEmpty` is true if the user has not entered anything yet. The form then hides the error. */
  | { readonly error: string; readonly isEmpty: boolean }

/** Validates the value. The result includes `redacted`, a copy of `data` without secrets that is safe to cache. */
export function parseValue(kind: ObjectKind, form: ValueForm): ParsedValue {
  const checkSize = (bytes: number): ParsedValue | null =>
    bytes < SIZE_LIMIT_KIB[kind] * 1024
      ? null
      : {
          error: `A ${kind} must be smaller than ${SIZE_LIMIT_KIB[kind]} KiB. This one is ${Math.ceil(bytes / 1024)} KiB.`,
          isEmpty: false,
        }
  switch (form.source) {
    case 'text': {
      if (form.text === '') return { error: `Enter a value for the ${kind}.`, isEmpty: true }
      const sizeError = checkSize(new TextEncoder().encode(form.text).length)
      return sizeError ?? { data: { from: 'text', text: form.text }, redacted: { from: 'hidden' } }
    }
    case 'file': {
      if (form.file === null) return { error: 'Choose a file.', isEmpty: true }
      if (form.file.bytes === 0) return { error: `${form.file.name} is empty.`, isEmpty: false }
      const sizeError = checkSize(form.file.bytes)
      return sizeError ?? { data: { from: 'base64', text: form.file.base64 }, redacted: { from: 'hidden' } }
    }
    case 'generated':
      return form.generated === ''
        ? { error: 'Enter a length from 8 to 1024 characters.', isEmpty: false }
        : { data: { from: 'text', text: form.generated }, redacted: { from: 'hidden' } }
    case 'driver': {
      const driver = form.driver.trim()
      if (driver === '') return { error: 'Enter the plugin name.', isEmpty: true }
      return { data: { from: 'hidden' }, redacted: { from: 'hidden' }, driver }
    }
    case 'version': {
      if (form.version === '') return { error: 'Choose a version.', isEmpty: true }
      const data = { from: 'version', name: form.version } as const
      return { data, redacted: data }
    }
    default:
      return assertNever(form.source)
  }
}

export const hasCertificate = ({ source, text, file }: ValueForm): boolean =>
  (source === 'text'
    ? text
    : source === 'file'
      ? atob(file?.base64 ?? '').replaceAll('\0', '')
      : ''
  ).includes('-BEGIN CERTIFICATE-')

/** Adds a new random value to a change of the form. */
export function withRandomValue(form: ValueForm, patch: Partial<ValueForm>): Partial<ValueForm> {
  const { length, alphabet } = { ...form, ...patch }
  const count = Number(length)
  const isValid = Number.isInteger(count) && count >= 8 && count <= 1024
  return { ...patch, generated: isValid ? randomText(alphabets[alphabet], count) : '' }
}

/**
 * Removes the trailing line break from a single-line value, or returns null if there is nothing to remove.
 * Multiline values, such as private keys, need their final line break and are not trimmed.
 */
export function trimTrailingNewline({ source, text, file }: ValueForm): Partial<ValueForm> | null {
  const singleLinePattern = /^[^\r\n]+(?=\r?\n$)/
  if (source === 'text') {
    const [line] = singleLinePattern.exec(text) ?? []
    return line === undefined ? null : { text: line }
  }
  if (source !== 'file' || file === null || file.bytes > 4096) return null
  const [line] = singleLinePattern.exec(atob(file.base64)) ?? []
  return line === undefined ? null : { file: { ...file, bytes: line.length, base64: btoa(line) } }
}

export async function readFileValue(file: File): Promise<NonNullable<ValueForm['file']>> {
  const bytes = new Uint8Array(await file.arrayBuffer())
  let binary = ''
  for (let offset = 0; offset < bytes.length; offset += 32_768) {
    binary += String.fromCharCode(...bytes.subarray(offset, offset + 32_768))
  }
  return { name: file.name, bytes: bytes.length, base64: btoa(binary) }
}
