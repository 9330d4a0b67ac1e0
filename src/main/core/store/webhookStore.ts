// Stores each cluster's webhook URL and the last delivery per repository. The signing secret is stored separately.
import type { DatabaseSync } from 'node:sqlite'
import { webhookDelivery, type WebhookDelivery } from '#shared/model/apps/webhook.ts'
import { withStoreErrors } from './database.ts'

/** All methods throw AppError `store.failed` on SQLite errors. */
export interface WebhookStore {
  /** Empty if not set. */
  address(connectionId: string): string
  setAddress(connectionId: string, address: string): void
  /**
   * Returns the deliveries, newest first. The entry with an empty `repository` is the last delivery that was
   * rejected or ignored.
   */
  deliveries(connectionId: string): Array<{ readonly repository: string; readonly delivery: WebhookDelivery }>
  addDelivery(connectionId: string, repository: string, delivery: WebhookDelivery): void
  forgetDeliveries(connectionId: string): void
}

export const createWebhookStore = (database: DatabaseSync): WebhookStore => ({
  address: (connectionId) =>
    withStoreErrors('read the address of a webhook', () =>
      String(
        database.prepare('SELECT address FROM webhooks WHERE connection_id = ?').get(connectionId)?.[
          'address'
        ] ?? '',
      ),
    ),
  setAddress: (connectionId, address) =>
    withStoreErrors('save the address of a webhook', () => {
      database.prepare('INSERT OR REPLACE INTO webhooks VALUES (?, ?)').run(connectionId, address)
    }),
  deliveries: (connectionId) =>
    withStoreErrors('read the deliveries of a webhook', () =>
      database
        .prepare(
          'SELECT repository, document FROM webhook_deliveries WHERE connection_id = ? ORDER BY rowid DESC',
        )
        .all(connectionId)
        .map(({ repository, document }) => ({
          repository: String(repository),
          delivery: webhookDelivery.parse(JSON.parse(String(document))),
        })),
    ),
  addDelivery: (connectionId, repository, delivery) =>
    withStoreErrors('save a webhook delivery', () => {
      database
        .prepare('INSERT OR REPLACE INTO webhook_deliveries VALUES (?, ?, ?)')
        .run(connectionId, repository, JSON.stringify(delivery))
    }),
  forgetDeliveries: (connectionId) =>
    withStoreErrors('delete the webhook deliveries', () => {
      database.prepare('DELETE FROM webhook_deliveries WHERE connection_id = ?').run(connectionId)
    }),
})
