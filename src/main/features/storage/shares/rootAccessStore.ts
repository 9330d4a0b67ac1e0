// Stores whether an NFS export let root change file owners in its last test. A preview cannot run that test.
import { posix } from 'node:path'
import type { DatabaseSync } from 'node:sqlite'
import { z } from 'zod'
import type { Share, ShareTestLine } from '#shared/model/data/networkShare.ts'
import { locationOf } from '#shared/storage/shareLocation.ts'
import { shareOptions } from '#shared/storage/shareOptions.ts'
import { storedDocument } from '#core/store/database.ts'

const MAX_RESULTS = 500
const results = z.array(z.tuple([z.string(), z.boolean()]))

/** An export's options can differ between clients, so each connection has its own results. */
const toKey = (connectionId: string, location: string): string =>
  `${connectionId} ${location.replace(/\/$/, '')}`

export function createRootAccessStore(database: DatabaseSync) {
  const document = storedDocument(database, 'share test results', results)
  return {
    record(
      connectionId: string,
      share: Share,
      lines: ReadonlyArray<Pick<ShareTestLine, 'outcome' | 'rootSquash'>>,
    ): void {
      const location = locationOf(shareOptions(share))
      const mounted = lines.filter(
        ({ outcome }) => outcome === 'ok' || outcome === 'not-writable' || outcome === 'not-readable',
      )
      // The test of a read-only mount does not try chown.
      if (share.kind !== 'nfs' || share.readOnly || location === null || mounted.length === 0) return
      const allowsRoot = mounted.every(({ outcome, rootSquash }) => outcome === 'ok' && rootSquash !== true)
      document.write(
        [...new Map(document.read()).set(toKey(connectionId, location), allowsRoot)].slice(-MAX_RESULTS),
      )
    },
    /** Also true for a folder directly in the tested export. A deeper path may belong to another export. */
    allowsRoot(connectionId: string, options: Readonly<Record<string, string>>): boolean {
      const key = toKey(connectionId, locationOf(options) ?? '')
      const known = new Map(document.read())
      return known.get(key) ?? known.get(posix.dirname(key)) ?? false
    },
  }
}
export type RootAccessStore = ReturnType<typeof createRootAccessStore>
