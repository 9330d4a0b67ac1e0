// Removes the images and node labels of app versions that are no longer in the version history.
import { readCanaryRecord, readAppRecord } from '#shared/apps/appStateLabels.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { RawService, RawSpec } from '#core/state/read/rawService.ts'
import { labelsOf } from '../appSpec.ts'
import { pruneRegistry } from '../registry/builtInRegistry.ts'
import { localImageName, versionLabelKey } from '#shared/apps/localImages.ts'
import { constraintsOf, imageOf } from '#shared/services/dockerSpec.ts'
import { pruneLocalImages, type RetainedImages } from '../../images/index.ts'
import { toFamiliarName, toFamiliarRepository } from '#core/images/repoDigests.ts'

/** Returns the versions to keep: running versions, the version history, and Docker's rollback target. */
export function getRetainedVersions(app: string, services: readonly RawService[]): RetainedImages {
  const specs = services.flatMap(({ Spec, PreviousSpec }) => (PreviousSpec ? [Spec, PreviousSpec] : [Spec]))
  const versions = specs.flatMap((spec) => {
    const labels = labelsOf(spec)
    const next = readCanaryRecord(labels)?.version
    return [...(readAppRecord(labels)?.versions ?? []), ...(next === undefined ? [] : [next])]
  })
  const placementLabels = (spec: RawSpec): string[] =>
    constraintsOf(spec).flatMap((constraint) => /^node\.labels\.(.+)==1$/.exec(constraint)?.[1] ?? [])
  const all = [...versions.map(({ image }) => image), ...specs.map(imageOf)]
  return {
    images: new Set(all.map(toFamiliarName)),
    names: imageRepositoriesOf(app, all),
    labels: new Set([
      ...versions.map(({ commit }) => versionLabelKey(app, commit)),
      ...specs.flatMap(placementLabels),
    ]),
  }
}

/** Strips tags and digests, leaving names such as `registry.example.com/shop/web`. */
export const imageRepositoriesOf = (app: string, references: readonly string[]): ReadonlySet<string> =>
  new Set([localImageName(app), ...references.map(toFamiliarRepository)])
/** @returns the hostnames of nodes that could not be pruned */
export async function pruneVersions(
  engine: Engine,
  tools: ActionTools,
  { app, retained }: { readonly app: string; readonly retained: RetainedImages },
  signal: AbortSignal,
): Promise<string[]> {
  const failedHosts = await pruneLocalImages(engine, tools, { name: app, retained }, signal)
  failedHosts.push(...(await pruneRegistry(tools, { app, images: retained.images }, signal)))
  return [...new Set(failedHosts)].sort()
}
