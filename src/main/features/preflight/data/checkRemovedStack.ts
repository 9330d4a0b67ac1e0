// Volumes outlast their stack, so a new service is compared with the removed service whose place it takes.
import { databaseStorage } from '#shared/databases/databaseStorage.ts'
import { readCleanMounts, nodeNames } from '../../services/index.ts'
import { asDataLoss, warning, type Check, type PreflightProblem } from '../check.ts'
import { describeIgnoredVariables } from '../databases/checkDatabasePassword.ts'
import { addressOf, isDisposable, mountAt } from './dataRisk.ts'
import { dataMounts } from './inspectLocalData.ts'

export const checkRemovedStack: Check = async (services, { readVolumes, nodes }) => {
  const mounted = services.flatMap(({ after }) => readCleanMounts(after).map(({ Source }) => Source))
  const candidates = services.flatMap(({ name, after, predecessor }) => {
    if (predecessor === undefined) return []
    const swaps = dataMounts(readCleanMounts(predecessor.spec)).flatMap((used) => {
      const next = mountAt(readCleanMounts(after), used.Target)
      const isHarmless =
        mounted.includes(used.Source) ||
        isDisposable(after, used.Target) ||
        (next && addressOf(used) !== null && addressOf(used) === addressOf(next))
      return used.Type === 'volume' && next?.Type === 'volume' && !isHarmless ? { used, next } : []
    })
    const volume = databaseStorage(after)?.mount?.source
    const keepsDatabase = volume !== undefined && volume === databaseStorage(predecessor.spec)?.mount?.source
    const ignored = keepsDatabase ? describeIgnoredVariables(name, after, predecessor.changedVariables) : null
    return { name, swaps, ignored, volume: ignored ? [volume ?? ''] : [] }
  })
  const names = candidates.flatMap(({ swaps, volume }) => [
    ...volume,
    ...swaps.flatMap(({ used, next }) => [used.Source, next.Source]),
  ])
  if (names.length === 0) return []
  const found = await readVolumes(names, undefined)
  const findHolders = (volume: string): string[] =>
    [...found].flatMap(([id, volumes]) => (volumes.some(({ name }) => name === volume) ? id : []))
  return candidates.flatMap(({ name, swaps, ignored, volume }) => [
    ...(ignored && volume.flatMap(findHolders).length > 0 ? [ignored] : []),
    ...swaps.flatMap(({ used, next }): PreflightProblem | [] => {
      const holders = findHolders(used.Source)
      if (holders.length === 0 || findHolders(next.Source).length > 0) return []
      const problem = warning(
        'plan.dataRenamed',
        name,
        `${name} would mount ${next.Source ? `the new volume ${next.Source}` : 'an anonymous volume'} at ${next.Target}, without the data in ${used.Source} on ${nodeNames(holders, nodes)}.`,
        `To keep the data, set “name: ${used.Source}” for the volume in the file. If you no longer need the data, remove ${used.Source}.`,
      )
      return asDataLoss(problem, { volumes: [used.Source] })
    }),
  ])
}
