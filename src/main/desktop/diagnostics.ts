// Builds the text for the "Copy diagnostics" command. Users paste this text into public bug reports, so it
// must not contain secrets, cluster names or cluster addresses.
import { existsSync, readFileSync } from 'node:fs'
import { homedir, release } from 'node:os'
import { z } from 'zod'

const MAX_LOG_LINES = 40

/** Only these fields of a log entry are copied. The others can hold host names, paths and Docker's messages. */
const logEntry = z.object({
  at: z.string(),
  level: z.string(),
  message: z.string(),
  code: z.string().optional().catch(undefined),
  error: z.object({ name: z.string(), code: z.string().optional() }).optional().catch(undefined),
})

export function formatDiagnostics(facts: Readonly<Record<string, string | number>>, logFile: string): string {
  const { versions, platform, arch, env } = process
  const all = {
    ...facts,
    Runtime: `Electron ${versions.electron}, Chromium ${versions.chrome}, Node.js ${versions.node}`,
    System: `${platform} ${release()} ${arch}`,
    ...(platform === 'linux' && {
      Desktop: `${env.XDG_CURRENT_DESKTOP ?? 'unknown'} (${env.XDG_SESSION_TYPE ?? 'unknown'})`,
    }),
    'SSH agent': env.SSH_AUTH_SOCK ? 'SSH_AUTH_SOCK is set' : 'SSH_AUTH_SOCK is not set',
    PATH: (env.PATH ?? '').replaceAll(homedir(), '~'),
  }
  const log = existsSync(logFile) ? readFileSync(logFile, 'utf8').trimEnd().split('\n') : []
  return [
    ...Object.entries(all).map(([name, value]) => `${name}: ${value}`),
    '',
    'Recent log entries, without details:',
    ...log.slice(-MAX_LOG_LINES).flatMap(formatLogLine),
  ].join('\n')
}

function formatLogLine(line: string): string[] {
  try {
    const { at, level, message, code, error } = logEntry.parse(JSON.parse(line))
    const cause = code ?? error?.code ?? error?.name
    return [`${at} ${level} ${message}${cause === undefined ? '' : ` (${cause})`}`]
  } catch {
    // The line was truncated by a crash or a full disk.
    return []
  }
}
