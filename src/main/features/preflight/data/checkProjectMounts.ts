// Checks that a refactored Compose project, or another clone of it, keeps the files of its mounts.
import { parseImage } from '#core/docker/imageReference.ts'
import { imageOf, type ServiceSpec } from '#shared/services/dockerSpec.ts'
import { cleanPath, isInFolder } from '#shared/storage/hostPaths.ts'
import { isPlaceholder } from '#core/compose/mountedFiles.ts'
import type { Mounts } from '#core/state/records/mountsRecord.ts'
import { readCleanMounts } from '../../services/index.ts'
import { asDataLoss, forEachService, warning, type Check } from '../check.ts'
import { addressOf, isDisposable, mountAt } from './dataRisk.ts'
import { dataMounts } from './inspectLocalData.ts'

/** Finds new, empty storage that takes the place of data under another service or target. */
export const checkRenamedData: Check = (services) => {
  const kept = services.flatMap(({ after }) => readCleanMounts(after))
  const existing = services.flatMap(({ before }) => readCleanMounts(before ?? {}))
  return services.flatMap(({ name, before, after, project }) => {
    if (project === undefined) return []
    const known = [...existing, ...project.orphans.flatMap(({ spec }) => readCleanMounts(spec))]
    const added = dataMounts(readCleanMounts(after)).filter((each) => !known.some(isSameAs(each)))
    const newFolder = added.find(({ Target }) => cleanPath(Target) in project.sources)
    return (before ? [{ name, spec: before }] : project.orphans).flatMap(({ name: owner, spec }) =>
      dataMounts(readCleanMounts(spec)).flatMap((used) => {
        // `checkDataLocation` covers another source at the same path of the same service.
        const isCovered = before !== null && mountAt(readCleanMounts(after), used.Target) !== undefined
        const isRelated =
          before !== null || parseImage(imageOf(spec)).path === parseImage(imageOf(after)).path
        const next = mountAt(added, used.Target) ?? (isRelated ? newFolder : undefined)
        if (!next || isCovered || kept.some(isSameAs(used)) || isDisposable(spec, used.Target)) return []
        const problem = warning(
          'plan.dataRenamed',
          name,
          `${name} would mount ${next.Source} at ${next.Target}, without the data that ${owner} has in ${used.Source}.`,
          'To keep the data, keep the name of its folder or volume. Otherwise, copy the data and then confirm this change.',
        )
        return asDataLoss(problem, { volumes: [used.Source] })
      }),
    )
  })
}

const isSameAs = (one: Mounts[number]) => (other: Mounts[number]) =>
  one.Source === other.Source || (addressOf(one) !== null && addressOf(one) === addressOf(other))

export const checkEmptiedMounts = forEachService(async (service, facts) => {
  const { name, before, after, project } = service
  const remaining = listFiles(after)
  const folder = Object.entries(project?.emptied ?? {}).find(
    ([target]) =>
      listFiles(before ?? {}).some((path) => isInFolder(path, target) && !remaining.includes(path)) ||
      readCleanMounts(before ?? {}).some(
        ({ Source, Target }) =>
          cleanPath(Target) === target && !readCleanMounts(after).some((each) => each.Source === Source),
      ),
  )
  if (folder === undefined || (await facts.readRunningTasks(service)).length === 0) return null
  const problem = warning(
    'plan.mountEmptied',
    name,
    `${name} would lose its files at ${folder[0]}, because ${folder[1]} is missing or empty in this copy of the project.`,
    'If Git ignores the files, copy them from the computer that deployed them. If you removed them on purpose, confirm this change, or remove the mount.',
  )
  return { ...problem, harm: { kind: 'outage', code: 'stack.blocked' } }
})

function listFiles({ TaskTemplate }: ServiceSpec): string[] {
  const { Configs, Secrets } = TaskTemplate?.ContainerSpec ?? {}
  return [...(Configs ?? []), ...(Secrets ?? [])]
    .flatMap(({ File }) => File?.Name ?? [])
    .filter((path) => !isPlaceholder(path))
}
