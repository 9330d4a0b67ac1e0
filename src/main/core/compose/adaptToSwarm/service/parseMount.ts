// Parses a service mount in the short or long syntax.
import { isMap } from 'yaml'
import { normalizeMountSource } from '../../load/paths.ts'
import { splitMount } from '../../resolve/shortSyntax.ts'
import { expandVariables, expandPath, type RuleContext } from '../ruleContext.ts'
import { hasKey, mapIn, textIn, textOf } from '#shared/yaml/yamlNodes.ts'

export interface Mount {
  readonly source: string
  readonly target: string
  /** Short syntax options, such as `ro` and `z`. */
  readonly options: readonly string[]
  readonly readOnly: boolean
}

/** Like `parseMount`, but interpolates variables in the source. */
export function resolveMount(context: RuleContext, item: unknown): Mount | null {
  const mount = parseMount(context, item)
  return mount === null ? null : { ...mount, source: normalizeMountSource(expandPath(context, mount.source)) }
}

/** Returns null for a mount without a source, and for a long-syntax mount that is not a bind mount. */
export function parseMount(context: RuleContext, item: unknown): Mount | null {
  if (isMap(item)) {
    const source = textIn(item, 'source') ?? textIn(item, 'src')
    if (expandVariables(context, textIn(item, 'type') ?? '') !== 'bind' || source === null) return null
    const target = textIn(item, 'target') ?? ''
    return {
      source,
      target,
      options: [],
      readOnly: expandVariables(context, textIn(item, 'read_only') ?? '') === 'true',
    }
  }
  const [source = '', target, options = ''] = splitMount(textOf(item) ?? '')
  if (target === undefined) return null
  const flags = options === '' ? [] : options.split(',')
  return { source, target, options: flags, readOnly: flags.includes('ro') }
}

/** The path in the container, without a trailing slash. */
export function targetOf(item: unknown): string {
  const [source = '', target] = splitMount(textOf(item) ?? '')
  const path = isMap(item) ? (textIn(item, 'target') ?? '') : (target ?? source)
  return path.replace(/(.)\/+$/, '$1')
}

export interface VolumeEntry {
  readonly item: unknown
  /** A volume's key or a path, as written. Empty for an anonymous volume. */
  readonly source: string
  readonly target: string
  readonly readOnly: boolean
}

/** Reads an entry of any type under a service's `volumes`. */
export function splitVolumeEntry(item: unknown): VolumeEntry {
  const [written = '', target, options = ''] = splitMount(textOf(item) ?? '')
  return {
    item,
    source: isMap(item) ? (textIn(item, 'source') ?? '') : target === undefined ? '' : written,
    target: targetOf(item),
    readOnly: isMap(item) ? textIn(item, 'read_only') === 'true' : options.split(',').includes('ro'),
  }
}

export const hasSubpath = (item: unknown): boolean => isMap(item) && hasKey(mapIn(item, 'volume'), 'subpath')
