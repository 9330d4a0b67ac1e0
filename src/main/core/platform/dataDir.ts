// The default location of the database and the application log.
import { join } from 'node:path'

export interface SystemInfo {
  readonly platform: NodeJS.Platform
  readonly homeDir: string
  readonly env: Readonly<Record<string, string | undefined>>
}

export function defaultDataDir({ platform, homeDir, env }: SystemInfo): string {
  if (platform === 'darwin') return join(homeDir, 'Library', 'Application Support', 'Swarmdeck')
  if (platform === 'win32') return join(env['APPDATA'] ?? join(homeDir, 'AppData', 'Roaming'), 'Swarmdeck')
  const base = env['XDG_DATA_HOME']
  // The XDG specification requires ignoring a relative path.
  return join(base?.startsWith('/') === true ? base : join(homeDir, '.local', 'share'), 'swarmdeck')
}
