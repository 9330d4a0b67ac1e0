// Race conditions and session limits when running commands over SSH.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, expect, it } from 'vitest'
import { startSshServer, type SshServer } from '#testing/docker/sshServerFixture.ts'
import type { Host } from './host.ts'
import { hostAt } from '#testing/docker/hostFixture.ts'

const never = new AbortController().signal
const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-running-'))
let server: SshServer | null = null
afterEach(async () => {
  await server?.close()
  rmSync(folder, { recursive: true, force: true })
})

/** Starts an SSH server that gets each command's result from `respond`. `marker` marks the start of output. */
async function startHost(
  respond: (marker: string) => { stdout: string; stderr: string; status: number },
  refused = 0,
): Promise<Host> {
  server = await startSshServer({
    login: (context) => context.accept(),
    command: (line) => respond(/ ([0-9a-f]{24}) /.exec(line.replaceAll("'", ''))?.[1] ?? ''),
    refused,
  })
  return hostAt(server, folder)
}

it('an immediate command failure is not reported as a lost connection', async () => {
  const host = await startHost((marker) => ({
    stdout: `\n${marker}-\n`,
    stderr: `\n${marker}-\nthere is no sudo\n`,
    status: 1,
  }))
  const shell = await host.shell(never)
  await expect(shell.runOrThrow(':', { signal: never, asRoot: true })).rejects.toMatchObject({
    code: 'host.rootNeeded',
    message: expect.stringContaining('there is no sudo'),
  })
  await host.close()
})

it('retries while the server still counts closed sessions', async () => {
  const host = await startHost(
    (marker) => ({
      stdout: `\n${marker}-\n${marker}+\nhere\n`,
      stderr: `\n${marker}-\n${marker}+\n`,
      status: 0,
    }),
    3,
  )
  const shell = await host.shell(never)
  expect(await shell.runOrThrow('echo here', { signal: never })).toBe('here\n')
  await host.close()
})

it('releases script slots if the server rejects every session', async () => {
  const host = await startHost(() => ({ stdout: '', stderr: '', status: 0 }), Number.POSITIVE_INFINITY)
  const shell = await host.shell(never)
  for (const _ of [1, 2]) {
    // Start as many scripts as the host can run at once.
    const all = await Promise.allSettled(
      Array.from({ length: 5 }, () => shell.runOrThrow(':', { signal: never })),
    )
    for (const each of all)
      expect(each).toMatchObject({
        status: 'rejected',
        reason: { message: expect.stringContaining('does not allow more sessions') },
      })
  }
  await host.close()
})

it('releases the slot when a reader stops early', async () => {
  const host = await startHost((marker) => ({
    stdout: `\n${marker}-\n${marker}+\n${'here '.repeat(100_000)}`,
    stderr: `\n${marker}-\n${marker}+\n`,
    status: 0,
  }))
  const shell = await host.shell(never)
  for (const _ of [1, 2]) {
    // Only one long-running script can run at a time.
    const stop = AbortSignal.timeout(4000)
    for await (const chunk of shell.bytes('yes here', { signal: stop, longRunning: true })) {
      expect(Buffer.from(chunk).toString()).toMatch(/^here/)
      break
    }
  }
  await host.close()
})
