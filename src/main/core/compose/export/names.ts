// Derives stack file keys from Docker object names.

/** `shop_db` in the stack shop → `db`. Returns null if the name does not have the stack's prefix. */
export const stripStackPrefix = (stack: string | null, name: string): string | null =>
  stack !== null && name.startsWith(`${stack}_`) && name.length > stack.length + 1
    ? name.slice(stack.length + 1)
    : null

/** Assigns a unique, stable key to each object in one section of a file. */
export class KeyAllocator {
  readonly #stack: string | null
  readonly #keys = new Map<string, string>()
  readonly #taken = new Set<string>()

  constructor(stack: string | null) {
    this.#stack = stack
  }

  /**
   * @param name the object's name in Docker
   * @param identity distinguishes objects that have the same name
   * @param preferredKey used instead of the unprefixed name
   */
  keyFor(name: string, identity: string = name, preferredKey?: string): string {
    const existing = this.#keys.get(identity)
    if (existing !== undefined) return existing
    const base = sanitizeKey(preferredKey ?? stripStackPrefix(this.#stack, name) ?? name)
    let key = base
    for (let count = 2; this.#taken.has(key); count++) key = `${base}-${count}`
    this.#keys.set(identity, key)
    this.#taken.add(key)
    return key
  }
}

/**
 * Keys may contain only letters, digits, `.`, `_` and `-`. A leading dot would look like a path in a mount, so
 * `{{.Service.Name}}-{{.Task.Slot}}` becomes `Service.Name-Task.Slot`.
 */
const sanitizeKey = (name: string): string =>
  name
    .replace(/\{\{\s*\.?|\s*\}\}/g, '')
    .replace(/[^a-zA-Z0-9._-]+/g, '-')
    .replace(/^[.-]+|-+$/g, '') || 'unnamed'
