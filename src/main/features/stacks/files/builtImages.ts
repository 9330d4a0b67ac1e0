import { isMap, isScalar } from 'yaml'
import { isBuildTag } from '#shared/apps/localImages.ts'
import { readProjectRecord, UNBUILT_IMAGE } from '#shared/compose/projectRecord.ts'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { YamlFile } from '#shared/yaml/yamlFile.ts'
import { keyOf, mapIn, valueOf } from '#shared/yaml/yamlNodes.ts'

/** Lists the YAML nodes of the images that Swarmdeck names. `toSource` writes the files in which one has changed. */
export function readBuiltImages(source: StackSource) {
  const builds = readProjectRecord(source)?.builds ?? {}
  const parsed = source.files
    .filter(({ path }) => source.compose.includes(path) && Object.keys(builds).length > 0)
    .map((file) => ({ file, yaml: new YamlFile(file.path, file.text) }))
  const list = parsed.flatMap(({ file, yaml }) =>
    (mapIn(yaml.root, 'services')?.items ?? []).flatMap((pair) => {
      const [service, node] = [keyOf(pair.key), isMap(pair.value) ? valueOf(pair.value, 'image') : null]
      if (!isScalar(node) || !Object.hasOwn(builds, service)) return []
      const written = String(node.value)
      return written === UNBUILT_IMAGE || isBuildTag(written) ? { service, node, written, file, yaml } : []
    }),
  )
  const toSource = (): StackSource => ({
    ...source,
    files: source.files.map((file) => {
      const changed = list.find((each) => each.file === file && each.node.value !== each.written)
      return changed === undefined ? file : { ...file, text: changed.yaml.text() }
    }),
  })
  return { list, toSource }
}

/** Reverts `nameBuilds`, so that a merge does not take the names for edits. */
export function withoutBuildNames(source: StackSource): StackSource {
  const images = readBuiltImages(source)
  for (const { node } of images.list) node.value = UNBUILT_IMAGE
  return images.toSource()
}
