// A shell that runs scripts locally as the current user, and can simulate a lost connection.
import { spawnSync } from 'node:child_process'
import { AppError } from '#shared/errors.ts'
import { fakeHost } from '../docker/fakeHost.ts'
import type { Shell } from '#core/hosts/host.ts'

export interface FlakyShell {
  readonly shell: (signal: AbortSignal) => Promise<Shell>
  /** Fails the next `times` scripts with `link.lost`. A download fails after `bytes` bytes. */
  breakNext(times: number, bytes?: number): void
  /** Every script that ran. */
  readonly ran: readonly string[]
}

/** @param program the shell and its flags, such as `busybox sh` */
export function createFlakyShell(program = 'sh'): FlakyShell {
  let failuresLeft = 0
  let failAfterBytes = 0
  const ran: string[] = []
  const connectionLostError = (): AppError => new AppError('link.lost', 'The connection was lost.')
  const shouldFail = (): boolean => failuresLeft > 0 && failuresLeft-- > 0
  const host = fakeHost({
    run: (script, _, { input }) => {
      ran.push(script)
      const [command = 'sh', ...flags] = program.split(' ')
      const result = spawnSync(command, [...flags, '-c', script], {
        input: Buffer.from(input, 'latin1'),
        encoding: 'latin1',
        maxBuffer: 64 * 1024 * 1024,
      })
      return { code: result.status, stdout: result.stdout, stderr: result.stderr }
    },
  })
  return {
    ran,
    breakNext: (times, bytes = 0) => {
      failuresLeft = times
      failAfterBytes = bytes
    },
    shell: async (signal) => {
      const real = await host.shell(signal)
      return {
        run: async (script, options) => {
          if (shouldFail()) throw connectionLostError()
          return real.run(script, options)
        },
        runOrThrow: async (script, options) => {
          if (shouldFail()) throw connectionLostError()
          return real.runOrThrow(script, options)
        },
        bytes: async function* (script, options) {
          const broken = shouldFail()
          for await (const bytes of real.bytes(script, options)) {
            yield broken ? bytes.subarray(0, failAfterBytes) : bytes
          }
          if (broken) throw connectionLostError()
        },
      }
    },
  }
}
