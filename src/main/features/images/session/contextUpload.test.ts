// Plays BuildKit's side of the file sync. contextUpload.lab.ts has the real builder.
import { randomUUID } from 'node:crypto'
import { PassThrough } from 'node:stream'
import protobuf from 'protobufjs/minimal.js'
import { expect, test } from 'vitest'
import { applyIgnoreFile, contextFromFiles, type BuildContext } from '../buildContext.ts'
import { ContextUpload } from './contextUpload.ts'
import { decodeFields } from './protobufFields.ts'

const [STAT, REQUEST, DATA, FINISH] = [0, 1, 2, 3]
const toContext = (files: Record<string, string>) =>
  contextFromFiles(Object.entries(files).map(([path, text]) => ({ path, text, encoding: 'utf8' })))

async function startUpload(whole: BuildContext, cacheKey = randomUUID(), isRetry = false) {
  const context = await applyIgnoreFile(whole, 'Dockerfile')
  return new ContextUpload({ context, dockerfile: 'Dockerfile', cacheKey, node: 'node1' }, () => {}, isRetry)
}

/** Requests every listed file, as a builder without a cache does. Returns the contents by path. */
async function download(upload: ContextUpload, folder: string, ...followpaths: string[]) {
  const headers: Record<string, string[]> = { 'dir-name': [folder], followpaths }
  const requests = new PassThrough({ objectMode: true })
  const request = (type: number, id = 0) =>
    requests.write(Buffer.from(new protobuf.Writer().uint32(8).uint32(type).uint32(24).uint32(id).finish()))
  const toText = (bytes: unknown) => (bytes instanceof Uint8Array ? Buffer.from(bytes).toString() : '')
  const files: Array<[string, string]> = []
  let received = 0
  await upload.serve({
    metadata: (name) => headers[name] ?? [],
    messages: (async function* () {
      yield* requests
    })(),
    send: async (message) => {
      const {
        1: [type] = [],
        2: [stat] = [],
        3: [id] = [],
        4: [data] = [],
      } = decodeFields(Buffer.from(message))
      if (stat instanceof Uint8Array) files.push([toText(decodeFields(Buffer.from(stat))[1]?.[0]), ''])
      else if (type === STAT) for (const index of files.keys()) request(REQUEST, index)
      const file = files[Number(id)]
      if (type !== DATA || file === undefined) return
      if (data !== undefined) file[1] += toText(data)
      else if (++received === files.length) request(FINISH)
    },
  })
  return Object.fromEntries(files)
}

const files = { Dockerfile: 'FROM scratch', '.dockerignore': 'Dockerfile*', page: 'one' }

test('an older builder’s separate request for .dockerignore does not restart the build', async () => {
  const upload = await startUpload(toContext(files))
  expect(await download(upload, 'context', '.dockerignore')).toEqual({ '.dockerignore': 'Dockerfile*' })
  expect(await download(upload, 'context')).toMatchObject({ page: 'one' })
  expect(upload.needsRetry).toBe(false)
})

test('a node that has lost its copy causes one retry, however often it requests the context', async () => {
  const key = randomUUID()
  for (const isRetry of [false, true]) {
    const upload = await startUpload(toContext(files), key, isRetry)
    await download(upload, 'context')
    await download(upload, 'context')
    expect(upload.needsRetry).toBe(!isRetry)
  }
})

test('an ignored Dockerfile is built, but is not part of the context', async () => {
  const upload = await startUpload(toContext(files))
  expect(await download(upload, 'dockerfile')).toMatchObject({ Dockerfile: 'FROM scratch' })
  expect(Object.keys(await download(upload, 'context'))).toEqual(['.dockerignore', 'page'])
})

test('a Dockerfile that is a link is sent with the content of its target', async () => {
  const context = toContext({ 'Dockerfile.prod': 'FROM prod', '.dockerignore': 'Dockerfile*' })
  const link = {
    path: 'Dockerfile',
    mode: 0o777,
    content: { kind: 'link', target: './Dockerfile.prod' },
  } as const
  const upload = await startUpload({ ...context, entries: [link, ...context.entries] })
  expect(await download(upload, 'dockerfile')).toMatchObject({ Dockerfile: 'FROM prod' })
  expect(Object.keys(await download(upload, 'context'))).toEqual(['.dockerignore'])
})
