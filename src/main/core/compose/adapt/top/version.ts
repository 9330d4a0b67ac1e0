// The version of stack files, by which all files of a stack are read.
import { isMap, isNode, Pair } from 'yaml'
import type { Scene } from '../scene.ts'
import { hasKey, mapIn, pairOf, quoted, textOf, word } from '../yamlNodes.ts'

/** A file that fits keeps its version, unless something was changed that needs a later one. */
export function adaptVersions(files: readonly Scene[], services: readonly Scene[], isChanged: boolean): void {
  const needed = Math.max(8, ...services.map(minorFor))
  for (const file of files) adaptVersion(file, needed, isChanged)
}

/** Of version 3, the first minor one that has all keys of the service. */
function minorFor({ node }: Scene): number {
  const uses = mapIn(node, 'networks')?.items ?? []
  if (uses.some(({ value }) => isMap(value) && hasKey(value, 'driver_opts'))) return 13
  if (hasKey(mapIn(node, 'healthcheck'), 'start_interval')) return 12
  return hasKey(node, 'cgroupns_mode') || hasKey(mapIn(node, 'deploy', 'resources', 'limits'), 'pids') ? 9 : 8
}

function adaptVersion(scene: Scene, needed: number, isChanged: boolean): void {
  const { node } = scene
  const pair = pairOf(node, 'version')
  const given = textOf(pair?.value)
  const minor = /^3(?:\.(\d+))?$/.exec(given ?? '')
  if (minor !== null && (!isChanged || Number(minor[1] ?? '0') >= needed)) return
  if (pair === undefined && !isChanged) return
  scene.tell({
    key: 'version',
    effect: 'changed',
    title: `version ${given === null ? '' : `${given} `}becomes 3.${needed}`,
    reason:
      given === null
        ? 'A stack file says by which version it is to be read.'
        : minor === null
          ? 'Stack files are of version 3.'
          : `All that adapting writes is known from 3.${needed} on.`,
    switchable: false,
    at: pair?.key,
  })
  const version = quoted(`3.${needed}`)
  if (pair !== undefined) {
    pair.value = version
    return
  }
  const fresh = new Pair(word('version'), version)
  const first = node.items[0]?.key
  // The comment at the top of the file stays at its top.
  if (isNode(first)) {
    fresh.key.commentBefore = first.commentBefore
    first.commentBefore = undefined
  }
  node.items.unshift(fresh)
}
