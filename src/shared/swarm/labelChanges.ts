type Labels = Readonly<Record<string, string>>

/** Which keys differ between two sets of labels, each list in the order of the keys. */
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
