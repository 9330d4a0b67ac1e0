// Writes one service of a new Compose file. Paths are relative to the service, and use dots as separators.
import { type Document, isScalar, isSeq } from 'yaml'
import type { DockerCommand } from './parseDockerCommand.ts'

/** Returns a reason if the flag, or a part of it, was not converted. */
export type FlagConverter = (value: string, service: ServiceBuilder) => string | void

/** Returns an unused volume name. The same path and owner get the same name again. */
export type NameVolume = (path: string, owner: string) => string

export class ServiceBuilder {
  readonly #document: Document
  readonly #name: string
  readonly #nameVolume: NameVolume
  /** True for `docker service create`, and false for `docker run`. */
  readonly isService: boolean
  readonly hasOneReplica: boolean

  constructor(document: Document, name: string, { isService, flags }: DockerCommand, nameVolume: NameVolume) {
    this.#document = document
    this.#name = name
    this.isService = isService
    this.#nameVolume = nameVolume
    this.hasOneReplica = !flags.some((flag) => flag.name === 'replicas' && flag.value !== '1')
  }

  #resolve(path: string | readonly string[]): string[] {
    return ['services', this.#name, ...(typeof path === 'string' ? path.split('.') : path)]
  }

  set(path: string | readonly string[], value: unknown): void {
    this.#document.setIn(this.#resolve(path), this.#document.createNode(value))
  }

  add(path: string | readonly string[], value: unknown): void {
    const list = this.#document.getIn(this.#resolve(path))
    if (!isSeq(list)) this.set(path, [value])
    else if (!list.items.some((item) => isScalar(item) && item.value === value))
      list.add(this.#document.createNode(value))
  }

  /** Declares a top-level object and returns its key. Compose does not substitute variables in keys. */
  declare(section: string, name: string, definition: object): string {
    const key = section === 'volumes' ? toVolumeKey(name) : toKey(name)
    if (!this.#document.hasIn([section, key]))
      this.#document.setIn(
        [section, key],
        this.#document.createNode(name.includes('{') ? { ...definition, name } : definition),
      )
    return key
  }

  /** Declares a volume named after `path`. Services that mount the same relative folder get the same volume. */
  declareVolumeFor(path: string, definition: object = {}): string {
    return this.declare('volumes', this.#nameVolume(path, path.startsWith('/') ? this.#name : ''), definition)
  }
}

export const toKey = (name: string): string => name.match(/[a-z\d][\w.-]*/gi)?.join('-') ?? 'app'

/** In `d:/data`, Compose would take the key for a Windows drive. */
export const toVolumeKey = (name: string): string => (name.length === 1 ? `${name}-data` : toKey(name))

/** Text that is not a number stays as it is, so that the editor shows the problem or substitutes the variable. */
export const toNumber = (text: string | undefined) => (/^-?\d*\.?\d+$/.test(text ?? '') ? Number(text) : text)

export const isTrue = (text: string | undefined): boolean => /^(1|t|true|)$/i.test(text ?? 'false')

export function splitPair(text: string): [key: string, value: string | null] {
  const index = text.indexOf('=')
  return index === -1 ? [text, null] : [text.slice(0, index), text.slice(index + 1)]
}
