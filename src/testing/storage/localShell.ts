// Runs the scripts of a helper container with this machine's `sh` and GNU tools. The lab tests cover BusyBox.
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { onTestFinished } from 'vitest'
import type { VolumeShell } from '../../main/features/storage/index.ts'

/** @param bin a folder with programs that take precedence */
export function createLocalShell(label: string, cwd: string, bin: string): VolumeShell {
  // A process that was started in advance may never get its script.
  const children: ChildProcess[] = []
  onTestFinished(() => children.forEach((child) => child.kill()))
  return {
    label,
    container: label,
    async *exec([program = '', ...args], input, _, user) {
      const [uid, gid] = user?.split(':').map(Number) ?? []
      const child = spawn(program, args, { cwd, uid, gid, env: { PATH: `${bin}:/usr/bin:/bin` } })
      children.push(child)
      const ended = Promise.all([
        text(child.stderr),
        once(child, 'close'),
        pipeline(input, child.stdin).catch(() => {}),
      ])
      yield* child.stdout
      const [stderr] = await ended
      return { code: child.exitCode, stderr }
    },
  }
}
