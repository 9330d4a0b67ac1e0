// Runs the scripts in the local shell.
import { randomBytes } from 'node:crypto'
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { localDeps } from '#testing/docker/hostFixture.ts'
import { bodiesByPath, fakeEngine, type FakeEngine } from '#testing/engine/fakeEngine.ts'
import type { Host } from '#core/hosts/host.ts'
import { openHost } from '#core/hosts/openHost.ts'
import { measureHostPath, parseSizes } from './measureHostPath.ts'

const MIB = 2 ** 20
const { signal } = new AbortController()

describe('measuring a host path', { tags: 'linux' }, () => {
  let root = ''
  let host: Host
  let docker: FakeEngine
  beforeAll(async () => {
    // Unlike /tmp, this folder is not in memory, which would make it a system path.
    root = realpathSync(mkdtempSync('/var/tmp/swarmdeck-sizes-'))
    for (const [path, mib] of [
      ["data/team's media/film", 3],
      ['data/docs/note', 1],
      ['private/keys/key', 8],
      ['external/file', 2],
      ['blog/file', 1],
    ] as const) {
      mkdirSync(join(root, path, '..'), { recursive: true })
      writeFileSync(join(root, path), randomBytes(mib * MIB))
    }
    symlinkSync(join(root, 'private'), join(root, 'data/link'))
    symlinkSync(join(root, 'data'), join(root, 'alias'))
    symlinkSync('/etc', join(root, 'system'))
    const local = openHost(localDeps(root))({ kind: 'local', socket: join(root, 'no.sock') }, { hops: [] })
    const bind = (Name: string) => ({
      Name,
      Driver: 'local',
      Options: { type: 'none', o: 'bind', device: join(root, Name) },
    })
    docker = await fakeEngine(
      bodiesByPath({
        '/containers/json': [
          {
            Id: 'blog',
            Mounts: [
              { Type: 'bind', Source: join(root, 'blog'), RW: true },
              { Type: 'bind', Source: join(root, 'private'), RW: false },
            ],
          },
        ],
        '/volumes': { Volumes: [bind('external'), bind('private')] },
      }),
    )
    host = Object.assign(local, { engine: async () => docker.engine })
  })
  afterAll(async () => {
    await docker.close()
    rmSync(root, { recursive: true })
  })

  async function measure(path: string) {
    const written = [...['data', 'alias', 'system', 'missing'].map((each) => join(root, each)), 'external']
    const data = { written, hostPaths: [], localVolumes: ['external'], readOnlyPaths: ['/'] }
    const { bytes, subfolders } = await measureHostPath(host, `${root}/${path}`, [{ data }], signal)
    const toMib = (size: number | null) => (size === null ? null : Math.round(size / MIB))
    return [toMib(bytes), ...subfolders.map((each) => `${each.name} ${toMib(each.bytes)}`)]
  }

  it.each([
    ['data', [4, "team's media 3", 'docs 1']],
    ['alias/', [4, "team's media 3", 'docs 1']],
    ["data/team's media", [3]],
    ['data/docs/note', [1]],
    ['external', [2]],
    ['blog', [1]],
    ['missing', [null]],
  ])('measures %s as %j MiB', async (path, expected) => expect(await measure(path)).toEqual(expected))

  it.each(['private', 'data/../private', 'data/link', 'data/link/keys', 'data/link/missing', 'system'])(
    'refuses %s',
    (path) => expect(measure(path)).rejects.toMatchObject({ code: 'input.invalid' }),
  )
})

it('lists the subfolders that `du` did not reach first, and trusts no size if access was denied', () => {
  expect(parseSizes('8\t./docs\n./docs\n./media\n', true)).toEqual({
    bytes: null,
    subfolders: [
      { name: 'media', bytes: null },
      { name: 'docs', bytes: 8192 },
    ],
  })
  expect(parseSizes('12\t.\n8\t./docs\n./docs\n', false)).toEqual({
    bytes: null,
    subfolders: [{ name: 'docs', bytes: null }],
  })
})
