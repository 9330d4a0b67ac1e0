import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { localDeps } from '#testing/docker/hostFixture.ts'
import { endpointAt, startSshServer } from '#testing/docker/sshServerFixture.ts'
import { openHost } from '../../hosts/openHost.ts'

const WARNING = 'sudo: unable to resolve host node1: Name or service not known\n'
const STOPPED = 'dial unix /var/run/docker.sock: connect: connection refused'

/** Connects to a server that forwards no sockets, and on which Docker is stopped. */
async function connect({ isInGroup = false, sudoError = '', greeting = '' }) {
  let sudoCalls = 0
  const server = await startSshServer({
    login: (context) => context.accept(),
    command: (line) => {
      if (line.includes('engine-socket'))
        return { stdout: `engine-socket-${isInGroup ? 'open' : 'denied'}`, stderr: '', status: 0 }
      if (!line.includes('sudo'))
        return { stdout: greeting, stderr: isInGroup ? STOPPED : 'connect: permission denied', status: 1 }
      sudoCalls += 1
      const failure = sudoError || (line.includes('dial-stdio') ? STOPPED : '')
      return { stdout: '', stderr: WARNING + failure, status: failure === '' ? 0 : 1 }
    },
  })
  const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-ssh-'))
  const host = openHost(localDeps(folder))(endpointAt(server, { auth: { kind: 'password' } }), {
    hops: ['secret'],
  })
  onTestFinished(async () => {
    await host.close()
    await server.close()
    rmSync(folder, { recursive: true })
  })
  const error = await host.engine(new AbortController().signal).catch((thrown: unknown) => thrown)
  return { error, sudoCalls }
}

it('reports that Docker is stopped although sudo prints a warning', async () => {
  expect(await connect({})).toMatchObject({ error: { code: 'docker.notRunning' } })
})

it('does not try sudo for a member of the docker group', async () => {
  expect(await connect({ isInGroup: true })).toMatchObject({
    error: { code: 'docker.notRunning' },
    sudoCalls: 0,
  })
})

it.each([
  ['sudo: a password is required', 'passwordless sudo'],
  ['sudo: sorry, you must have a tty to run sudo', 'requiretty'],
])('tries sudo once if it prints "%s"', async (sudoError, advice) => {
  expect(await connect({ sudoError })).toMatchObject({
    error: {
      code: 'docker.permission',
      hint: expect.stringContaining(advice),
      details: { isSudoRefused: true },
    },
    sudoCalls: 1,
  })
})

it('quotes the greeting of a shell', async () => {
  expect(await connect({ greeting: '\n\u001B[1mWelcome\n' })).toMatchObject({
    error: { code: 'docker.notAnEngine', message: expect.stringContaining('prints “Welcome” at startup') },
  })
})
