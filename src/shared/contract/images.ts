// Images on all reachable nodes. They are changed through actions.
import { z } from 'zod'
import { imageInventory, newerTag } from '../model/containers/image.ts'
import { onConnection } from './cluster.ts'
import { stream } from './defineMethod.ts'

export const imagesContract = {
  /**
   * Queries each node once, and emits the updated inventory after each response. The stream ends after the
   * last response. Unreachable nodes are listed with the reason.
   * If `sizes` is true, volumes are measured too, which is slow if they are large.
   */
  read: stream('latest', onConnection.extend({ sizes: z.boolean().default(false) }), imageInventory),
  /**
   * Finds newer versions of these images, using the saved registry credentials. Emits after each registry
   * response. Only tags that look like version numbers are checked. Each is checked at most once a day.
   */
  newer: stream(
    'latest',
    onConnection.extend({ images: z.array(z.string().min(1)).max(20_000) }),
    z.array(newerTag),
  ),
}
