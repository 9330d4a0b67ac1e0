// A busy SQLite app on the lab, and checks that do not rely on Swarmdeck. Call `labScript('sqlite')` first.
import { dockerOn } from '../lab/labApp.ts'

export const SQLITE_IMAGE = 'registry.lab:5000/sqlite:3'

/** Runs a query on `app.db` in a volume or host folder. */
export function querySqlite(node: number, volume: string, sql: string): string {
  const container = ['--rm', '--network=none', `--volume=${volume}:/data`, SQLITE_IMAGE]
  return dockerOn(node, 'run', ...container, 'sqlite3', '-cmd', '.timeout 60000', '/data/app.db', sql)
}

export const countCommits = (node: number, volume: string): number =>
  Number(querySqlite(node, volume, 'SELECT total FROM commits'))

/** Returns the length of each pause on the node since `since`, in seconds, according to Docker's events. */
export function listPauses(node: number, since: Date): number[] {
  const window = [`--since=${since.toISOString()}`, `--until=${new Date().toISOString()}`]
  const filters = ['--filter=event=pause', '--filter=event=unpause', '--format={{.TimeNano}}']
  return toPauses(dockerOn(node, 'events', ...window, ...filters))
}

/** @param events the times of one container's pause and unpause events, in nanoseconds, one per line */
export function toPauses(events: string): number[] {
  const times = events.split('\n').filter(Boolean).map(Number)
  return times.flatMap((time, index) =>
    index % 2 === 0 ? ((times[index + 1] ?? Infinity) - time) / 1e9 : [],
  )
}
