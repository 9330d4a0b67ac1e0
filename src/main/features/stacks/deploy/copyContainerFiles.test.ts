import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { pack } from 'tar-stream'
import { expect, it, onTestFinished } from 'vitest'
import { errorResponse, fakeEngine } from '#testing/engine/fakeEngine.ts'
import { stub } from '#testing/stub.ts'
import { tarEntries } from '#core/docker/tarEntries.ts'
import type { Host } from '#core/hosts/host.ts'
import { copyContainerFiles } from './copyContainerFiles.ts'

const CREATED_MS = 1_000_000
type Files = Readonly<Record<string, string>>

/** A file with the content `image` is unchanged. */
function toArchive(files: Files) {
  const tar = pack()
  for (const [name, text] of Object.entries(files))
    tar.entry({ name: `up/${name}`, mtime: new Date(text === 'image' ? 0 : 2 * CREATED_MS) }, text)
  tar.finalize()
  return buffer(tar)
}

interface Volume {
  readonly files: Files
  readonly isOlder?: boolean
  readonly isMounted?: boolean
}

/** Returns the names that the volume gets. */
async function copy(containers: Readonly<Record<string, Files>>, volume?: Volume, failsUpload = false) {
  const names: string[] = []
  const fake = await fakeEngine(async ({ method, path, body }) => {
    const [, kind, id = '', part] = path.split('/')
    const files = containers[id] ?? volume?.files ?? {}
    if (kind === 'volumes')
      return volume
        ? { body: { CreatedAt: new Date(volume.isOlder ? 0 : 2 * CREATED_MS).toISOString() } }
        : errorResponse(404, 'no such volume')
    if (id === 'json') return { body: volume?.isMounted ? [{}] : [] }
    if (part === 'changes')
      return {
        body: Object.keys(files).flatMap((name) =>
          files[name] === 'image' ? [] : { Path: `/up/${name}`, Kind: 1 },
        ),
      }
    if (method === 'GET') return { body: await toArchive(files) }
    if (method === 'PUT' && failsUpload) return errorResponse(500, 'no space left on device')
    if (method === 'PUT')
      for await (const entry of tarEntries(Readable.from([Buffer.from(String(body))]), new Set()))
        names.push(entry.path.slice(3))
    return { body: { Id: 'helper' } }
  })
  onTestFinished(() => fake.close())
  await copyContainerFiles(
    {
      mount: { Type: 'volume', Source: 'up' },
      target: '/up',
      image: 'web',
      nodeId: 'n1',
      nested: ['/up/mounted'],
    },
    Object.keys(containers).map((containerId) => stub({ nodeId: 'n1', containerId, createdMs: CREATED_MS })),
    {
      origins: new Map(),
      tools: stub({
        logins: async () => null,
        nodeHost: async () => stub<Host>({ engine: async () => fake.engine }),
      }),
    },
    new AbortController().signal,
  )
  return names
}

it('copies neither the old image’s files nor another mount', async () => {
  expect(await copy({ c1: { a: 'new', logo: 'image', 'mounted/key': 'secret' } })).toEqual(['a'])
})

it('keeps a database with its own log', async () => {
  const containers = {
    c1: { 'a.db': 'image', 'a.db-wal': 'log' },
    c2: { 'a.db': 'rows', 'a.db-journal': 'log' },
  }
  expect(await copy(containers)).toEqual(['a.db', 'a.db-wal', 'from-c2.a.db', 'from-c2.a.db-journal'])
})

it.each([{ isOlder: true }, { isMounted: true }])(
  'replaces no file of a volume that was used: %o',
  async (volume) => {
    const files = { a: 'volume', same: 'same' }
    expect(await copy({ c1: { a: 'container', b: 'b', same: 'same' } }, { ...volume, files })).toEqual([
      'from-c1.a',
      'b',
    ])
  },
)

it('replaces the files of an interrupted copy', async () => {
  expect(await copy({ c1: { a: 'whole' } }, { files: { a: 'wh' } })).toEqual(['a'])
})

it('fails if the volume rejects the files', async () => {
  await expect(copy({ c1: { a: 'a' } }, undefined, true)).rejects.toThrow('no space left')
})
