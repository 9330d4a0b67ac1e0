// Earlier releases copied quiet hours to the host without their time zone. The host does not know the user's
// zone, so the desktop app adds it, instead of a database migration on the host.
import { isDeepStrictEqual } from 'node:util'
import type { Client } from '#shared/contract/index.ts'
import type { AlertChannel } from '#shared/state/alert.ts'
import type { AlertStore } from '../../../alerts/index.ts'
import { withTimeZone } from '../../moveAlerts.ts'

interface HostChannels {
  readonly channels: readonly AlertChannel[]
  readonly pairs: ReadonlyArray<{ readonly localId: string; readonly remoteId: string }>
}

/** Skips the hours that were edited on the host. */
export async function migrateQuietHours(
  client: Client,
  { channels, pairs }: HostChannels,
  localStore: AlertStore,
): Promise<void> {
  for (const { localId, remoteId: id } of pairs) {
    const hours = channels.find((each) => each.id === id)?.quiet
    if (!hours || hours.timeZone !== undefined) continue
    const local = localStore.settings().channels.find((each) => each.id === localId)
    if (isDeepStrictEqual(local?.quiet, hours))
      await client.alerts.setQuietHours({ id, quiet: withTimeZone(hours) })
  }
}
