// The setup step that applies a selected fix to one server, for example by installing Docker.
import { AppError } from '#shared/errors.ts'
import type { MachineFacts, Repair } from '#shared/model/setup/setup.ts'
import { memberNodeId } from '../check/existingSwarm.ts'
import { setRestartWarning } from '../restartWarnings.ts'
import type { StepHandler } from './stepHandler.ts'

/** Installing Docker on a slow server can take a long time. */
const REPAIR_TIMEOUT_MS = 20 * 60_000

/** Runs the commands in one shell, as root if possible, and stops at the first failure. */
export const createRepairStep = (repair: Repair, root: MachineFacts['root']): StepHandler => ({
  timeoutMs: REPAIR_TIMEOUT_MS,
  cancelable: true,
  run: async (context) => {
    const { tools, signal, report } = context
    const { id, machineId, label, commands, restartWarning, persistenceCheck } = repair
    const nodeId = memberNodeId(machineId)
    const host = nodeId === null ? tools.host(machineId) : await tools.memberHost(nodeId, signal)
    const shell = await host.shell(signal)
    const fix = {
      repairId: id,
      machineId,
      name: context.spec.machines.find((each) => each.id === machineId)?.name ?? host.address,
    }
    let partialLine = ''
    let lastLine = ''
    try {
      await shell.runOrThrow(['set -e', ...commands].join('\n'), {
        signal,
        asRoot: root !== 'none',
        onOutput: (text) => {
          const lines = `${partialLine}${text}`.split(/\r?\n|\r/)
          partialLine = lines.pop() ?? ''
          const outputLines = lines.filter((line) => line.trim() !== '')
          lastLine = outputLines.at(-1) ?? lastLine
          if (outputLines.length > 0) report(lastLine.slice(0, 200), outputLines)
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
    setRestartWarning(context, fix, restartWarning ?? null)
    if (persistenceCheck !== undefined) {
      // The fix is already applied, so a failed check must not cause the step to run again.
      const result = await shell.run(persistenceCheck, { signal }).catch(() => null)
      if (result?.code === 0) setRestartWarning(context, fix, null)
    }
    tools.markRepaired(repair)
    return 'Done'
  },
})
