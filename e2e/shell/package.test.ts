// Packs the npm package, installs it in an empty folder and runs its command.
import { execFileSync, spawn } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { ensureBuilt } from '../../scripts/ensureBuilt.ts'

const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-package-'))
const windows = process.platform === 'win32'
const npm = (args: readonly string[], cwd: string): string =>
  execFileSync(windows ? 'npm.cmd' : 'npm', [...args, '--offline', '--loglevel=error'], {
    cwd,
    encoding: 'utf8',
    shell: windows,
  })

beforeAll(async () => {
  await ensureBuilt()
}, 120_000)
afterAll(() => rmSync(folder, { recursive: true, force: true }))

it('installs without any other package, and serves the demo swarm', async () => {
  npm(['pack', '--pack-destination', folder], resolve(import.meta.dirname, '../..'))
  const [archive = ''] = readdirSync(folder)
  const home = join(folder, 'home')
  mkdirSync(home)
  npm(['install', join(folder, archive)], home)
  expect(readdirSync(join(home, 'node_modules')).filter((each) => !each.startsWith('.'))).toEqual([
    'swarmdeck',
  ])

  const command = join(home, 'node_modules', '.bin', windows ? 'swarmdeck.cmd' : 'swarmdeck')
  const child = spawn(
    command,
    ['serve', '--demo', '--port', '0', '--token', 'T', '--data', join(home, 'data')],
    {
      stdio: ['ignore', 'pipe', 'inherit'],
      shell: windows,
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
    child.kill()
  }
})
