// Packs the npm package, installs it in an empty folder and runs its command.
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { ensureBuilt } from '../../scripts/ensureBuilt.ts'
import { stop } from '../fixtures/browserHost.ts'
import { isPosix } from '#testing/platform/needs.ts'

const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-package-'))
const npm = (args: readonly string[], cwd: string): string =>
  execFileSync(isPosix ? 'npm' : 'npm.cmd', [...args, '--offline', '--loglevel=error'], {
    cwd,
    encoding: 'utf8',
    shell: !isPosix,
  })

beforeAll(async () => {
  await ensureBuilt()
}, 120_000)
afterAll(() => rmSync(folder, { recursive: true, force: true }))

it('installs without any other package, and serves the demo swarm', { timeout: 180_000 }, async () => {
  npm(['pack', '--pack-destination', folder], resolve(import.meta.dirname, '../..'))
  const [archive = ''] = readdirSync(folder)
  const home = join(folder, 'home')
  mkdirSync(home)
  npm(['install', join(folder, archive)], home)
  expect(readdirSync(join(home, 'node_modules')).filter((each) => !each.startsWith('.'))).toEqual([
    'swarmdeck',
  ])

  const command = join(home, 'node_modules', '.bin', isPosix ? 'swarmdeck' : 'swarmdeck.cmd')
  const child = spawn(
    command,
    ['serve', '--demo', '--port', '0', '--token', 'T', '--data', join(home, 'data')],
    {
      stdio: ['ignore', 'pipe', 'inherit'],
      shell: !isPosix,
    },
  )
  try {
    const line = await new Promise<string>((settle) => {
      child.stdout.once('data', (chunk: Buffer) => settle(chunk.toString()))
      child.once('exit', (code) => settle(`exited with ${code}`))
    })
    const address = /http:\S+(?=#)/.exec(line)?.[0] ?? line
    const response = await fetch(`${address}api/swarm/nodes`, { headers: { authorization: 'Bearer T' } })
    expect(await response.json()).toMatchObject({ success: true, count: 5 })
  } finally {
    // On Windows, the child is a shell. Its Node.js process would survive and keep the data folder locked.
    if (!isPosix) spawnSync('taskkill', ['/pid', String(child.pid), '/t', '/f'])
    await stop(child)
  }
})
