import { isUsable } from '../../../../shared/model/backup.ts'
import type { ClusterDefinition } from '../../../../shared/model/clusterDefinition.ts'
import type { DefinitionGap } from '../../../../shared/model/clusterDefinitionManifest.ts'
import type { StoredBackup } from '../backupTypes.ts'

const createGapFactory =
  (severity: DefinitionGap['severity']) =>
  (kind: DefinitionGap['kind'], name: string, message: string, hint: string): DefinitionGap => ({
    kind,
    name,
    severity,
    message,
    hint,
  })

export const missingGap = createGapFactory('missing')
export const noteGap = createGapFactory('note')

export const isMissing = ({ severity }: DefinitionGap): boolean => severity === 'missing'
export const countMissing = (gaps: readonly DefinitionGap[]): number => gaps.filter(isMissing).length

/**
 * Lists the warnings for a cluster definition. This includes warnings about data backups that were lost after
 * the definition was saved. Warnings about missing items come before informational notes.
 * @param backups the backups at the definition's destination
 */
export function findGaps(
  { data, gaps }: Pick<ClusterDefinition, 'data' | 'gaps'>,
  backups: readonly StoredBackup[],
): DefinitionGap[] {
  const byPath = new Map(backups.map((backup) => [backup.path, backup]))
  const dataGaps = data.flatMap(({ name, backup: path }) => {
    if (path === null) return []
    const backup = byPath.get(path)
    if (backup === undefined)
      return missingGap(
        'data',
        name,
        `The backup of ${name} is no longer at the destination.`,
        'Back up again.',
      )
    if (!isUsable(backup))
      return missingGap('data', name, `The backup of ${name} is damaged or failed a test.`, 'Back up again.')
    return backup.empty === true ? noteGap('data', name, `The backup of ${name} is empty.`, '') : []
  })
  return [...dataGaps, ...gaps].sort((a, b) => Number(isMissing(b)) - Number(isMissing(a)))
}
