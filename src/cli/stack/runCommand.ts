// Connects to the cluster while the rest of the program loads. Each static import here delays the login.
import { loadWhileConnecting } from '#core/coreBase.ts'
import { AppError } from '#shared/errors.ts'
import type { StackVerb } from '../arguments.ts'
import { openTarget } from './openTarget.ts'
import { readFlags } from './readFlags.ts'
import type { Terminal } from './terminal.ts'

const PARTS = [
  () => import('#shared/actions/index.ts'),
  () => import('./options.ts'),
  () => import('./dispatchCommand.ts'),
  () => import('#core/core.ts'),
]

/** Returns the exit code: 0 for success, 1 for any failure, and 2 if `plan --exit-code` finds changes. */
export async function runCommand(
  verb: StackVerb,
  args: readonly string[],
  terminal: Terminal,
): Promise<number> {
  const target = Promise.try(() => {
    const flags = readFlags(verb, args)
    if (flags.isOn('help')) throw new AppError('internal', 'The help needs no cluster.')
    return openTarget(flags.target, terminal)
  })
  // The command reports this error when it needs the cluster, so a mistake in its options or files comes first.
  const opened = await target.catch(() => null)
  try {
    if (opened) await loadWhileConnecting(opened.base, PARTS)
    const { dispatchCommand } = await import('./dispatchCommand.ts')
    return await dispatchCommand(verb, args, { ...terminal, target })
  } finally {
    await opened?.close()
  }
}
