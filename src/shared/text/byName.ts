// Names and versions as people count: node2 before node10. `localeCompare` with options takes many times as long.
const collator = new Intl.Collator('en', { numeric: true })

export const byName = (a: string, b: string): number => collator.compare(a, b)
