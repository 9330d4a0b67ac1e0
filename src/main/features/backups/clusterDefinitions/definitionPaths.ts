// Cluster definitions are stored in _definitions/SWARM_ID/SERIES/. Older Swarmdeck releases ignore these
// folders, because they read and delete only files directly in CLUSTER/NAME/.
import type { DefinitionManifest } from '#shared/storage/clusterDefinitionManifest.ts'

/**
 * A series is all cluster definitions that were saved for the same swarm, stack and backup rule. Retention
 * applies to each series separately. Definitions in a series share their image archives.
 */
export type Series = Pick<DefinitionManifest, 'swarmId' | 'stack' | 'ruleId'>

export const DEFINITIONS_FOLDER = '_definitions'
const FOLDER = String.raw`^${DEFINITIONS_FOLDER}/[\w-]+/[\w-]+/`
const MANIFEST_PATH = new RegExp(String.raw`${FOLDER}[\w-]+\.manifest\.json$`)
const CONTENT_PATH = new RegExp(String.raw`${FOLDER}[\w-]+\.definition\.json\.zst\.age$`)
const IMAGE_PATH = new RegExp(String.raw`${FOLDER}[\w-]+\.image\.tar\.zst\.age$`)

export const isDefinitionPath = (path: string): boolean => MANIFEST_PATH.test(path)
export const isContentPath = (path: string): boolean => CONTENT_PATH.test(path)
export const isImagePath = (path: string): boolean => IMAGE_PATH.test(path)

const toSegment = (name: string): string => name.replaceAll(/[^\w-]/g, '_').slice(0, 100)

export const swarmFolder = (swarmId: string): string => `${DEFINITIONS_FOLDER}/${toSegment(swarmId)}`

export const seriesFolder = ({ swarmId, stack, ruleId = 'manual' }: Series): string =>
  `${swarmFolder(swarmId)}/${toSegment(stack ?? '_all')}-${toSegment(ruleId)}`

export const contentPath = (manifestPath: string): string =>
  manifestPath.replace(/manifest\.json$/, 'definition.json.zst.age')

/** A file without `-verified` is from a release that did not check the layers, so new backups do not reuse it. */
export const imagePath = (series: Series, imageId: string): string =>
  `${seriesFolder(series)}/${toSegment(imageId)}-verified.image.tar.zst.age`
