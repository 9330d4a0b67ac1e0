// Simulates a crash: runs an action in a separate Swarmdeck process and sends it SIGKILL.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import type { FreshLab } from '../../../e2e/lab/freshLab.ts'
import type { ActionInput } from '#shared/actions/index.ts'

/**
 * Resolves once the process is dead.
 *
 * @param step the index of the step during which the process is killed
 * @param beforeKill is awaited after the step has started and before the process is killed
 */
export async function killDuringStep(
  lab: FreshLab,
  data: string,
  action: ActionInput,
  step: number,
  beforeKill?: () => Promise<unknown>,
): Promise<void> {
  const options = JSON.stringify({
    data,
    folder: lab.folder,
    address: lab.address('node1'),
    hostKey: lab.fingerprint('node1'),
    action,
    step,
  })
  const child = spawn(process.execPath, [join(import.meta.dirname, 'runActionUntilKilled.ts'), options], {
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  await new Promise<void>((resolve, reject) => {
    child.stdout.once('data', () => resolve())
    child.once('exit', (code) =>
      reject(new Error(`The process exited with code ${code} before it could be killed.`)),
    )
  })
  child.removeAllListeners('exit')
  const exited = once(child, 'exit')
  try {
    await beforeKill?.()
  } finally {
    child.kill('SIGKILL')
    await exited
  }
}
