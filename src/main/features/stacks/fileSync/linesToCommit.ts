// Describes a change as lines for a stack file that Swarmdeck does not have.
import { isDeepStrictEqual } from 'node:util'
import { parse, stringify } from 'yaml'
import { maskSecrets } from '#shared/access/mayBeSecret.ts'
import type { Advice } from '#shared/state/operation.ts'
import { namesNode } from '#shared/swarm/dataPin.ts'
import { versionOf } from '#shared/swarm/secretAndConfigVersions.ts'
import { isRecord } from '#shared/util/json.ts'
import type { SpecPair, StackFileRotation } from '#core/actions/actionTools.ts'
import { formatList } from '#core/actions/previewText.ts'
import { liveService, type LiveStack } from '#core/compose/export/deployedObjectSchemas.ts'
import { exportStack } from '#core/compose/export/exportStack.ts'
import { extractVariables } from '#core/compose/export/extractVariables.ts'
import { stripStackPrefix } from '#core/compose/export/stackFileKeys.ts'

const toAdvice = (stack: string, lines: object, removed: readonly string[], mustConfirm: boolean): Advice => {
  const hasLines = Object.keys(lines).length > 0
  const edits = [removed.length > 0 && `remove ${formatList(removed)}`, hasLines && 'set these lines:']
  return {
    text: `In the file of ${stack}, ${edits.filter(Boolean).join(', and ')}${hasLines ? '' : '.'}`,
    ...(hasLines && { yaml: maskSecrets(stringify(lines)) }),
    offer: { label: 'Adopt this stack', action: { kind: 'stack.adopt', stack } },
    isFileStale: true,
    mustConfirm,
  }
}

/** Returns the keys of `after` that differ, and adds the paths of the missing ones to `removed`. */
function diffTrees(before: unknown, after: Record<string, unknown>, path: string, removed: string[]) {
  const earlier = isRecord(before) ? before : {}
  for (const key of Object.keys(earlier)) if (!(key in after)) removed.push(path + key)
  const entries = Object.entries(after).flatMap(([key, value]): [string, unknown][] => {
    if (key in earlier && isDeepStrictEqual(earlier[key], value)) return []
    if (!isRecord(value)) return [[key, value]]
    const changed = diffTrees(earlier[key], value, `${path}${key}.`, removed)
    return Object.keys(changed).length > 0 ? [[key, changed]] : []
  })
  return Object.fromEntries(entries)
}

/** Returns nothing if a stack file cannot express the change. */
export function describeServiceLines(live: LiveStack, specs: SpecPair): Advice[] {
  const services = specs.map((Spec) => liveService.parse({ ID: Spec.Name, Spec }))
  // Both specs share the variables, so a changed password shows as a new variable.
  extractVariables({ services })
  const [before, after] = services.map((service): unknown => ({
    ...parse(exportStack({ ...live, services: [service] }).source.files[0]?.text ?? ''),
    version: undefined,
  }))
  const removed: string[] = []
  const lines = diffTrees(before, isRecord(after) ? after : {}, '', removed)
  // Other services may still use a network, volume or secret.
  const removedKeys = removed.filter((path) => path.startsWith('services.'))
  if (Object.keys(lines).length + removedKeys.length === 0) return []
  const [from, to] = specs.map((spec) =>
    String(spec.TaskTemplate.Placement?.Constraints?.filter(namesNode) ?? ''),
  )
  return [toAdvice(live.stack ?? '', lines, removedKeys, from !== to)]
}

/** Returns nothing for a return to the first version, whose declaration the file already has. */
export function describeRotationLines(stack: string, rotation: StackFileRotation): Advice[] {
  const lines: Record<string, Record<string, unknown>> = {}
  for (const { kind, to } of [rotation, ...(rotation.keys ?? [])]) {
    const { base } = versionOf(to)
    if (base === to) return []
    ;(lines[`${kind}s`] ??= {})[stripStackPrefix(stack, base) ?? base] = { external: true, name: to }
  }
  return [toAdvice(stack, lines, [], true)]
}
