// Runs `docker load` through the Docker API, and finds its errors.
import type { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { getPath, textOf } from '#shared/util/json.ts'
import type { Engine } from '../docker/engine.ts'
import { tryParseJson } from '../platform/tryParseJson.ts'

/** Returns the text that `docker load` would print. It does not throw if the load fails, so check it with `findLoadError`. */
export async function loadImageArchive(engine: Engine, body: Readable, stop: AbortSignal): Promise<string> {
  const failed = new AbortController()
  const abortSignal = AbortSignal.any([stop, failed.signal])
  body.once('error', (error) => failed.abort(error))
  try {
    const output = await text(await engine.docker.loadImage(body, { quiet: true, abortSignal }))
    return output
      .split('\n')
      .map((line) => tryParseJson(line))
      .map((message) => {
        const error = textOf(getPath(message, 'error'))
        return error === '' ? textOf(getPath(message, 'stream')) : `Error: ${error}\n`
      })
      .join('')
  } catch (error) {
    failed.signal.throwIfAborted()
    throw error
  } finally {
    body.destroy()
  }
}

/** The request succeeds even if the load fails, or if the containerd store cannot unpack a layer. */
export const findLoadError = (output: string): string | undefined =>
  /^Error(?: unpacking image \S+)?: (.+)/m.exec(output)?.[1]
