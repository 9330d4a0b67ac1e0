// Tests that credentials reach only a verified server, and only the prompt that they are meant for.
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import net from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { AuthContext } from 'ssh2'
import { describe, expect, it, onTestFinished } from 'vitest'
import { localDeps } from '#testing/docker/hostFixture.ts'
import { keyPair } from '#testing/docker/keyPairFixture.ts'
import { endpointAt, getKeyFingerprint, startSshServer } from '#testing/docker/sshServerFixture.ts'
import { needs } from '#testing/platform/needs.ts'
import { openHost } from '../hosts/openHost.ts'
import { parseHostKey } from './hostKeys.ts'
import { getSshPool } from './sshPool.ts'
import { toSshSettings } from './sshSettings.ts'
import { logInWithSystemSsh } from './systemSsh.ts'

const signal = new AbortController().signal
const auth = { kind: 'password' } as const
const otherKey = keyPair().public.trim()

/** Starts a server that shows the prompts in turn and then rejects the login. Without prompts, it accepts any password. */
async function serve(prompts: readonly { prompt: string; echo: boolean }[] = [], forwardPort?: number) {
  const received: string[] = []
  function login(context: AuthContext, index = 0): void {
    const prompt = prompts[index]
    if (context.method === 'password' && prompts.length === 0) {
      received.push(context.password)
      context.accept()
    } else if (context.method === 'keyboard-interactive' && prompt !== undefined)
      context.prompt([prompt], (answers) => {
        if (!Array.isArray(answers)) return
        received.push(...answers)
        login(context, index + 1)
      })
    else context.reject([prompts.length === 0 ? 'password' : 'keyboard-interactive'])
  }
  const server = await startSshServer({ login, forwardPort })
  onTestFinished(() => server.close())
  return { ...server, received }
}

function createClient() {
  const deps = localDeps(mkdtempSync(join(tmpdir(), 'swarmdeck-test-')))
  onTestFinished(() => {
    getSshPool(deps).close()
    rmSync(deps.homeDir, { recursive: true })
  })
  async function logIn(...args: Parameters<typeof endpointAt>) {
    const host = openHost(deps)(endpointAt(args[0], { auth, ...args[1] }), {
      hops: ['secret', 'jump secret'],
    })
    onTestFinished(() => host.close())
    await host.shell(signal)
  }
  const saveKey = (port: number, key = '', marker = '') =>
    writeFileSync(join(deps.dataDir, 'known_hosts'), `${marker} [127.0.0.1]:${port} ${key}\n`)
  return { logIn, saveKey }
}

it.each(['ssh.hostKeyUnknown', 'ssh.hostKeyChanged', 'ssh.hostKeyRevoked'])(
  'sends no password after %s',
  async (code) => {
    const { port, hostKeys, received } = await serve()
    const { logIn, saveKey } = createClient()
    if (code === 'ssh.hostKeyChanged') saveKey(port, otherKey)
    if (code === 'ssh.hostKeyRevoked') saveKey(port, hostKeys[0], '@revoked')
    await expect(logIn({ port })).rejects.toMatchObject({ code })
    expect(received).toEqual([])
  },
)

it('verifies both ends of a tunnel, even an open one, and sends each only its own password', async () => {
  const worker = await serve()
  const manager = await serve([], worker.port)
  const { logIn } = createClient()
  const jumpWith = (key?: string) => [
    { host: '127.0.0.1', port: manager.port, user: 'me', auth, hostKey: getKeyFingerprint(key) },
  ]
  const jump = jumpWith(manager.hostKeys[0])
  await expect(logIn(worker, { jump, hostKey: null })).rejects.toMatchObject({ code: 'ssh.hostKeyUnknown' })
  await logIn(worker, { jump })
  await expect(logIn(worker, { jump: jumpWith(otherKey) })).rejects.toMatchObject({
    code: 'ssh.hostKeyChanged',
  })
  expect([[...new Set(manager.received)], worker.received]).toEqual([['jump secret'], ['secret']])
})

const hidden = { prompt: 'Password:', echo: false }

it.each([
  ['a visible prompt', [{ prompt: 'Name:', echo: true }], []],
  ['a second prompt', [hidden, hidden], ['secret']],
])('does not answer %s with the password', async (_, prompts, expected) => {
  const server = await serve(prompts)
  await expect(createClient().logIn(server)).rejects.toMatchObject({ code: 'ssh.secretNeeded' })
  expect(server.received).toEqual(expected)
})

describe(
  'the system’s ssh',
  { tags: 'posix', ...needs('ssh', spawnSync('ssh', ['-V']).status === 0) },
  () => {
    it.each([
      ['sends nothing to a server with another key than the verified one', [hidden], otherKey, []],
      ['sends the password only once', [hidden, hidden], null, ['secret']],
      [
        'does not send a key’s passphrase to a server that asks for it',
        [hidden, { prompt: 'Enter passphrase for key:', echo: false }],
        null,
        ['secret'],
      ],
    ])('%s', async (_, prompts, verifiedKey, expected) => {
      const { port, hostKeys, received } = await serve(prompts)
      const deps = localDeps('/nonexistent')
      const target = { host: '127.0.0.1', port, user: 'me' }
      const login = {
        ...target,
        name: 'server',
        index: 0,
        settings: toSshSettings(new Map([['identityagent', ['none']]]), target, deps),
        hostKey: parseHostKey(Buffer.from((verifiedKey ?? hostKeys[0] ?? '').split(' ')[1] ?? '', 'base64')),
        credentialLabels: [],
        ask: null,
        allowsPrompts: true,
        methods: 'keyboard-interactive',
        password: 'secret',
        passphrase: 'passphrase',
      }
      const result = logInWithSystemSsh(login, net.connect(port, '127.0.0.1'), deps, signal)
      await expect(result).rejects.toThrow(
        verifiedKey === null ? 'not sufficient' : 'Host key verification failed',
      )
      expect(received).toEqual(expected)
    })
  },
)
