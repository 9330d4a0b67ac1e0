// App previews, and the webhook that reports new commits. Previews are changed through actions.
import { z } from 'zod'
import { previewReport, previewShares, pullRequest } from '../model/apps/appPreview.ts'
import { publicAddress, webhook } from '../model/apps/webhook.ts'
import { onConnection } from './cluster.ts'
import { command, query } from './defineMethod.ts'

const onApp = onConnection.extend({ app: z.string() })

export const previewsContract = {
  /**
   * Lists the branches and pull requests that can be previewed. Can throw AppError `engine.notFound` or
   * a `git.*` error.
   */
  offers: query(
    onApp,
    z.object({
      /** Excludes the app's own branch. */
      branches: z.array(z.string()),
      /** Open pull requests, newest first. */
      pullRequests: z.array(pullRequest),
      /** Why pull requests could not be read. Null on success. */
      problem: z.string().nullable(),
    }),
  ),
  /** The result of the last check of the app's repository. */
  report: query(onApp, previewReport),
  /** Lists the resources that a preview currently shares with its app. Can throw AppError `engine.notFound`. */
  shares: query(onApp, previewShares),
}

export const webhooksContract = {
  /**
   * Returns the webhook's state and recent deliveries. If `repository` is set, accepted deliveries for other
   * repositories are left out.
   */
  get: query(onConnection.extend({ repository: z.string().optional() }), webhook),
  /** Null if the webhook is turned off. */
  secret: query(onConnection, z.object({ secret: z.string().nullable() }), { role: 'operator' }),
  /** Turns the webhook on with a new secret. The previous secret stops working. */
  renew: command(onConnection, z.object({ secret: z.string() })),
  turnOff: command(onConnection, z.void()),
  setAddress: command(onConnection.extend({ address: publicAddress }), z.void()),
}
