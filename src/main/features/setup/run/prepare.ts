// Applies a selected fix to a server before it joins, and logs the output.
import { AppError } from '../../../../shared/errors.ts'
import type { MachineFacts, Repair } from '../../../../shared/model/setup.ts'
import type { Work } from './work.ts'

/** Installing Docker on a slow server can take a long time. */
const limitMs = 20 * 60_000

/** Runs the commands in one shell, as root if possible, and stops at the first failure. */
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
          error.hint === ''
            ? 'Check the log for details. Run the commands on the server yourself, or deselect this fix.'
            : error.hint,
        cause: error,
      })
    }
    tools.repaired(repair)
    return 'Done'
  },
})
