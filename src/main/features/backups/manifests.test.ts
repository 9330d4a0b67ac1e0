import { expect, test } from 'vitest'
import { MemoryStorage } from '#testing/backups/memoryStorage.ts'
import { chunksToStream } from './chunksToStream.ts'
import { readManifest } from './manifests.ts'

test('refuses a manifest of more than 1 MiB', async () => {
  const storage = new MemoryStorage()
  const path = 'prod/data/2026-01-01T000000Z.json'
  await storage.write(path, chunksToStream(Buffer.alloc(2 ** 20 + 1)))
  await expect(readManifest(storage, path, new AbortController().signal)).rejects.toThrow('too large')
})
