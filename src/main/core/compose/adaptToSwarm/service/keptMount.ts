// Finds the volume or host folder that holds a mounted folder's data since the last deploy, and mounts it again.
import { isMap, YAMLMap } from 'yaml'
import { stableStringify } from '../../../../../shared/util/json.ts'
import {
  dropKey,
  ensureMap,
  hasKey,
  mapIn,
  plainScalar,
  seqIn,
  setKey,
  textIn,
  textOf,
} from '../../../../../shared/yaml/yamlNodes.ts'
import type { DeployedProject } from '../deployedProject.ts'
import { findChoice } from '../ruleContext.ts'
import type { RelativeBind } from './inspectBind.ts'
import { splitMount } from '../../resolve/shortSyntax.ts'
import { targetOf } from './parseMount.ts'

export interface KeptMount {
  /** The option that stands for this mount, and its text. */
  readonly way: string
  readonly text: string
  readonly label: string
  /** A volume's key, or a path on the node. */
  readonly source: string
  /** The entry under `volumes` in the last revision. */
  readonly item: unknown
}

export function findKeptMount(bind: RelativeBind): KeptMount | undefined {
  const { context, cleanTarget } = bind
  const { deployed, choices } = context.stack
  const item = deployed?.services
    .get(context.service ?? '')
    ?.flatMap((node) => seqIn(node, 'volumes')?.items ?? [])
    .findLast((each) => targetOf(each) === cleanTarget)
  const [written = '', target, options = ''] = splitMount(textOf(item) ?? '')
  const source = isMap(item) ? textIn(item, 'source') : target === undefined ? null : written
  if (!deployed || source === null || !hasSameSource(bind, source, deployed)) return undefined
  const isPath = source.startsWith('/')
  const wasReadOnly = isMap(item) ? textIn(item, 'read_only') === 'true' : options.split(',').includes('ro')
  // A read-only volume that was filled from a folder holds no data to keep.
  if (wasReadOnly && deployed.folderOf(source) !== null) return undefined

  const id = `${context.path}.volumes.${cleanTarget}`
  const [choice, stored] = [choices, deployed.record.choices].map((each) => findChoice(each, id))
  if (choice?.way === 'out' || choice?.way === 'configs') return undefined
  const option =
    choice?.way !== undefined && stableStringify(choice) === stableStringify(stored)
      ? { way: choice.way, text: choice.text ?? '' }
      : { way: isPath ? 'bind' : 'local', text: isPath ? source : '' }
  return {
    ...option,
    label: isPath ? `the path ${source} on the node` : `the volume ${source}`,
    source,
    item,
  }
}

function hasSameSource(bind: RelativeBind, source: string, deployed: DeployedProject): boolean {
  const { context, cleanTarget, projectPath } = bind
  const { origin, translator, sources } = deployed.record
  if (origin === 'conversion') return source.startsWith('/')
  // Earlier versions left an included file's folder out of a path with a variable.
  const isSame = (path = '') => path === projectPath || (translator < 2 && projectPath.endsWith(`/${path}`))
  if (translator > 0) return isSame(sources[context.service ?? '']?.[cleanTarget])
  // Version 0.3 did not record which folder a mount came from, so compare the host path or the volume's label.
  // A volume that was restored or moved to a share lacks that label, but has a name or driver options.
  if (source.startsWith('/')) return source.endsWith(`/${projectPath.replace(/^[./~]+/, '')}`)
  const folder = deployed.folderOf(source)
  return folder === null
    ? ['name', 'external', 'driver_opts'].some((key) => hasKey(deployed.volume(source), key))
    : isSame(folder)
}

/** Returns the entry for `volumes`. The kept mount may be that of another service. */
export function reuseMount(
  { context, target, readOnly }: RelativeBind,
  { source, item }: KeptMount,
): unknown {
  const { root, deployed } = context.stack
  if (!source.startsWith('/') && !hasKey(mapIn(root, 'volumes'), source))
    setKey(ensureMap(root, 'volumes'), source, deployed?.volume(source) ?? new YAMLMap())
  const copy = isMap(item) ? item.clone() : null
  if (isMap(copy)) {
    setKey(copy, 'target', plainScalar(target))
    if (readOnly) setKey(copy, 'read_only', plainScalar('true'))
    else dropKey(copy, 'read_only')
    return copy
  }
  const others = (splitMount(textOf(item) ?? '')[2] ?? '').split(',').filter((each) => !/^(ro)?$/.test(each))
  const options = readOnly ? ['ro', ...others.filter((each) => each !== 'rw')] : others
  return plainScalar([source, target, options.join(',')].filter(Boolean).join(':'))
}
