// Runs the real scripts in a temporary folder.
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, expect, it } from 'vitest'
import { tarOf } from '../../core/docker/tar.ts'
import { fakeHost } from '../../../testing/docker/fakeHost.ts'
import { unpackScript } from './composeScript.ts'
import { lookThere } from './lookThere.ts'
import { projectOf, type Project } from './project.ts'

const { signal } = new AbortController()
const home = mkdtempSync(join(tmpdir(), 'look-'))
afterEach(() => rmSync(home, { recursive: true, force: true }))

const run = (script: string, input: string | Buffer): string =>
  execFileSync('sh', ['-c', script], {
    input,
    encoding: 'utf8',
    env: { PATH: process.env['PATH'], HOME: home, XDG_DATA_HOME: home },
  })

const project = (files: Readonly<Record<string, string>>): Promise<Project> =>
  projectOf(
    {
      files: Object.entries(files).map(([path, text]) => ({ path, text, encoding: 'utf8' as const })),
      compose: ['compose.yaml'],
      env: {},
      profiles: [],
    },
    undefined,
    signal,
  )

async function send(given: Project): Promise<void> {
  const pieces: Uint8Array[] = []
  for await (const piece of tarOf(given.entries)) pieces.push(piece)
  const input = Buffer.concat(pieces)
  run(unpackScript('shop', input.length, given.compose), input)
}

const yaml = (tag: string): string => `services:
  db:
    image: redis:${tag}
    command: redis-server --requirepass "\${REDIS_PASSWORD}" --dir "$HOME" --port $PORT
    volumes: ["./redis.conf:/etc/redis.conf:ro"]
`

it('keeps a password in the host’s .env, and lists removed files and unset variables', async () => {
  const host = fakeHost({ run: (script, _, { input }) => ({ stdout: run(script, input) }) })
  const look = async (given: Project) =>
    lookThere({ shell: await host.shell(signal), asRoot: false, preface: ':' }, 'shop', given, signal)
  const first = await project({
    'compose.yaml': yaml('7.2'),
    '.env': 'export REDIS_PASSWORD=hunter22\n',
    'redis.conf': 'appendonly yes\n',
    'old.conf': '',
  })
  expect(await look(first)).toEqual({ stay: [], go: [], unset: ['PORT'] })
  await send(first)

  const text = await project({ 'compose.yaml': yaml('7.4') })
  expect(await look(text)).toEqual({ stay: ['.env', 'old.conf', 'redis.conf'], go: [], unset: ['PORT'] })
  const more = await project({ 'compose.yaml': yaml('7.4'), 'new.conf': '' })
  expect(await look(more)).toEqual({ stay: ['.env', 'redis.conf'], go: ['old.conf'], unset: ['PORT'] })
  // An uploaded .env replaces the one on the host.
  const other = await project({ 'compose.yaml': yaml('7.4'), '.env': 'PORT=1' })
  expect((await look(other)).unset).toEqual(['REDIS_PASSWORD'])

  await send(text)
  const at = join(home, 'swarmdeck/projects/shop')
  expect(readFileSync(join(at, '.env'), 'utf8')).toContain('hunter22')
  expect(readFileSync(join(at, 'redis.conf'), 'utf8')).toContain('appendonly')
})
