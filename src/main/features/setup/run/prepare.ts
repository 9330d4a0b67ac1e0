// Repairs that the user left ticked: run on their machine before it joins, with what they print in the log.
import { AppError } from '../../../../shared/errors.ts'
import type { MachineFacts, Repair } from '../../../../shared/model/setup.ts'
import type { Work } from './work.ts'

/** Installing Docker on a slow machine takes its time; milliseconds. */
const limitMs = 20 * 60_000

/** Runs all commands in one shell that stops at the first failure: as root, but for a login that cannot become root. */
export const prepare = (repair: Repair, root: MachineFacts['root']): Work => ({
  limitMs,
  breakable: true,
  take: async ({ tools, signal, say }) => {
    const { machineId, label, commands } = repair
    const shell = await tools.host(machineId).shell(signal)
    let rest = ''
    let last = ''
    try {
      await shell.must(['set -e', ...commands].join('\n'), {
        signal,
        asRoot: root !== 'none',
        onOutput: (text) => {
          const lines = `${rest}${text}`.split(/\r?\n|\r/)
          rest = lines.pop() ?? ''
          const said = lines.filter((line) => line.trim() !== '')
          last = said.at(-1) ?? last
          if (said.length > 0) say(last.slice(0, 200), said)
        },
      })
    } catch (error) {
      if (signal.aborted || !(error instanceof AppError)) throw error
      throw new AppError(error.code, `${label} failed: ${error.message}`, {
        hint:
          error.hint === '' ? 'Its output is in the log. Run it by hand there, or untick it.' : error.hint,
        cause: error,
      })
    }
    tools.repaired(repair)
    return 'Done'
  },
})
