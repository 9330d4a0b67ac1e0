import { z } from 'zod'
import { exposureReview } from '../state/exposure.ts'
import { onConnection } from './cluster.ts'
import { command, query } from './defineMethod.ts'

const onFinding = onConnection.extend({ finding: z.string().min(1).max(200) })

export const exposureContract = {
  /**
   * Returns the latest results immediately. Connected nodes that have no recent result are checked in the
   * background.
   */
  review: query(onConnection, exposureReview),
  /** Connects to every node, checks it again and waits for the results. */
  check: command(onConnection, exposureReview),
  dismiss: command(onFinding, exposureReview),
  restore: command(onFinding, exposureReview),
}
