// Finds the line of the setting that a finding about a service refers to, and the edit that fixes it.
import { isMap, type YAMLMap } from 'yaml'
import type { PlanFinding, StackSource } from '#shared/model/swarm/stack.ts'
import { createYamlReader, type YamlFile } from '#shared/yaml/yamlFile.ts'
import { mapIn, pairOf, textOf, valueOf } from '#shared/yaml/yamlNodes.ts'
import { stripStackPrefix } from '#core/compose/export/stackFileKeys.ts'
import { findLabel, readLabels } from '../model/composeLabels.ts'

/** For each code, the keys that may be at fault. The first one that the service sets is used. */
const SETTINGS: Readonly<Record<string, readonly string[]>> = {
  'plan.imageMissing': ['image'],
  'plan.imageUnresolved': ['image'],
  'plan.staleDigest': ['image'],
  'plan.databaseMount': ['volumes', 'image'],
  'plan.anonymousVolume': ['volumes', 'image'],
  'plan.windowsPath': ['volumes'],
  'plan.bindMount': ['volumes'],
  'plan.hostPathMissing': ['volumes'],
  'plan.hostPathOnSomeNodes': ['volumes'],
  'plan.hostPathUnmounted': ['volumes'],
  'plan.databasePort': ['ports'],
  'plan.portHeld': ['ports'],
  'plan.sshPort': ['ports'],
  'plan.sshPortUnchecked': ['ports'],
  'plan.traefikApi': ['ports'],
  'plan.databaseInUse': ['volumes'],
  'plan.sharedDatabaseFolder': ['deploy.replicas', 'deploy.mode'],
  'plan.routeInContainerLabels': ['labels'],
  'plan.routeNetwork': ['networks'],
}

interface Definition {
  readonly file: YamlFile
  /** With aliases and merge keys expanded. */
  readonly node: YAMLMap
}

/** The returned function leaves a finding unchanged if it knows no better line than the service's. */
export function createFindingLocator(
  source: StackSource,
  stack: string,
): (finding: PlanFinding) => PlanFinding {
  const read = createYamlReader(new Map(source.files.map((file) => [file.path, file])))
  const readDefinitions = (key: string): Definition[] =>
    source.compose.toReversed().flatMap((path) => {
      const file = read(path)
      const written = mapIn(file?.root ?? null, 'services', key)
      if (file === null || written === null) return []
      try {
        const node = file.expand(written)
        return isMap(node) ? { file, node } : []
      } catch {
        // The aliases are too large to expand.
        return { file, node: written }
      }
    })

  return (finding) => {
    const { code, item, label, unpublish } = finding
    const paths = [...(SETTINGS[code] ?? []), ...(label === undefined ? [] : ['deploy.labels'])]
    if (item === null || finding.place !== null || paths.length === 0) return finding
    const definitions = readDefinitions(stripStackPrefix(stack, item) ?? item)
    const locate = (find: (node: YAMLMap) => unknown) =>
      definitions.flatMap(({ file, node }) => file.locate(find(node)) ?? [])[0]
    const place =
      (finding.edit?.kind === 'stopFirst' ? locate(findStartFirst) : undefined) ??
      locate(
        (node) => label && findLabel(readLabels(findPair(node, 'deploy.labels')?.value), label)?.keyNode,
      ) ??
      paths.flatMap((path) => locate((node) => findPair(node, path)?.key) ?? [])[0]
    return {
      ...finding,
      place: place ?? null,
      ...(unpublish !== undefined && { edit: { kind: 'unpublish', targets: unpublish.targets } }),
    }
  }
}

function findPair(node: YAMLMap, path: string) {
  const keys = path.split('.')
  return pairOf(mapIn(node, ...keys.slice(0, -1)), keys.at(-1) ?? '')
}

const findStartFirst = (node: YAMLMap): unknown =>
  ['update_config', 'rollback_config']
    .map((section) => valueOf(mapIn(node, 'deploy', section), 'order'))
    .find((order) => textOf(order) !== null && textOf(order) !== 'stop-first')
