// Runs the real scripts in a temporary folder.
// @module-tag linux
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, expect, it } from 'vitest'
import { createTarStream } from '#core/docker/tar.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { unpackScript } from './composeScript.ts'
import { inspectRemoteProject } from './inspectRemoteProject.ts'
import { createProjectBundle, type ProjectBundle } from './projectBundle.ts'

const { signal } = new AbortController()
const home = mkdtempSync(join(tmpdir(), 'look-'))
afterEach(() => rmSync(home, { recursive: true, force: true }))

const run = (script: string, input: string | Buffer): string =>
  execFileSync('sh', ['-c', script], {
    input,
    encoding: 'utf8',
    env: { PATH: process.env['PATH'], HOME: home, XDG_DATA_HOME: home },
  })

const project = (files: Readonly<Record<string, string>>): Promise<ProjectBundle> =>
  createProjectBundle(
    {
      files: Object.entries(files).map(([path, text]) => ({ path, text, encoding: 'utf8' as const })),
      compose: ['compose.yaml'],
      env: {},
      profiles: [],
    },
    undefined,
    signal,
  )

async function send(upload: ProjectBundle): Promise<void> {
  const chunks: Uint8Array[] = []
  for await (const chunk of createTarStream(upload.entries)) chunks.push(chunk)
  const input = Buffer.concat(chunks)
  run(unpackScript('shop', input.length, upload.compose), input)
}

const yaml = (tag: string): string => `services:
  db:
    image: redis:${tag}
    command: redis-server --requirepass "\${REDIS_PASSWORD}" --dir "$HOME" --port $PORT
    volumes: ["./redis.conf:/etc/redis.conf:ro"]
`

it('keeps a password in the host’s .env, and lists removed files and unset variables', async () => {
  const host = fakeHost({ run: (script, _, { input }) => ({ stdout: run(script, input) }) })
  const inspect = async (upload: ProjectBundle) =>
    inspectRemoteProject(
      { shell: await host.shell(signal), asRoot: false, preamble: ':' },
      'shop',
      upload,
      signal,
    )
  const first = await project({
    'compose.yaml': yaml('7.2'),
    '.env': 'export REDIS_PASSWORD=hunter22\n',
    'redis.conf': 'appendonly yes\n',
    'old.conf': '',
  })
  expect(await inspect(first)).toEqual({ kept: [], removed: [], unset: ['PORT'] })
  await send(first)

  const text = await project({ 'compose.yaml': yaml('7.4') })
  expect(await inspect(text)).toEqual({
    kept: ['.env', 'old.conf', 'redis.conf'],
    removed: [],
    unset: ['PORT'],
  })
  const more = await project({ 'compose.yaml': yaml('7.4'), 'new.conf': '' })
  expect(await inspect(more)).toEqual({
    kept: ['.env', 'redis.conf'],
    removed: ['old.conf'],
    unset: ['PORT'],
  })
  // An uploaded .env replaces the one on the host.
  const other = await project({ 'compose.yaml': yaml('7.4'), '.env': 'PORT=1' })
  expect((await inspect(other)).unset).toEqual(['REDIS_PASSWORD'])

  await send(text)
  const projectDir = join(home, 'swarmdeck/projects/shop')
  expect(readFileSync(join(projectDir, '.env'), 'utf8')).toContain('hunter22')
  expect(readFileSync(join(projectDir, 'redis.conf'), 'utf8')).toContain('appendonly')
})
