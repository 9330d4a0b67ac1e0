import { buffer } from 'node:stream/consumers'
import { beforeEach, expect, test } from 'vitest'
import { definitionWith } from '#testing/backups/definitionFixture.ts'
import { MemoryStorage } from '#testing/backups/memoryStorage.ts'
import { createFileEntry, createTarStream } from '#core/docker/tar.ts'
import { chunksToStream } from '../chunksToStream.ts'
import { DEMO_PASSPHRASE } from '../encryption/demoEncryption.ts'
import { encrypt, readDefinitionManifest } from './definitionFiles.ts'
import { contentPath, seriesFolder } from './definitionPaths.ts'
import { createDefinitionStore, type DefinitionStore } from './definitionStore.ts'

const { signal } = new AbortController()
const series = { swarmId: 'swarm1', stack: null, ruleId: undefined }
const folder = seriesFolder(series)

let storage: MemoryStorage
let store: DefinitionStore
let exports: number
beforeEach(() => {
  storage = new MemoryStorage()
  exports = 0
  const backupStore = { open: async () => storage, passphraseOf: () => DEMO_PASSPHRASE, list: async () => [] }
  store = createDefinitionStore({ backupStore, isEncrypted: () => true, log: () => {} })
})

function exportImage(Layers: string[] = []): AsyncIterable<Uint8Array> {
  exports += 1
  const files = { config: '{}', 'manifest.json': JSON.stringify([{ Config: 'config', Layers }]) }
  return createTarStream(
    Object.entries(files).map(([path, text]) => createFileEntry(path, Buffer.from(text))),
  )
}
const addImage = (imageId = 'a', read = exportImage) =>
  store.addImage('nas', series, { imageId, read }, signal)

async function add(imageIds: string[] = [], changes = {}) {
  const images = []
  for (const image of imageIds) images.push({ image, services: [], archive: await addImage(image) })
  return store.add('nas', definitionWith({ images, ...changes }), { secretValues: true }, signal)
}

const makeEverythingOld = (): void => storage.files.forEach((file) => (file.changedAt = new Date(0)))

test('refuses a manifest of more than 8 MiB', async () => {
  await add()
  const path = storage.paths().find((each) => each.endsWith('.manifest.json')) ?? ''
  storage.onWrite = (_, data) => Buffer.concat([data, Buffer.alloc(8 * 2 ** 20, ' ')])
  await storage.write(path, storage.read(path))
  await expect(readDefinitionManifest(storage, path, signal)).rejects.toMatchObject({
    code: 'backup.damaged',
  })
})

test('encrypts definitions and images', async () => {
  await add(['a'])
  const stored = [...storage.files].flatMap(([path, { data }]) =>
    path.endsWith('.json') ? [] : String(data),
  )
  expect(stored).toEqual(Array(2).fill(expect.stringMatching(/^age-encryption/)))
})

test.each([
  ['definition.json', []],
  ['manifest.json', []],
  ['image.tar', ['a']],
])('fails, and lists no definition, if the destination truncates %s', async (name, images) => {
  storage.onWrite = (path, data) => (path.includes(name) ? data.subarray(0, -2) : data)
  await expect(add(images)).rejects.toMatchObject({ code: expect.stringMatching(/^backup\./) })
  expect(storage.paths().filter((path) => path.includes('.json'))).toEqual([])
})

test('does not return the content of another definition', async () => {
  const [first, second] = [await add(), await add([], { cluster: 'other' })]
  await storage.write(contentPath(first.path), storage.read(contentPath(second.path)))
  await expect(store.read(first, signal)).rejects.toMatchObject({ code: 'backup.damaged' })
})

test('neither stores nor returns an image without its layers', async () => {
  await expect(addImage('a', () => exportImage(['missing']))).rejects.toMatchObject({
    code: 'backup.damaged',
  })
  const { path } = await addImage()
  await storage.write(path, encrypt(exportImage(['missing']), DEMO_PASSPHRASE, signal))
  await expect(buffer(store.readImage('nas', path, signal))).rejects.toMatchObject({ code: 'backup.damaged' })
})

test('reuses an image only if a definition has it, the file exists, and no test found damage', async () => {
  const { path } = await addImage()
  const definition = await add(['a'])
  await addImage()
  expect(exports).toBe(2)
  await storage.remove([path])
  await addImage()
  await store.recordTest(definition, 1, signal)
  await addImage()
  expect(exports).toBe(4)
})

test('removes an image with the last definition that uses it', async () => {
  const [first, second] = [await add(['shared', 'own']), await add(['shared'])]
  const { path: inProgress } = await addImage('new')
  await store.remove('nas', [first.path], signal)
  const expected = [...second.images, contentPath(second.path), second.path, inProgress]
  expect(storage.paths()).toEqual(expected)
})

test.each([
  ['intact', (text: string) => text, 1],
  ['damaged', (text: string) => text.slice(1), 0],
  ['from a newer version', (text: string) => text.replace('"format": 1', '"format": 2'), 0],
])('removes only old leftovers, and none if a manifest is not understood: %s', async (_, change, removed) => {
  const { path } = await add(['a'])
  await storage.write(path, chunksToStream(change(String(await buffer(storage.read(path))))))
  await storage.write(`${folder}/notes.txt`, chunksToStream(''))
  await addImage('leftover')
  makeEverythingOld()
  const before = storage.paths()
  await add()
  expect(before.filter((each) => !storage.files.has(each))).toEqual(
    Array(removed).fill(expect.stringContaining('leftover')),
  )
})

test('reads and removes no file outside the definitions', async () => {
  const { path } = await add()
  const other = 'prod/uploads/a.manifest.json'
  await storage.write(other, storage.read(path))
  await storage.write(contentPath(other), storage.read(contentPath(path)))
  await store.remove('nas', [other], signal)
  expect(storage.files.has(other)).toBe(true)
  await expect(store.read({ destination: 'nas', path: other }, signal)).rejects.toThrow('is not the manifest')
  await expect(buffer(store.readImage('nas', contentPath(path), signal))).rejects.toThrow(
    'is not a saved image',
  )
})

test('keeps the series of stacks apart if they share a folder, and flags a truncated file', async () => {
  const [{ path }] = [await add([], { stack: 'a.b' }), await add([], { stack: 'a_b' })]
  await storage.write(contentPath(path), chunksToStream('short'))
  expect(await store.listSeries('nas', { ...series, stack: 'a.b' }, signal)).toMatchObject([
    { path, fileProblem: 'wrongSize' },
  ])
})
