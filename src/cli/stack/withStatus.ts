import type { Session } from './session.ts'

const REFRESH_INTERVAL_MS = 250
const LOG_INTERVAL_MS = 20_000

/** Says what `up` is doing until `work` settles: in place on a terminal, and otherwise in an occasional line. */
export async function withStatus<T>(
  { options, terminal }: Session,
  describe: () => string,
  work: Promise<T>,
) {
  if (!options.isBrief || options.quiet) return work
  const show = terminal.showStatus ?? terminal.err
  const startedAtMs = Date.now()
  const timer = setInterval(
    () => show(`… ${Math.round((Date.now() - startedAtMs) / 1000)} s  ${describe()}`),
    terminal.showStatus ? REFRESH_INTERVAL_MS : LOG_INTERVAL_MS,
  )
  return work.finally(() => {
    clearInterval(timer)
    terminal.showStatus?.('')
  })
}
