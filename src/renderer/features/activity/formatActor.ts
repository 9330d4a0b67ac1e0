/** For example, `by ada`, `by ci (API or CLI)` or `by a rule on node1`. */
export function formatActor(who: string, via: string | undefined, host?: string): string {
  // The CLI already records its user as `ada (command line)`.
  const client = via === 'rest' && !who.endsWith(')') ? ' (API or CLI)' : ''
  return `by ${who}${client}${host === undefined ? '' : ` on ${host}`}`
}
