// Old URLs keep working, because sent alerts, bookmarks and restored windows contain them.

/** Each pattern matches the part of a URL after the cluster's ID, including the query. */
const moves: ReadonlyArray<readonly [pattern: RegExp, replacement: string]> = [
  [/^alerts\/?(?=\?|$)/, 'overview'],
  [/^storage\/(?:\+|%2B)backups\/?(?=\?|$)/i, 'backups'],
  [/^stacks\/(?:\+|%2B)(?:templates|new(?!.*[?&]step=))\/?(?=\?|$)/i, 'deploy'],
  [/^(services\/[^/?]+)\/spec\/?$/, '$1/settings?view=json'],
  [/^(services\/[^/?]+)\/spec\/?\?/, '$1/settings?view=json&'],
  [/^(nodes\/.+[?&]tab=)(?:labels|machine)(?=&|$)/, '$1details'],
  [/^(nodes\/.+[?&]tab=)spec(?=&|$)/, '$1details&view=json'],
]

/** Returns the new URL, with the same query, or null if the page has not moved. */
export function findMovedUrl(url: string): string | null {
  const [, cluster = '', page = ''] = /^(\/c\/[^/]+\/)(.*)$/.exec(url) ?? []
  const move = moves.find(([pattern]) => pattern.test(page))
  return move === undefined ? null : cluster + page.replace(...move)
}
