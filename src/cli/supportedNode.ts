import { compareVersions } from '../shared/util/compareVersions.ts'

/** The first version whose SQLite module has a busy timeout and `isTransaction`. Node.js 23 has neither. */
export const MIN_NODE_VERSION = '22.16'

export const isNodeSupported = (version: string): boolean =>
  compareVersions(version, MIN_NODE_VERSION) >= 0 && !version.startsWith('23.')
