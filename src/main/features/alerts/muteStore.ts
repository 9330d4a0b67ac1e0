// Stores the mutes of problems. A problem can be muted before it has an alert, which then inherits the mute.
import type { DatabaseSync } from 'node:sqlite'
import { z } from 'zod'
import { NO_CLUSTER } from '#shared/state/alert.ts'
import { storedDocument } from '#core/store/database.ts'
import { listKeysOfMute } from './problemKey.ts'

const mutes = z.array(z.object({ connectionId: z.string(), key: z.string(), until: z.string() }))

export function createMuteStore(database: DatabaseSync) {
  const document = storedDocument(database, 'muted problems', mutes)
  const list = () => document.read() ?? []
  return {
    list,
    /** The end of each mute, by problem key. A problem of Swarmdeck itself can be muted in any cluster. */
    read: (connectionId: string): ReadonlyMap<string, string> =>
      new Map(
        list()
          .filter((each) => connectionId === NO_CLUSTER || each.connectionId === connectionId)
          .flatMap(({ key, until }) => listKeysOfMute(key).map((each) => [each, until])),
      ),
    set: (connectionId: string, keys: ReadonlySet<string>, until: string | null): void => {
      const replaced = new Set([...keys].flatMap(listKeysOfMute))
      document.write([
        ...list().filter((each) => each.connectionId !== connectionId || !replaced.has(each.key)),
        ...(until === null ? [] : [...keys].map((key) => ({ connectionId, key, until }))),
      ])
    },
  }
}
