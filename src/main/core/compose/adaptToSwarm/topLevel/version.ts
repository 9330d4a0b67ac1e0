// Sets the file format version, which applies to all files of a stack.
import { isMap, isNode, Pair } from 'yaml'
import type { RuleContext } from '../ruleContext.ts'
import { hasKey, mapIn, pairOf, quoted, textOf, plainScalar } from '../../../../../shared/yaml/yamlNodes.ts'

/** A Swarm-compatible file's format version is raised only if an adaptation requires it. */
export function adaptVersions(
  files: readonly RuleContext[],
  services: readonly RuleContext[],
  isChanged: boolean,
): void {
  const requiredMinor = Math.max(8, ...services.map(requiredMinorVersion))
  for (const file of files) adaptVersion(file, requiredMinor, isChanged)
}

/** Returns the minor Compose file version that the service needs: 9 means version 3.9. The minimum is 8. */
function requiredMinorVersion({ node }: RuleContext): number {
  const attachments = mapIn(node, 'networks')?.items ?? []
  if (attachments.some(({ value }) => isMap(value) && hasKey(value, 'driver_opts'))) return 13
  if (hasKey(mapIn(node, 'healthcheck'), 'start_interval')) return 12
  return hasKey(node, 'cgroupns_mode') || hasKey(mapIn(node, 'deploy', 'resources', 'limits'), 'pids') ? 9 : 8
}

function adaptVersion(context: RuleContext, requiredMinor: number, isChanged: boolean): void {
  const { node } = context
  const pair = pairOf(node, 'version')
  const current = textOf(pair?.value)
  const minor = /^3(?:\.(\d+))?$/.exec(current ?? '')
  if (minor !== null && (!isChanged || Number(minor[1] ?? '0') >= requiredMinor)) return
  if (pair === undefined && !isChanged) return
  context.propose({
    key: 'version',
    effect: 'changed',
    title: `version ${current === null ? '' : `${current} `}becomes 3.${requiredMinor}`,
    reason:
      current === null
        ? 'The version tells Docker which file format to use.'
        : minor === null
          ? 'Stack files use version 3 of the Compose file format.'
          : `The adapted file requires version 3.${requiredMinor} or later.`,
    switchable: false,
    at: pair?.key,
  })
  const version = quoted(`3.${requiredMinor}`)
  if (pair !== undefined) {
    pair.value = version
    return
  }
  const versionPair = new Pair(plainScalar('version'), version)
  const first = node.items[0]?.key
  // Keep the file's header comment above the new key.
  if (isNode(first)) {
    versionPair.key.commentBefore = first.commentBefore
    first.commentBefore = undefined
  }
  node.items.unshift(versionPair)
}
