// Writes one service of a new Compose file. Paths are relative to the service, and use dots as separators.
import type { DockerCommand } from './parseDockerCommand.ts'

/** Returns a reason if the flag, or a part of it, was not converted. */
export type FlagConverter = (value: string, service: ServiceBuilder) => string | void

/** Returns an unused volume name. The same path and owner get the same name again. */
export type NameVolume = (path: string, owner: string) => string

/** Holds maps and sets, because a YAML document searches all its entries for each new one. */
export type ComposeTree = Map<string, unknown>

export class ServiceBuilder {
  readonly #tree: ComposeTree
  readonly #name: string
  readonly #nameVolume: NameVolume
  /** True for `docker service create`, and false for `docker run`. */
  readonly isService: boolean
  readonly hasOneReplica: boolean
  readonly usesHostNetwork: boolean

  constructor(tree: ComposeTree, name: string, { isService, flags }: DockerCommand, nameVolume: NameVolume) {
    this.#tree = tree
    this.#name = name
    this.isService = isService
    this.#nameVolume = nameVolume
    this.hasOneReplica = !flags.some((flag) => flag.name === 'replicas' && flag.value !== '1')
    this.usesHostNetwork = flags.some((flag) => flag.name === 'network' && /^(name=)?host$/.test(flag.value))
  }

  /** Returns the mapping at `keys`, and creates it if needed. */
  #open(keys: readonly string[]): ComposeTree {
    return keys.reduce((parent, key) => {
      const value = parent.get(key) ?? {}
      const child: ComposeTree = value instanceof Map ? value : new Map(Object.entries(value))
      parent.set(key, child)
      return child
    }, this.#tree)
  }

  #update(path: string | readonly string[], change: (value: unknown) => unknown): void {
    const keys = ['services', this.#name, ...(typeof path === 'string' ? path.split('.') : path)]
    const key = keys.pop() ?? ''
    const parent = this.#open(keys)
    parent.set(key, change(parent.get(key)))
  }

  set(path: string | readonly string[], value: unknown): void {
    this.#update(path, () => value)
  }

  add(path: string | readonly string[], value: unknown): void {
    this.#update(path, (list) => (list instanceof Set ? list : new Set()).add(value))
  }

  /** Declares a top-level object and returns its key. Compose does not substitute variables in keys. */
  declare(section: string, name: string, definition: object): string {
    const key = section === 'volumes' ? toVolumeKey(name) : toKey(name)
    const declared = this.#open([section])
    if (!declared.has(key)) declared.set(key, name.includes('{') ? { ...definition, name } : definition)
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
export const toNumber = (text: string | undefined) =>
  /^-?(\d*\.)?\d+$/.test(text ?? '') ? Number(text) : text

export const isTrue = (text: string | undefined): boolean => /^(1|t|true|)$/i.test(text ?? 'false')

export function splitPair(text: string): [key: string, value: string | null] {
  const index = text.indexOf('=')
  return index === -1 ? [text, null] : [text.slice(0, index), text.slice(index + 1)]
}
