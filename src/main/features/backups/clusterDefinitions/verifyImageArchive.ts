// Checks that the output of `docker save` is a whole image. Docker reports success before the export finishes.
// The containerd store also exports an image without its layers if it has one of them only in unpacked form.
import { PassThrough } from 'node:stream'
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import { tryParseJson } from '#core/platform/tryParseJson.ts'
import { tarEntries } from '#core/docker/tarEntries.ts'

const TAR_END = Buffer.alloc(1024)
/** Both image stores write this file. It lists the files for the platform of the exporting node. */
const MANIFEST_PATH = 'manifest.json'
const manifestSchema = z.array(z.object({ Config: z.string(), Layers: z.array(z.string()).nullish() })).min(1)

/**
 * Passes the archive through. The last chunk is held back until the check has passed, so that Docker never
 * loads an incomplete image.
 * @throws AppError `backup.damaged` if the archive is truncated, or lacks the image's config or a layer
 */
export async function* verifyImageArchive(archive: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const copy = new PassThrough()
  const isComplete = hasAllFiles(copy).catch(() => false)
  // An invalid archive stops the parser, and a pending write would then never finish.
  let hasParserStopped = false
  let resume = (): void => {}
  void isComplete.finally(() => {
    hasParserStopped = true
    resume()
  })
  let heldChunk: Uint8Array | undefined
  let tail = Buffer.alloc(0)
  try {
    for await (const chunk of archive) {
      if (hasParserStopped) break
      if (chunk.length === 0) continue
      await new Promise<void>((resolve) => {
        resume = resolve
        copy.write(chunk, () => resolve())
      })
      if (heldChunk !== undefined) yield heldChunk
      heldChunk = chunk
      tail = Buffer.concat([tail, chunk.subarray(-TAR_END.length)]).subarray(-TAR_END.length)
    }
  } finally {
    copy.end()
  }
  if (heldChunk === undefined || !tail.equals(TAR_END) || !(await isComplete))
    throw new AppError('backup.damaged', 'Docker exported the image without all of its layers.', {
      hint: 'Build or load the image again, then make a new backup.',
    })
  yield heldChunk
}

async function hasAllFiles(archive: AsyncIterable<Uint8Array>): Promise<boolean> {
  const files = new Map<string, string | null>()
  for await (const { path, text } of tarEntries(archive, new Set([MANIFEST_PATH]))) files.set(path, text)
  return manifestSchema
    .parse(tryParseJson(files.get(MANIFEST_PATH) ?? ''))
    .every(({ Config, Layers }) => [Config, ...(Layers ?? [])].every((path) => files.has(path)))
}
