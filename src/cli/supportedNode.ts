/** The first version whose SQLite module has a busy timeout and `isTransaction`. Node.js 23 has neither. */
export const MIN_NODE_VERSION = [22, 16] as const

export function isNodeSupported(version: string): boolean {
  const [major = 0, minor = 0] = version.split('.').map(Number)
  return major >= 24 || (major === MIN_NODE_VERSION[0] && minor >= MIN_NODE_VERSION[1])
}
