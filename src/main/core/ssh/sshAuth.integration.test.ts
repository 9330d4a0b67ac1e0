// Tests which keys Swarmdeck offers to the server from the SSH agent and the SSH config.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import net from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import ssh2 from 'ssh2'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { toSocketPath } from '#shared/text/localPath.ts'
import { keyPair } from '#testing/docker/keyPairFixture.ts'
import { endpointAt, startSshServer } from '#testing/docker/sshServerFixture.ts'
import { FakeEngine, handshake } from '#testing/engine/fakeEngine.ts'
import { testConnection } from '../docker/connection/testConnection.ts'
import type { Attempt } from '../dockerEndpoints/transportDeps.ts'
import * as processes from '../platform/processes.ts'

const PASSPHRASE = 'open sesame'
let home = ''
const cleanUp: Array<() => unknown> = []
beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'swarmdeck-auth-'))
  mkdirSync(join(home, '.ssh'))
})
afterEach(async () => {
  for (const undo of cleanUp.splice(0).reverse()) await undo()
  rmSync(home, { recursive: true })
})

const write = (name: string, text: string): void => writeFileSync(join(home, '.ssh', name), text)
const parseKey = (pair: { readonly private: string }) => {
  const key = ssh2.utils.parseKey(pair.private, PASSPHRASE)
  if (key instanceof Error) throw key
  return key
}
const publicOf = (line: string): string => line.split(' ')[1] ?? ''

async function startAgent(
  pairs: ReadonlyArray<{ readonly private: string }>,
  beforeListing = (): void => {},
): Promise<string> {
  const server = net.createServer((socket) => {
    const keys = pairs.map(parseKey)
    const agent = new ssh2.AgentProtocol(false)
    agent.on('identities', (request) => {
      beforeListing()
      agent.getIdentitiesReply(request, keys)
    })
    agent.on('sign', (request, wanted, data) => {
      const key = keys.find((each) => each.getPublicSSH().equals(wanted.getPublicSSH()))
      if (key === undefined) agent.failureReply(request)
      else agent.signReply(request, key.sign(data))
    })
    socket.on('error', () => {})
    socket.pipe(agent).pipe(socket)
  })
  const path = toSocketPath(join(home, 'agent'), process.platform)
  await new Promise<void>((resolve) => server.listen(path, resolve))
  cleanUp.push(() => new Promise((resolve) => server.close(resolve)))
  return path
}

/** Logs in to a server that accepts only `accepted`, and returns the offered keys in order. */
async function getOfferedKeys(
  accepted: { readonly public: string },
  agent: string,
  onStep?: Attempt['onStep'],
  platform = process.platform,
): Promise<readonly string[]> {
  const seen: string[] = []
  const server = await startSshServer({
    engine: new FakeEngine(handshake),
    login: (context) => {
      if (context.method !== 'publickey') return context.reject(['publickey'])
      const key = context.key.data.toString('base64')
      if (!context.signature) seen.push(key)
      return key === publicOf(accepted.public) ? context.accept() : context.reject(['publickey'])
    },
  })
  cleanUp.push(() => server.close())
  const target = endpointAt(server)
  const deps = {
    homeDir: home,
    dataDir: home,
    env: { SSH_AUTH_SOCK: agent },
    platform,
    log: () => {},
    startDemo: () => Promise.reject(new Error('no demo')),
  }
  await testConnection(target, { hops: [] }, deps, new AbortController().signal, onStep)
  return seen
}

const others = Array.from({ length: 7 }, () => keyPair())
const mine = keyPair()

it('offers all agent keys by default', async () => {
  expect(await getOfferedKeys(mine, await startAgent([...others, mine]))).toHaveLength(8)
})

it('waits for an agent that takes 45 s to list its keys, and reports the wait', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'], shouldAdvanceTime: true })
  const unlock = vi.fn<() => void>(() => void vi.advanceTimersByTime(45_000))
  const onStep = vi.fn<Attempt['onStep']>()
  cleanUp.push(() => vi.useRealTimers())
  expect(await getOfferedKeys(mine, await startAgent([mine], unlock), onStep)).toEqual([
    publicOf(mine.public),
  ])
  expect(unlock).toHaveBeenCalledOnce()
  expect(onStep).toHaveBeenCalledWith(expect.stringContaining('Waiting for your SSH agent'), 'agent')
})

it('offers configured keys first, whether or not the agent holds them', async () => {
  write('config', 'Host 127.*\n IdentityFile ~/.ssh/held\n IdentityFile ~/.ssh/mine\n')
  const [held = mine, ...rest] = others
  write('held.pub', held.public)
  write('mine', mine.private)
  expect(await getOfferedKeys(mine, await startAgent([...rest, held]))).toEqual(
    [held, mine].map((each) => publicOf(each.public)),
  )
})

it('uses the agent set by IdentityAgent', async () => {
  const agent = await startAgent([mine])
  write('config', `Host 127.*\n IdentityAgent "${agent}"\n`)
  expect(await getOfferedKeys(mine, join(home, 'none'))).toEqual([publicOf(mine.public)])
})

it('offers only the configured keys, once each, with IdentitiesOnly', async () => {
  write('config', 'Host 127.*\n IdentityFile ~/.ssh/held\n IdentityFile ~/.ssh/mine\n IdentitiesOnly yes\n')
  const [held = mine, ...rest] = others
  write('held', 'its private half lies in the agent')
  write('held.pub', held.public)
  write('mine', mine.private)
  const agent = await startAgent([...rest, held])
  expect(await getOfferedKeys(mine, agent)).toEqual([publicOf(held.public), publicOf(mine.public)])
  expect(await getOfferedKeys(held, agent)).toEqual([publicOf(held.public)])
})

it('loads a locked key from the Keychain, but only on macOS and only once', async () => {
  const locked = keyPair('ed25519', PASSPHRASE)
  write('id_ed25519', locked.private)
  write('id_ed25519.pub', locked.public)
  const held: (typeof locked)[] = []
  const agent = await startAgent(held)
  const { runProcess } = processes
  vi.spyOn(processes, 'runProcess').mockImplementation(async (command, options) => {
    if (JSON.stringify(command) !== '["/usr/bin/ssh-add","--apple-load-keychain"]')
      return runProcess(command, options)
    held.push(locked)
    return { code: 0, stdout: '', stderr: '', stopped: false }
  })
  const logIn = (platform: NodeJS.Platform) => getOfferedKeys(locked, agent, undefined, platform)

  await expect(logIn('linux')).rejects.toMatchObject({ code: 'ssh.passphraseNeeded' })
  expect(await logIn('darwin')).toEqual([publicOf(locked.public)])
  await logIn('darwin')
  expect(held).toHaveLength(1)
})
