import { mkdtempSync, rmSync } from 'node:fs'
import { createServer, type Server, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { toSocketPath } from '#shared/text/localPath.ts'
import { connectionDraft, type Connection } from '#shared/model/connection.ts'
import { testApp, type TestApp } from '#testing/appFixture.ts'
import { parseHostKey } from '../ssh/hostKeys.ts'
import { startSshServer } from '#testing/docker/sshServerFixture.ts'

let home: string
let app: TestApp
let silent: Server
const sockets = new Set<Socket>()
let openedAt: number[] = []
/** The socket of a fake Docker Engine that accepts every connection and never responds. */
const path = (): string => toSocketPath(join(home, 'silent.sock'), process.platform)

const start = async (): Promise<void> => {
  app = await testApp({ homeDir: home, worksInBackground: true })
}
const addSilent = (name: string): Promise<Connection> =>
  app.handlers.connections.add(
    connectionDraft.parse({ name, endpoint: { kind: 'local', socket: path() } }),
    app.context,
  )
const isConnected = (): boolean => app.logged.some((line) => line.includes('"connected"'))

beforeEach(async () => {
  home = mkdtempSync(join(tmpdir(), 'clusters-'))
  silent = createServer((socket) => {
    sockets.add(socket)
    openedAt.push(performance.now())
    socket.on('error', () => {}).on('close', () => sockets.delete(socket))
  })
  await new Promise<void>((resolve) => silent.listen(path(), resolve))
  await start()
})
afterEach(async () => {
  await app.close()
  for (const socket of sockets) socket.destroy()
  silent.close()
  rmSync(home, { recursive: true })
})

it('connects saved clusters at startup, unless the user disconnected them', async () => {
  const { id } = await app.handlers.connections.openDemo({ nodes: 1, services: 1 }, app.context)
  await app.close()
  await start()
  await vi.waitFor(() => expect(app.logged.join()).toContain('"connected"'), 15_000)

  await app.handlers.connections.disconnect({ id }, app.context)
  await app.close()
  await start()
  await expect(app.handlers.cluster.info({ connectionId: id }, app.context)).rejects.toMatchObject({
    code: 'connection.notConnected',
  })
  expect(isConnected()).toBe(false)

  await app.handlers.connections.connect({ id }, app.context)
  await app.close()
  await start()
  await vi.waitFor(() => expect(app.logged.join()).toContain('"connected"'), 15_000)

  await app.handlers.connections.disconnect({ id }, app.context)
  await app.handlers.connections.connectAll(undefined, app.context)
  expect(isConnected()).toBe(true)
})

it('connects only a few clusters at a time', async () => {
  for (let n = 1; n <= 9; n += 1) await addSilent(`cluster ${n}`)
  await app.close()
  openedAt = []
  await start()
  // The fifth connection must start even though the first four never respond.
  await vi.waitFor(() => expect(openedAt.length).toBeGreaterThan(4), 15_000)
  const [first = 0, , , , fifth = 0] = openedAt
  expect(fifth - first).toBeGreaterThan(2_000)
})

it.each([{ kind: 'password', password: 'wrong' }, { kind: 'auto' }])(
  'does not retry a rejected login ($kind) on every use',
  async (auth) => {
    let offered = 0
    const server = await startSshServer({
      login: (login) => {
        if (login.method === 'none') offered += 1
        login.reject([auth.kind === 'password' ? 'password' : 'publickey'])
      },
    })
    const key = Buffer.from(server.hostKeys[0]?.split(' ')[1] ?? '', 'base64')
    const endpoint = {
      kind: 'ssh',
      host: '127.0.0.1',
      port: server.port,
      user: 'ops',
      hostKey: parseHostKey(key).fingerprint,
      auth,
    } as const
    const draft = connectionDraft.parse({ name: 'locked out', endpoint })
    const { id } = await app.handlers.connections.add(draft, app.context)
    const use = (): Promise<unknown> => app.handlers.cluster.info({ connectionId: id }, app.context)
    const refused = { code: 'ssh.authFailed' }
    await expect(use()).rejects.toMatchObject(refused)
    const start = Date.now() - performance.now()
    let later = 10 * 60_000
    const clock = vi.spyOn(Date, 'now').mockImplementation(() => start + performance.now() + later)
    try {
      await expect(use()).rejects.toMatchObject(refused)
      expect(offered).toBe(1)
      later *= 2
      await expect(use()).rejects.toMatchObject(refused)
      expect(offered).toBe(2)
    } finally {
      clock.mockRestore()
      await server.close()
    }
  },
)
