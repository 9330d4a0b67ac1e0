// Natural sort order: node2 before node10. A shared collator is much faster than `localeCompare` with options.
const collator = new Intl.Collator('en', { numeric: true })

export const byName = (a: string, b: string): number => collator.compare(a, b)
