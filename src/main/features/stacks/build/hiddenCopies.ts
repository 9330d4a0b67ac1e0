// Docker fills a volume from the image only while the volume is empty, so it hides the files of later builds.
import type { PlanFinding } from '#shared/model/swarm/stack.ts'
import { mountsOf, type ServiceSpec } from '#shared/services/dockerSpec.ts'
import { cleanPath, isInFolder } from '#shared/storage/hostPaths.ts'
import { folderLabel } from '#shared/compose/folderVolumes.ts'
import type { BuildDigest } from './hashBuilds.ts'
import type { NamedSpec } from './locateImages.ts'

/** The image label with the hashes of the files that a build copied to its volumes' targets. */
export const COPIES_LABEL = 'swarmdeck.copies'

/** For a volume that replaces a folder, `planVolumeFiles` compares the files that come from the project. */
export const listHiddenCopies = (spec: ServiceSpec, { copies }: Pick<BuildDigest, 'copies'>) =>
  [...copies].flatMap(([target, hash]) => {
    const [{ Type, Source: volume, VolumeOptions } = {}] = mountsOf(spec)
      .filter(({ Target }) => isInFolder(target, cleanPath(Target ?? '')))
      .toSorted((a, b) => (b.Target?.length ?? 0) - (a.Target?.length ?? 0))
    const isCompared = hash !== null && VolumeOptions?.Labels?.[folderLabel] !== undefined
    return Type === 'volume' && !isCompared && volume ? { volume, target, hash } : []
  })

/** @param current the service's deployed spec, and the `COPIES_LABEL` of its image */
export const warnAboutHiddenCopies = (
  { name, spec }: NamedSpec,
  build: Pick<BuildDigest, 'copies'>,
  current: { readonly spec: ServiceSpec; readonly hashes: string },
): PlanFinding[] =>
  listHiddenCopies(spec, build)
    .filter(({ volume }) => mountsOf(current.spec).some(({ Source }) => Source === volume))
    .filter(({ hash }) => hash === null || !current.hashes.includes(hash))
    .map(({ volume, target }) => ({
      severity: 'warning',
      code: 'plan.volumeHidesBuild',
      message: `The volume ${volume} keeps its old files, so the new build’s files in ${target} are not used.`,
      hint: 'Remove the mount, or copy the files when the container starts. If the volume holds data, ignore this.',
      item: name,
      place: null,
    }))
