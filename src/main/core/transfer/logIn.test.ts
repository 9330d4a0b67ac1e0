// Logs in with the real SSH client. Both nodes are the local shell, with a temporary home folder.
import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { localDeps } from '#testing/docker/hostFixture.ts'
import { keyPair } from '#testing/docker/keyPairFixture.ts'
import { startSshServer } from '#testing/docker/sshServerFixture.ts'
import { needs } from '#testing/platform/needs.ts'
import type { ShellOptions } from '../hosts/host.ts'
import { openHost } from '../hosts/openHost.ts'
import { parseHostKey } from '../ssh/hostKeys.ts'
import { logIn, loginCommands, logoutScript } from './directLogin.ts'
import { createId, TEMP_PREFIX, WAITING_LINE } from './nodePipe.ts'

const { signal } = new AbortController()
const hasSsh = spawnSync('ssh', ['-V']).status === 0

async function tryLogin({ isImpostor = false, acceptsKey = true, reply = WAITING_LINE, canAddKey = true }) {
  const home = mkdtempSync(join(tmpdir(), 'swarmdeck-login-'))
  const keysFile = join(home, '.ssh', 'authorized_keys')
  mkdirSync(join(home, '.ssh'))
  if (canAddKey) writeFileSync(keysFile, '')
  else mkdirSync(keysFile)
  const transferId = createId()
  let keyFolderMode = 0
  const server = await startSshServer({
    login(context) {
      if (context.method !== 'publickey') return context.reject(['publickey'])
      keyFolderMode = statSync(`${TEMP_PREFIX}${transferId}-key`).mode & 0o777
      const isAuthorized = readFileSync(keysFile, 'utf8').includes(context.key.data.toString('base64'))
      return acceptsKey && isAuthorized ? context.accept() : context.reject(['publickey'])
    },
    command: () => ({ stdout: `${reply}\n`, stderr: '', status: 0 }),
  })
  const host = openHost(localDeps(home))({ kind: 'local', socket: join(home, 'none.sock') }, { hops: [] })
  const local = await host.shell(signal)
  const run = (script: string, options: ShellOptions) => local.run(`HOME=${home}\n${script}`, options)
  onTestFinished(async () => {
    await run(logoutScript(transferId), { signal })
    await Promise.all([host.close(), server.close()])
    rmSync(home, { recursive: true })
  })
  const shell = { ...local, run }
  const cli = { host, shell, asRoot: false, user: 'me', hasSshClient: true, hasZstd: false, sshd: null }
  const trusted = isImpostor ? keyPair('ed25519').public : server.hostKeys[0]
  const hostKey = parseHostKey(Buffer.from(trusted?.split(' ')[1] ?? '', 'base64'))
  const addresses = ['127.0.0.1', '127.0.0.1']
  const failure = await logIn(
    { transferId, source: cli, target: cli, addresses, port: server.port, hostKey },
    signal,
  )

  expect(readdirSync('/tmp')).not.toContain(`swarmdeck-transfer-${transferId}-key`)
  if (canAddKey) expect(readFileSync(keysFile, 'utf8')).toBe('')
  const isOpen = (await run(loginCommands(transferId).check, { signal })).code === 0
  return { failure, isOpen, connections: server.clients(), keyFolderMode }
}

describe('the login between two nodes', { tags: 'linux', ...needs('ssh', hasSsh) }, () => {
  it('stays open after its private key is removed from both nodes', async () => {
    expect(await tryLogin({})).toEqual({ failure: null, isOpen: true, connections: 1, keyFolderMode: 0o700 })
  })

  it.each([
    ['the server has another host key', { isImpostor: true }, { failure: 'hostKey', keyFolderMode: 0 }],
    ['the server refuses the key', { acceptsKey: false }, { failure: 'refused', connections: 1 }],
    ['the server does not run the key’s command', { reply: 'hello' }, { failure: 'failed' }],
    ['the key cannot be added', { canAddKey: false }, { failure: 'keyNotAdded', connections: 0 }],
  ])('fails if %s', async (_, given, expected) => {
    expect(await tryLogin(given)).toMatchObject({ ...expected, isOpen: false })
  })
})
