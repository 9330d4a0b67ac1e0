// Runs the built browser host as a process, to test its startup, errors, HTTP responses and shutdown.
import { spawn, type ChildProcess } from 'node:child_process'
import { mkdtempSync, readFileSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { ensureBuilt } from '../../scripts/ensureBuilt.ts'
import { kill } from '../fixtures/browserHost.ts'

const children: ChildProcess[] = []
const folders: string[] = []
afterAll(async () => {
  // Windows cannot delete a folder while a process has a file in it open.
  await Promise.all(children.map(kill))
  for (const folder of folders) rmSync(folder, { recursive: true, force: true })
})
beforeAll(async () => {
  await ensureBuilt()
}, 120_000)

function start(...args: string[]) {
  const dataDir = mkdtempSync(join(tmpdir(), 'swarmdeck-host-'))
  folders.push(dataDir)
  const file = resolve(import.meta.dirname, '../../out/main/headless.js')
  const child = spawn(process.execPath, [file, '--data', dataDir, ...args], {
    env: { ...process.env, HOME: dataDir, USERPROFILE: dataDir },
  })
  children.push(child)
  const output = { out: '', err: '' }
  child.stdout.on('data', (chunk: Buffer) => (output.out += chunk.toString()))
  child.stderr.on('data', (chunk: Buffer) => (output.err += chunk.toString()))
  const exited = new Promise<number | null>((resolve) => child.on('exit', resolve))
  const ready = async (): Promise<string> => {
    while (!output.out.includes('\n') && child.exitCode === null) {
      await new Promise((resolve) => setTimeout(resolve, 20))
    }
    return output.out
  }
  return { child, dataDir, said: output, ended: exited, ready }
}

const line = /^Swarmdeck is ready at (http:\/\/127\.0\.0\.1:\d+\/)#token=([\w.~-]+)\n$/

describe('the browser host', () => {
  it('prints one line when ready, and requires its token', async () => {
    const host = start('--port', '0')
    const [, address, token] = line.exec(await host.ready()) ?? []
    expect([address, host.said]).toEqual([expect.any(String), { out: expect.stringMatching(line), err: '' }])

    const authorized = { headers: { authorization: `Bearer ${token}` } }
    const list = await fetch(`${address}api/connections`, authorized)
    expect(await list.json()).toEqual({ success: true, data: [], count: 0 })
    expect((await fetch(`${address}api/connections`)).status).toBe(401)
    expect(await (await fetch(`${address}c/prod/nodes`)).text()).toContain('<div id="root">')
    expect((await fetch(`${address}metrics`, authorized)).status).toBe(200)
  })

  it('exits within 2 s of SIGTERM, even with an open connection', { tags: 'posix' }, async () => {
    const host = start('--port', '0')
    const [, address = ''] = line.exec(await host.ready()) ?? []
    await (await fetch(address)).text()

    const startedAt = Date.now()
    host.child.kill('SIGTERM')
    expect(await host.ended).toBe(0)
    expect(Date.now() - startedAt).toBeLessThan(2000)
    expect(host.said.out).toMatch(line)
  })

  it('writes only to its data folder, and does not log the token', async () => {
    const host = start('--port', '0', '--token', 'a-token-that-nobody-guesses')
    await host.ready()
    host.child.kill('SIGTERM')
    await host.ended
    expect(readFileSync(join(host.dataDir, 'swarmdeck.log'), 'utf8')).not.toContain('a-token-that')
    expect(readdirSync(host.dataDir).every((name) => name.startsWith('swarmdeck.'))).toBe(true)
  })

  it('keeps saved connections after a restart', async () => {
    const host = start('--port', '0', '--token', 'T')
    const [, address] = line.exec(await host.ready()) ?? []
    const headers = { authorization: 'Bearer T' }
    const body = JSON.stringify({ name: 'here', endpoint: { kind: 'local', socket: '/nowhere.sock' } })
    const added = await fetch(`${address}api/connections`, { method: 'POST', headers, body })
    expect(added.status).toBe(201)
    host.child.kill('SIGTERM')
    await host.ended
    const again = start('--port', '0', '--token', 'T', '--data', host.dataDir)
    const [, next] = line.exec(await again.ready()) ?? []
    const list: unknown = await (await fetch(`${next}api/connections`, { headers })).json()
    expect(list).toMatchObject({ count: 1, data: [{ name: 'here' }] })
    const nodes = await fetch(`${next}api/swarm/nodes`, { headers })
    expect(nodes.status).toBe(502)
    expect(await nodes.json()).toMatchObject({ success: false, code: expect.stringMatching(/^docker\./) })
  })

  it('warns if it listens on a non-loopback address', async () => {
    const host = start('--port', '0', '--listen', '0.0.0.0')
    await host.ready()
    expect(host.said.err).toMatch(/listening on 0\.0\.0\.0: anyone who can reach this port/)
  })

  it('prints a short error if it cannot start', async () => {
    const first = start('--port', '0')
    const [, address] = line.exec(await first.ready()) ?? []
    const taken = start('--port', new URL(address ?? '').port)
    expect(await taken.ended).toBe(1)
    expect(taken.said).toEqual({
      out: '',
      err: 'swarmdeck: The port is already in use. Choose another with --port, or use --port 0 for any free port.\n',
    })
    for (const args of [['--port', 'x'], ['--nonsense'], ['--token', 'a b']]) {
      const wrong = start(...args)
      expect(await wrong.ended).toBe(2)
      expect(wrong.said.err).toMatch(/^swarmdeck: .+\.\nUsage: /)
      expect(wrong.said.err).not.toContain('    at ')
    }
  })
})
