// Splits ports and mounts into their parts, without expanding their variables.
import { isMap } from 'yaml'
import { textIn, textOf } from '#shared/yaml/yamlNodes.ts'
import type { ComposePort } from '../composeFile.ts'
import { parsePorts } from '../load/serviceAttachments.ts'

/** Splits on colons, except inside `${A:-b}` and after the drive letter of the source. */
export const splitMount = (text: string): readonly string[] =>
  text.split(/:(?![^{]*\})(?!(?<=^[a-z]:)(?:\\|\/[^:]*:\/))/i)

/** Splits on colons, except inside `${PORT:-80}` and `[::1]`. */
export const splitPort = (text: string): readonly string[] => text.split(/:(?![^{]*\})(?![^[]*\])/)

/** One entry of `ports`. */
export interface Binding {
  /** The entry in short syntax, with its variables. */
  readonly text: string
  /** Empty for all addresses. */
  readonly address: string
  readonly ports: readonly ComposePort[]
}

/** Returns null if the entry is invalid. */
export function parseBinding(item: unknown, expand: (text: string) => string): Binding | null {
  const field = (key: string) => textIn(isMap(item) ? item : null, key) ?? ''
  const text =
    textOf(item) ??
    `${field('host_ip')}:${field('published')}:${field('target')}/${field('protocol')}`.replace(
      /^::?(?=[^:]*:?[^:]*$)|\/$/g,
      '',
    )
  // Unlike a stack file, Compose accepts an IPv6 address without brackets.
  const parsed = parsePorts(expand(text).replace(/^\w*:[\w:]+(?=:[^:]*:[^:]*$)/, '[$&]'))
  return 'problem' in parsed ? null : { text, address: parsed.address ?? '', ports: parsed.ports }
}
