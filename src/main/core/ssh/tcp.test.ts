import net from 'node:net'
import { afterEach, expect, test, vi } from 'vitest'
import { openTcp } from './tcp.ts'

afterEach(() => vi.restoreAllMocks())

const socketError = (code: string, address: string) => Object.assign(new Error(code), { code, address })

function connectWithError(error: Error, platform: NodeJS.Platform): Promise<unknown> {
  vi.spyOn(net, 'connect').mockImplementation(() => new net.Socket().destroy(error))
  const attempt = { signal: new AbortController().signal, tcpTimeoutMs: 60_000 }
  return openTcp('node1', 22, attempt, platform).catch((thrown: unknown) => thrown)
}

const blocked = socketError('EHOSTUNREACH', '192.168.64.2')
const blockedTwice = Object.assign(
  new AggregateError([socketError('ENETUNREACH', '2001:db8::1'), socketError('EHOSTUNREACH', 'fd00::2')]),
  { code: 'ENETUNREACH' },
)

test.each([blocked, blockedTwice])(
  'macOS: an unreachable private address points to the Local Network setting',
  async (error) => {
    expect(await connectWithError(error, 'darwin')).toMatchObject({
      code: 'ssh.unreachable',
      retryable: true,
      hint: expect.stringMatching(/Privacy & Security ▸ Local Network.*terminal or editor/),
    })
  },
)

test.each([
  [blocked, 'linux'],
  [socketError('EHOSTUNREACH', '203.0.113.5'), 'darwin'],
  [socketError('ECONNREFUSED', '192.168.64.2'), 'darwin'],
] as const)('other failures keep the default hint', async (error, platform) => {
  expect(await connectWithError(error, platform)).toMatchObject({ hint: expect.stringContaining('firewall') })
})
