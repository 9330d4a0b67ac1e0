// A shell that runs scripts locally as the current user, and can simulate a lost connection.
import { spawnSync } from 'node:child_process'
import { AppError } from '../../shared/errors.ts'
import { fakeHost } from '../docker/fakeHost.ts'
import type { Shell } from '../../main/core/hosts/host.ts'

export interface BreakingShell {
  readonly shell: (signal: AbortSignal) => Promise<Shell>
  /** Fails the next `times` scripts with `link.lost`. A download fails after `bytes` bytes. */
  breakNext(times: number, bytes?: number): void
  /** Every script that ran. */
  readonly ran: readonly string[]
}

/** @param program the shell and its flags, such as `busybox sh` */
export function breakingShell(program = 'sh'): BreakingShell {
  let left = 0
  let after = 0
  const ran: string[] = []
  const lost = (): AppError => new AppError('link.lost', 'The connection was lost.')
  const breaks = (): boolean => left > 0 && left-- > 0
  const host = fakeHost({
    run: (script, _, { input }) => {
      ran.push(script)
      const [command = 'sh', ...flags] = program.split(' ')
      const done = spawnSync(command, [...flags, '-c', script], {
        input: Buffer.from(input, 'latin1'),
        encoding: 'latin1',
        maxBuffer: 64 * 1024 * 1024,
      })
      return { code: done.status, stdout: done.stdout, stderr: done.stderr }
    },
  })
  return {
    ran,
    breakNext: (times, bytes = 0) => {
      left = times
      after = bytes
    },
    shell: async (signal) => {
      const real = await host.shell(signal)
      return {
        run: async (script, options) => {
          if (breaks()) throw lost()
          return real.run(script, options)
        },
        must: async (script, options) => {
          if (breaks()) throw lost()
          return real.must(script, options)
        },
        bytes: async function* (script, options) {
          const broken = breaks()
          for await (const bytes of real.bytes(script, options)) {
            yield broken ? bytes.subarray(0, after) : bytes
          }
          if (broken) throw lost()
        },
      }
    },
  }
}
