// Derives stack file keys from Docker object names.

/**
 * Turns `shop_db` into `db` if the stack is `shop`. Returns null if the name does not have the stack's
 * prefix.
 */
export const stripStackPrefix = (stack: string | null, name: string): string | null =>
  stack !== null && name.startsWith(`${stack}_`) && name.length > stack.length + 1
    ? name.slice(stack.length + 1)
    : null

/** Assigns a unique, stable key to each object in one section of a file. */
export class KeyAllocator {
  readonly #stack: string | null
  readonly #keys = new Map<string, string>()
  readonly #usedKeys = new Set<string>()

  constructor(stack: string | null) {
    this.#stack = stack
  }

  /**
   * Returns the stack file key for the Docker object called `name`. The key is derived from `preferredKey` if
   * given, and from the name without its stack prefix otherwise.
   * @param identity tells objects with the same name apart, so that each gets its own key
   */
  keyFor(name: string, identity: string = name, preferredKey?: string): string {
    const existing = this.#keys.get(identity)
    if (existing !== undefined) return existing
    const base = sanitizeKey(preferredKey ?? stripStackPrefix(this.#stack, name) ?? name)
    let key = base
    for (let count = 2; this.#usedKeys.has(key); count++) key = `${base}-${count}`
    this.#keys.set(identity, key)
    this.#usedKeys.add(key)
    return key
  }
}

/**
 * Converts a name to a valid key, which may contain only letters, digits, `.`, `_` and `-`. For example,
 * `{{.Service.Name}}-{{.Task.Slot}}` becomes `Service.Name-Task.Slot`. A leading dot is removed too, because
 * a mount source that starts with a dot is read as a relative path.
 */
const sanitizeKey = (name: string): string =>
  name
    .replace(/\{\{\s*\.?|\s*\}\}/g, '')
    .replace(/[^a-zA-Z0-9._-]+/g, '-')
    .replace(/^[.-]+|-+$/g, '') || 'unnamed'
