// Starts a real Gitea on loopback for lab tests. Its temporary data folder is deleted on close.
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chownSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { vi } from 'vitest'

export interface Gitea {
  readonly origin: string
  /** Every Gitea user has this password. */
  readonly password: string
  /** Returns a push URL that includes the user's credentials. */
  addressFor(user: string, repository: string): string
  /** Throws on an error response. `path` is relative to `/api/v1`. */
  request(user: string, method: 'POST' | 'PUT' | 'PATCH', path: string, body: unknown): Promise<void>
  close(): Promise<void>
}

const password = 'open-sesame-1'
/** Gitea runs as `nobody`, because it refuses to run as root. */
const NOBODY_UID = 65_534

export async function startGitea(program: string, users: readonly string[]): Promise<Gitea> {
  const port = await freePort()
  const origin = `http://127.0.0.1:${port}`
  const folder = mkdtempSync(join(tmpdir(), 'gitea-'))
  const settings = join(folder, 'app.ini')
  writeFileSync(
    settings,
    [
      `[server]\nHTTP_ADDR = 127.0.0.1\nHTTP_PORT = ${port}\nROOT_URL = ${origin}/\nDISABLE_SSH = true\nOFFLINE_MODE = true`,
      '[database]\nDB_TYPE = sqlite3',
      '[security]\nINSTALL_LOCK = true',
      '[webhook]\nALLOWED_HOST_LIST = loopback',
      '[cron.update_checker]\nENABLED = false\n',
    ].join('\n'),
  )
  for (const path of [folder, settings]) chownSync(path, NOBODY_UID, NOBODY_UID)
  const env = { PATH: process.env['PATH'], HOME: folder, USER: 'nobody', GITEA_WORK_DIR: folder }
  const options = { cwd: folder, uid: NOBODY_UID, gid: NOBODY_UID, env }
  const run = (...args: string[]) => execFileSync(program, ['-c', settings, ...args], options)
  run('migrate')
  for (const user of users) {
    const accountFlags = ['--username', user, '--password', password, '--email', `${user}@example.com`]
    run('admin', 'user', 'create', ...accountFlags, '--must-change-password=false')
  }
  const server = spawn(program, ['-c', settings, 'web'], { ...options, stdio: 'ignore' })
  const exited = once(server, 'exit')
  const close = async (): Promise<void> => {
    server.kill('SIGKILL')
    await exited
    rmSync(folder, { recursive: true, force: true })
  }
  try {
    await vi.waitFor(() => fetch(`${origin}/api/v1/version`), { timeout: 120_000, interval: 500 })
  } catch (error) {
    await close()
    throw error
  }
  return {
    origin,
    password,
    addressFor: (user, repository) =>
      `http://${user}:${password}@127.0.0.1:${port}/${user}/${repository}.git`,
    request: async (user, method, path, body) => {
      const headers = {
        authorization: `Basic ${btoa(`${user}:${password}`)}`,
        'content-type': 'application/json',
      }
      const request = { method, headers, body: JSON.stringify(body) }
      const response = await fetch(`${origin}/api/v1${path}`, request)
      const text = await response.text()
      if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${text}`)
    },
    close,
  }
}

async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const bound = server.address()
  await once(server.close(), 'close')
  return typeof bound === 'object' && bound !== null ? bound.port : 0
}
