// Removes the images and node labels of app versions that are no longer in the version history.
import { z } from 'zod'
import { readCanaryRecord, readAppRecord } from '../../../../shared/apps/appStateLabels.ts'
import { AppError } from '../../../../shared/errors.ts'
import type { SwarmNode } from '../../../../shared/model/swarm/node.ts'
import type { ActionTools } from '../../../core/actions/actionTools.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import { listImages, removeImage } from '../../../core/docker/api/images.ts'
import { repositoryOf } from '../../../core/images/repoDigests.ts'
import { changeNode } from '../../nodes/index.ts'
import { forEachConcurrent } from '../../../core/jobs/forEachConcurrent.ts'
import { imageOf, type RawService, type RawSpec } from '../../../core/state/read/rawService.ts'
import { labelsOf, versionLabelKey } from '../appSpec.ts'
import { pruneRegistry } from '../registry/builtInRegistry.ts'
import { localImageName } from './distributeImage.ts'

export interface RetainedVersions {
  readonly images: ReadonlySet<string>
  /** The names of the app's image repositories. Pruning never removes images from other repositories. */
  readonly names: ReadonlySet<string>
  /** Keys of the node labels to keep. Each label marks the nodes that have the image of one version. */
  readonly labels: ReadonlySet<string>
}

/** Returns the versions to keep: running versions, the version history, and Docker's rollback target. */
export function getRetainedVersions(app: string, services: readonly RawService[]): RetainedVersions {
  const specs = services.flatMap(({ Spec, PreviousSpec }) => (PreviousSpec ? [Spec, PreviousSpec] : [Spec]))
  const versions = specs.flatMap((spec) => {
    const labels = labelsOf(spec)
    const next = readCanaryRecord(labels)?.version
    return [...(readAppRecord(labels)?.versions ?? []), ...(next === undefined ? [] : [next])]
  })
  const placementLabels = (spec: RawSpec): string[] =>
    (spec.TaskTemplate.Placement?.Constraints ?? []).flatMap(
      (constraint) => /^node\.labels\.(.+)==1$/.exec(constraint)?.[1] ?? [],
    )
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
/** Docker lists Docker Hub images without the registry prefix. */
const toFamiliarName = (reference: string): string => reference.replace(/^docker\.io\/(?:library\/)?/, '')
const toFamiliarRepository = (reference: string): string => repositoryOf(toFamiliarName(reference))

const images = z.array(
  z.looseObject({ RepoTags: z.array(z.string()).nullish(), RepoDigests: z.array(z.string()).nullish() }),
)
const CONCURRENCY = 4

/** @returns the hostnames of nodes that could not be pruned */
export async function pruneVersions(
  engine: Engine,
  tools: ActionTools,
  { app, retained }: { readonly app: string; readonly retained: RetainedVersions },
  signal: AbortSignal,
): Promise<string[]> {
  const failedHosts: string[] = []
  const { nodes } = await tools.clusterState(signal)
  const pruneNode = async (node: SwarmNode): Promise<void> => {
    const isObsolete = (label: string): boolean =>
      label.startsWith(versionLabelKey(app, '')) && !retained.labels.has(label)
    try {
      if (Object.keys(node.labels).some(isObsolete)) {
        const apply = ({ Spec: spec }: Parameters<Parameters<typeof changeNode>[2]>[0]) => ({
          ...spec,
          Labels: Object.fromEntries(
            Object.entries(spec.Labels ?? {}).filter(([label]) => !isObsolete(label)),
          ),
        })
        await changeNode(engine, node.id, apply, signal)
      }
      await removeImages(await (await tools.nodeHost(node.id, signal)).engine(signal), retained, signal)
    } catch {
      signal.throwIfAborted()
      failedHosts.push(node.hostname)
    }
  }
  await forEachConcurrent(
    [...nodes.values()].filter(({ state }) => state === 'ready'),
    CONCURRENCY,
    pruneNode,
  )
  failedHosts.push(...(await pruneRegistry(tools, { app, images: retained.images }, signal)))
  return [...new Set(failedHosts)].sort()
}

async function removeImages(engine: Engine, retained: RetainedVersions, signal: AbortSignal): Promise<void> {
  const filters = { reference: [...retained.names] }
  const retainedDigests = new Set([...retained.images].flatMap((image) => image.split('@')[1] ?? []))
  for (const { RepoTags: tags, RepoDigests: digests } of images.parse(
    await listImages(engine, signal, { filters, noTimeout: true }),
  )) {
    const references = [...(tags ?? []), ...(digests ?? [])].filter((name) =>
      retained.names.has(toFamiliarRepository(name)),
    )
    if (references.some((name) => retainedDigests.has(name.split('@')[1] ?? '') || retained.images.has(name)))
      continue
    for (const name of references) {
      // Force the removal, because stopped containers still reference the image. Even then, Docker does not
      // delete an image that a running container uses.
      await removeImage(engine, name, signal, { force: true }).catch((error: unknown) => {
        const isIgnorable =
          error instanceof AppError && ['engine.notFound', 'engine.conflict'].includes(error.code)
        if (!isIgnorable) throw error
      })
    }
  }
}
