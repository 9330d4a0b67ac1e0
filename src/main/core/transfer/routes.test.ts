// Tests how a transfer chooses its route and handles its login, without real nodes.
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { expect, it, vi } from 'vitest'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { engineAt } from '#testing/engine/fakeEngine.ts'
import * as containerExec from '../docker/containerExec.ts'
import * as directLogin from './directLogin.ts'
import * as nodeCli from './nodeCli.ts'
import * as nodePipe from './nodePipe.ts'
import { relayPipe } from './relayPipe.ts'
import { openTransfer } from './transfer.ts'

const { signal } = new AbortController()
const hostKey = { type: 'ssh-ed25519', base64: 'verified', fingerprint: '' }
const exit = { code: 0, stderr: '' }
const command = { container: 'helper', command: ['true'] }

function createNodes({ address = '10.0.0.1', hasHostKey = true } = {}) {
  const source = { ...fakeHost({ run: () => ({}) }), ...(hasHostKey && { hostKey: async () => hostKey }) }
  const target = fakeHost({ run: () => ({}) })
  vi.spyOn(nodeCli, 'findNodeCli').mockImplementation(async (host) => ({
    host,
    shell: await host.shell(signal),
    asRoot: false,
    user: 'me',
    hasSshClient: true,
    hasZstd: false,
    sshd: { address, port: 22 },
  }))
  const ends = {
    source: { id: 'a', hostname: 'a', address },
    target: { id: 'b', hostname: 'b', address: '' },
    nodeHost: async (id: string) => (id === 'a' ? source : target),
  }
  return {
    target,
    open: () => openTransfer(ends, signal),
    logIn: vi.spyOn(directLogin, 'logIn').mockResolvedValue(null),
    runPipe: vi.spyOn(nodePipe, 'runNodePipe').mockResolvedValue({ source: exit, target: exit, bytes: 0 }),
  }
}

it('logs in with the host key that Swarmdeck verified, and logs out at the end', async () => {
  const { open, logIn, runPipe, target } = createNodes()
  const transfer = await open()
  expect(transfer.route.kind).toBe('direct')
  expect(logIn.mock.calls).toMatchObject([[{ hostKey, addresses: ['10.0.0.1'] }, {}]])
  await transfer.pipe(command, command, { signal })
  expect(runPipe.mock.lastCall?.[0].ssh).not.toBeNull()
  await transfer.close()
  expect(target.ran).toMatchObject([{ script: expect.stringContaining('-O exit') }])
})

it.each([{ hasHostKey: false }, { address: '127.0.0.1' }, { address: '0.0.0.0' }, { address: '-oUser=x' }])(
  'does not log in to a source with %j',
  async (given) => {
    const { open, logIn } = createNodes(given)
    expect((await open()).route.kind).toBe('relay')
    expect(logIn).not.toHaveBeenCalled()
  },
)

it.each([
  ['hostKey', 2],
  ['refused', 1],
] as const)(
  'uses the relay after the failure %s, with %i logins for two transfers',
  async (failure, logins) => {
    const { open, logIn, runPipe } = createNodes()
    logIn.mockResolvedValue(failure)
    for (const transfer of [await open(), await open()])
      expect(await transfer.pipeOnNodes({ line: '' }, { line: '' }, { signal })).toBeNull()
    expect(logIn).toHaveBeenCalledTimes(logins)
    expect(runPipe).not.toHaveBeenCalled()
  },
)

it('renews a login that has ended, but only once', async () => {
  const { open, logIn, runPipe } = createNodes()
  runPipe.mockResolvedValue(null)
  await expect((await open()).pipe(command, command, { signal })).rejects.toMatchObject({ code: 'link.lost' })
  expect(logIn).toHaveBeenCalledTimes(2)
})

it('fails if no data flows for ten minutes', async () => {
  vi.useFakeTimers()
  const { open, runPipe } = createNodes()
  runPipe.mockImplementation(
    (_pipe, _read, _write, options) =>
      new Promise((_, reject) => options.signal.addEventListener('abort', reject)),
  )
  const piping = (await open()).pipe(command, command, { signal }).catch((error: unknown) => error)
  await vi.advanceTimersByTimeAsync(10 * 60_000)
  expect(await piping).toMatchObject({ code: 'timeout' })
})

it('relays the input, the data and both exit codes through the Docker API', async () => {
  vi.spyOn(containerExec, 'execStream').mockImplementation(async function* (
    _,
    container,
    _command,
    { input },
  ) {
    yield await buffer(input ?? Readable.from([]))
    return { code: Number(container), stderr: '' }
  })
  const endOf = (container: string) => ({
    host: fakeHost({ engine: engineAt('/nonexistent') }),
    cli: null,
    command: { container, command: ['cat'], input: Buffer.from(container) },
  })
  const onOutput = vi.fn()
  const { source, target } = await relayPipe(endOf('3'), endOf('4'), { signal, onOutput })
  expect([source.code, target.code, onOutput.mock.calls]).toEqual([3, 4, [['43']]])
})
