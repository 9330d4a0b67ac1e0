type Labels = Readonly<Record<string, string>>

/** Compares two sets of labels. Each list preserves the original key order. */
export function labelChanges(
  from: Labels,
  to: Labels,
): { readonly added: string[]; readonly changed: string[]; readonly removed: string[] } {
  const has = (set: Labels, key: string): boolean => Object.hasOwn(set, key)
  return {
    added: Object.keys(to).filter((key) => !has(from, key)),
    changed: Object.keys(to).filter((key) => has(from, key) && from[key] !== to[key]),
    removed: Object.keys(from).filter((key) => !has(to, key)),
  }
}
