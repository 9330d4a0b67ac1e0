// The name of the OS account, for the audit log.
import { userInfo } from 'node:os'

/** Falls back to $USER or the UID if the account has no passwd entry, which is common in containers. */
export function osUser(env: Readonly<Record<string, string | undefined>>, getUserInfo = userInfo): string {
  try {
    return getUserInfo().username
  } catch {
    return env['USER'] ?? `uid ${process.getuid?.() ?? 'unknown'}`
  }
}
