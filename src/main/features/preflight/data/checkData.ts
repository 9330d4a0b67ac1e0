// Checks that a service keeps access to its data.
import { BASE_IMAGE_LABEL } from '#shared/databases/baseImage.ts'
import { databaseStorage } from '#shared/databases/databaseStorage.ts'
import { cleanPath, isInFolder } from '#shared/storage/hostPaths.ts'
import { formatList } from '#core/actions/previewText.ts'
import { readCleanMounts, summarizeSpec } from '../../services/index.ts'
import { asDataLoss, forEachService, warning, type Check } from '../check.ts'
import { findSwappedMounts, isDisposable, mountAt } from './dataRisk.ts'

/** Plans list these problems only under `dataRisks`. */
export const DATA_LOCATION_CODE = 'plan.dataLocation'

export const checkDataLocation: Check = (_, { assessments }) =>
  assessments
    .flatMap(({ risks }) => risks)
    .map(({ isUncertain = false, ...risk }) =>
      isUncertain
        ? warning('plan.hostData', risk.service, risk.text, risk.detail)
        : asDataLoss(warning(DATA_LOCATION_CODE, risk.service, risk.text, risk.detail), risk),
    )

/**
 * Unmounting deletes nothing, and may be intended. It is refused only for a database, which would start
 * empty, for a project whose files still have a mount there, and for a rule.
 */
export const checkUnmountedData = forEachService((service, facts) => {
  const { name, before, after } = service
  if (before === null || before === after || facts.managesData) return null
  const remaining = readCleanMounts(after)
  const { written } = summarizeSpec(before)
  const assessment = facts.assessments.find(({ change }) => change.name === name)
  const { replacedVolumes = [] } = assessment?.change ?? service
  const swapped = assessment ? findSwappedMounts(assessment.change, assessment.location) : []
  // If another source takes its place, the old source matters only if a task has used it.
  const warnsAboutSwap = (type: string, source: string): boolean =>
    (swapped.some(({ used }) => used.Source === source) || (facts.isUnattended && type === 'bind')) &&
    !assessment?.risks.some(({ volumes }) => volumes.includes(source))
  const unmounted = readCleanMounts(before).filter(
    ({ Type, Source, Target }) =>
      written.includes(Source) &&
      !isDisposable(after, Target) &&
      !replacedVolumes.includes(Source) &&
      !remaining.some((each) => each.Source === Source) &&
      (mountAt(remaining, Target) === undefined || warnsAboutSwap(Type, Source)),
  )
  if (unmounted.length === 0) return null
  const sources = unmounted.map(({ Source }) => Source)
  const leftOut = facts.projectServices.find(({ id }) => id === service.id)?.leftOut.map(cleanPath) ?? []
  const writesToContainer = unmounted.some(
    ({ Target }) =>
      !mountAt(remaining, Target) && leftOut.some((each) => isInFolder(cleanPath(Target), each)),
  )
  const problem = warning(
    'plan.dataUnmounted',
    name,
    `${name} would no longer mount ${formatList(unmounted.map(({ Source, Target }) => `${Source} at ${Target}`))}.`,
    `The data is not deleted, but the service would run without it.${writesToContainer ? ' New files would be written to its container, and be lost with its task. Keep the mount, or deploy a revision that has it.' : ''}`,
  )
  const storage = databaseStorage(after)
  // Without its data mount, a built image may no longer count as a database.
  const hasNoMount =
    storage === null ? after.Labels?.[BASE_IMAGE_LABEL] !== undefined : storage.mount === null
  const emptiesDatabase = hasNoMount && sources.includes(databaseStorage(before)?.mount?.source ?? '')
  return emptiesDatabase || writesToContainer || facts.isUnattended
    ? asDataLoss(problem, { volumes: sources })
    : problem
})
