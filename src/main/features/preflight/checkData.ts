// Checks that a service keeps access to its data.
import { databaseStorage } from '../../../shared/databases/databaseStorage.ts'
import { formatList } from '../../core/actions/previewText.ts'
import { mountsOf, summarizeSpec } from '../services/index.ts'
import { asDataLoss, forEachService, warning, type Check } from './check.ts'
import { isDisposable } from './dataRisk.ts'

/** Plans list these problems only under `dataRisks`. */
export const DATA_LOCATION_CODE = 'plan.dataLocation'

export const checkDataLocation: Check = (_, { assessments }) =>
  assessments
    .flatMap(({ risks }) => risks)
    .map((risk) => asDataLoss(warning(DATA_LOCATION_CODE, risk.service, risk.text, risk.detail), risk))

/**
 * Unmounting deletes nothing, and may be intended. It is refused only for a database, which would start
 * empty, and for a rule.
 */
export const checkUnmountedData = forEachService(({ name, before, after, replacedVolumes = [] }, facts) => {
  if (before === null || before === after || facts.managesData) return null
  const remaining = mountsOf(after)
  const { written } = summarizeSpec(before)
  const unmounted = mountsOf(before).filter(
    ({ Type, Source, Target }) =>
      written.includes(Source) &&
      !isDisposable(after, Target) &&
      !replacedVolumes.includes(Source) &&
      // `checkDataLocation` covers a volume that is replaced by another mount.
      !remaining.some((each) => each.Source === Source || (Type === 'volume' && each.Target === Target)),
  )
  if (unmounted.length === 0) return null
  const sources = unmounted.map(({ Source }) => Source)
  const problem = warning(
    'plan.dataUnmounted',
    name,
    `${name} would no longer mount ${formatList(unmounted.map(({ Source, Target }) => `${Source} at ${Target}`))}.`,
    'The data is not deleted, but the service would run without it.',
  )
  const emptiesDatabase =
    sources.includes(databaseStorage(before)?.mount?.source ?? '') && databaseStorage(after)?.mount === null
  return emptiesDatabase || facts.isUnattended ? asDataLoss(problem, { volumes: sources }) : problem
})
