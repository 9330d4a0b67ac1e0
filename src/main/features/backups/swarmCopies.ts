// One caller's view of the stored backups. It tags new backups with the swarm and the rule, and restricts
// cluster-scoped tokens to this swarm's backups.
import type { Caller } from '../../../shared/contract/index.ts'
import { AppError } from '../../../shared/errors.ts'
import { keepRule, type KeepRule } from '../../../shared/model/backup.ts'
import type { Log } from '../../core/deps.ts'
import type { BackupStore, Copies, CopyRef, KeptCopy } from './copies.ts'
import { belongsTo, dataIdOfCopy, type Swarm } from './identity.ts'
import { failedTest, folderOf, holdsNothing } from './manifests.ts'
import { expiredBackups } from './retention.ts'

interface Deps {
  readonly store: BackupStore
  /** A function, because the swarm id is known only once the connection is up. */
  readonly swarm: () => Swarm
  readonly log: Log
  readonly now?: () => Date
}

const RECORD_TIMEOUT_MS = 30_000

export function swarmCopies(
  { store, swarm, log, now = () => new Date() }: Deps,
  { access, ruleId }: Caller,
): Copies {
  const isRestricted = (access?.clusters ?? null) !== null
  const onlyOwn = (copies: readonly KeptCopy[]): KeptCopy[] => {
    const current = swarm()
    return copies.filter((copy) => belongsTo(copy, current))
  }
  const isOwn = (copy: KeptCopy): boolean => belongsTo(copy, swarm())
  const listOwn: Copies['listOwn'] = async (destination, signal) =>
    onlyOwn(await store.list(destination, signal))
  const find: Copies['find'] = async (copy, signal) => {
    const found = await store.find(copy, signal)
    if (!isRestricted || isOwn(found)) return found
    throw new AppError(
      'access.denied',
      `This is not a backup of ${swarm().name}, and your token is limited to specific clusters.`,
    )
  }
  const checkAccess = async (copy: CopyRef, signal: AbortSignal): Promise<void> => {
    if (isRestricted) await find(copy, signal)
  }
  const sameData = (copies: readonly KeptCopy[], copy: KeptCopy): KeptCopy[] =>
    onlyOwn(copies).filter(
      (each) => each.destination === copy.destination && dataIdOfCopy(each) === dataIdOfCopy(copy),
    )
  const effectiveKeep = (keep: KeepRule | undefined): KeepRule | undefined =>
    keep ?? (ruleId === undefined ? undefined : keepRule.parse({}))

  return {
    isOwn,
    find,
    listOwn,
    list: (destination, signal) =>
      isRestricted ? listOwn(destination, signal) : store.list(destination, signal),
    seriesOf: (copy) => sameData(store.known(), copy),
    add: async (destination, copy, data, signal) => {
      const { swarmId, name } = swarm()
      if (swarmId === undefined)
        throw new AppError('connection.notConnected', `The swarm id of ${name} is not known yet.`)
      const ids = { swarmId, dataId: dataIdOfCopy(copy), ...(ruleId === undefined ? {} : { ruleId }) }
      return store.add(destination, { ...copy, ...ids }, data, signal)
    },
    async *read(copy, signal) {
      await checkAccess(copy, signal)
      yield* store.read(copy, signal)
    },
    remove: async (copies, signal) => {
      for (const copy of copies) await checkAccess(copy, signal)
      await store.remove(copies, signal)
    },
    wouldDelete: async (destination, dataIds, requested, signal) => {
      const keep = effectiveKeep(requested)
      if (keep === undefined) return []
      const byData = Map.groupBy(await listOwn(destination, signal), dataIdOfCopy)
      return [...new Set(dataIds)].flatMap((dataId) => {
        const series = byData.get(dataId) ?? []
        if (series[0] === undefined) return []
        // Assumes a healthy backup of the same size. Any other outcome deletes less.
        const { tested: _, fileProblem: __, empty: ___, ...newest } = series[0]
        const next = { ...newest, dataId, ruleId, createdAt: now().toISOString() }
        return expiredBackups([next, ...series], ruleId, keep, now())
      })
    },
    prune: async (added, requested, signal) => {
      const keep = effectiveKeep(requested)
      if (keep === undefined) return []
      // A series spans several folders after a connection or a share's volume was renamed.
      const folders = [added, ...sameData(store.known(), added)].map(({ path }) => folderOf(path))
      const series = sameData(await store.listFolders(added.destination, folders, signal), added)
      // If another run overlapped, the new backup is not the newest of its series.
      const expired = expiredBackups(series, ruleId, keep, now()).filter(({ path }) => path !== added.path)
      await store.remove(expired, signal)
      return expired
    },
    recordLoad: async (copy, result) => {
      const at = now().toISOString()
      const tested =
        'holds' in result ? { at, passed: true, detail: result.holds } : failedTest(result.error, at)
      if (tested === null) return
      const signal = AbortSignal.timeout(RECORD_TIMEOUT_MS)
      try {
        await checkAccess(copy, signal)
        await store.amend(copy, { tested, ...(holdsNothing(tested.detail) ? { empty: true } : {}) }, signal)
      } catch (error) {
        log('warn', 'The result of a restore could not be recorded', {
          path: copy.path,
          error: String(error),
        })
      }
    },
  }
}
