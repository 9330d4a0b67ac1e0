// Short names for what the engine calls by long ones.

/** `shop_db` of the stack shop → `db`; null where the name is none of that stack's. */
export const unscoped = (stack: string | null, name: string): string | null =>
  stack !== null && name.startsWith(`${stack}_`) && name.length > stack.length + 1
    ? name.slice(stack.length + 1)
    : null

/** Keys of one section of a file: each thing one key, no key twice. */
export class Keys {
  readonly #stack: string | null
  readonly #keys = new Map<string, string>()
  readonly #taken = new Set<string>()

  constructor(stack: string | null) {
    this.#stack = stack
  }

  /**
   * The key for what the engine calls `name`.
   * @param identity tells things of the same name apart; as a rule the name itself
   * @param wished where something else than the short name reads better
   */
  of(name: string, identity: string = name, wished?: string): string {
    const known = this.#keys.get(identity)
    if (known !== undefined) return known
    const base = keyable(wished ?? unscoped(this.#stack, name) ?? name)
    let key = base
    for (let count = 2; this.#taken.has(key); count++) key = `${base}-${count}`
    this.#keys.set(identity, key)
    this.#taken.add(key)
    return key
  }
}

/**
 * Keys hold letters, digits, `.`, `_` and `-` only. One that begins with a dot would be a path where a mount names it, so
 * `{{.Service.Name}}-{{.Task.Slot}}` becomes `Service.Name-Task.Slot`.
 */
const keyable = (name: string): string =>
  name
    .replace(/\{\{\s*\.?|\s*\}\}/g, '')
    .replace(/[^a-zA-Z0-9._-]+/g, '-')
    .replace(/^[.-]+|-+$/g, '') || 'unnamed'
