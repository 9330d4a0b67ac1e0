// The webhook of each cluster, without its secret: where it is reached, and the last delivery about each repository.
import type { DatabaseSync } from 'node:sqlite'
import { webhookDelivery, type WebhookDelivery } from '../../../shared/model/webhook.ts'
import { inStore } from './database.ts'

/** All throw `store.failed` where SQLite does. */
export interface WebhookBook {
  /** Empty where none was set. */
  address(connectionId: string): string
  setAddress(connectionId: string, address: string): void
  /** Newest first. `repository` is empty for the last one that was refused or ignored. */
  deliveries(connectionId: string): Array<{ readonly repository: string; readonly delivery: WebhookDelivery }>
  addDelivery(connectionId: string, repository: string, delivery: WebhookDelivery): void
  forgetDeliveries(connectionId: string): void
}

export const webhookBook = (database: DatabaseSync): WebhookBook => ({
  address: (connectionId) =>
    inStore('read the address of a webhook', () =>
      String(
        database.prepare('SELECT address FROM webhooks WHERE connection_id = ?').get(connectionId)?.[
          'address'
        ] ?? '',
      ),
    ),
  setAddress: (connectionId, address) =>
    inStore('save the address of a webhook', () => {
      database.prepare('INSERT OR REPLACE INTO webhooks VALUES (?, ?)').run(connectionId, address)
    }),
  deliveries: (connectionId) =>
    inStore('read the deliveries of a webhook', () =>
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
    inStore('save a delivery of a webhook', () => {
      database
        .prepare('INSERT OR REPLACE INTO webhook_deliveries VALUES (?, ?, ?)')
        .run(connectionId, repository, JSON.stringify(delivery))
    }),
  forgetDeliveries: (connectionId) =>
    inStore('forget the deliveries of a webhook', () => {
      database.prepare('DELETE FROM webhook_deliveries WHERE connection_id = ?').run(connectionId)
    }),
})
