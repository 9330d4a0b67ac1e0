import { z } from 'zod'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { ActionContext } from '../actions/defineAction.ts'
import { inspectImage } from '../docker/api/images.ts'
import type { Engine } from '../docker/engine.ts'
import { list, parseRecord } from '../docker/fieldSchemas.ts'

const LOOKUP_TIMEOUT_MS = 15_000

const imageRecord = z.object({ Id: z.string(), RepoDigests: list(z.string()) })
export type FoundImage = z.infer<typeof imageRecord> & { readonly engine: Engine; readonly nodeId: string }

/** Looks up the image on each node in turn and returns the first match. Skips nodes that do not respond. */
export async function findImage(
  image: string,
  nodeIds: Iterable<string>,
  context: ActionContext,
): Promise<FoundImage | null> {
  const subject = `image ${image}`
  for (const nodeId of nodeIds) {
    const signal = withTimeout(context.signal, LOOKUP_TIMEOUT_MS)
    try {
      const engine = await (await context.tools.nodeHost(nodeId, signal)).engine(signal)
      const raw = await inspectImage(engine, image, signal)
      return { ...parseRecord(imageRecord, raw, subject), engine, nodeId }
    } catch {
      context.signal.throwIfAborted()
    }
  }
  return null
}
