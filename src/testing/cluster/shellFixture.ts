// For tests: a shell that runs scripts on this machine as whoever runs the test, with a link that can break.
import { spawnSync } from 'node:child_process'
import { AppError } from '../../shared/errors.ts'
import { fakeHost } from '../docker/fakeHost.ts'
import type { Shell } from '../../main/core/hosts/host.ts'

export interface BreakingShell {
  readonly shell: (signal: AbortSignal) => Promise<Shell>
  /** The next so many scripts fail as if the link broke; with `bytes`, a download does after so many bytes. */
  breakNext(times: number, bytes?: number): void
  /** Every script that ran. */
  readonly ran: readonly string[]
}

/** @param program with its flags, as in `busybox sh` */
export function breakingShell(program = 'sh'): BreakingShell {
  let left = 0
  let after = 0
  const ran: string[] = []
  const lost = (): AppError => new AppError('link.lost', 'The link broke.')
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
