// Finds the volume or host folder that holds a mounted folder's data since the last deploy, and mounts it again.
import { isMap, YAMLMap } from 'yaml'
import { readProjectRecord, type ProjectRecord } from '#shared/compose/projectRecord.ts'
import { stableStringify } from '#shared/util/json.ts'
import { dropKey, ensureMap, hasKey, mapIn, plainScalar, setKey, textOf } from '#shared/yaml/yamlNodes.ts'
import { readDeployedProject, type DeployedMount, type DeployedProject } from '../deployedProject.ts'
import { findChoice, type AdaptContext } from '../ruleContext.ts'
import type { RelativeBind } from './inspectBind.ts'
import { hasSubpath } from './parseMount.ts'
import { splitMount } from '../../resolve/shortSyntax.ts'

export interface KeptMount {
  /** The option that stands for this mount, and its text. */
  readonly way: string
  readonly text: string
  readonly label: string
  /** A volume's key, or a path on the node. */
  readonly source: string
  /** The entry under `volumes` in the last revision. */
  readonly item: unknown
  readonly definition: YAMLMap | null
}

type Place = Pick<DeployedMount, 'service' | 'target'>

const placeOf = ({ context, cleanTarget }: RelativeBind): Place => ({
  service: context.service ?? '',
  target: cleanTarget,
})
const toChoiceId = ({ service, target }: Place): string => `services.${service}.volumes.${target}`
export const choiceOf = (bind: RelativeBind) =>
  findChoice(bind.context.stack.choices, toChoiceId(placeOf(bind)))
const isAt = (bind: RelativeBind, place: Place): boolean => toChoiceId(placeOf(bind)) === toChoiceId(place)

/** The folder identifies the data, so a mount whose service or target was renamed counts too. */
function findDeployedMount(bind: RelativeBind, deployed: DeployedProject): DeployedMount | undefined {
  const own = deployed.mounts.findLast((each) => isAt(bind, each))
  if (own?.source && hasSameSource(bind, own, deployed)) return own
  const binds = [...bind.context.stack.binds.values()].flat()
  const renamed = deployed.mounts.filter(
    (mount) =>
      isFromFolder(bind, mount, deployed) &&
      holdsData(mount, deployed) &&
      !binds.some((each) => isAt(each, mount) && hasSameSource(each, mount, deployed)),
  )
  return renamed.find(({ target }) => target === bind.cleanTarget) ?? renamed[0]
}

/** A read-only volume that was filled from a folder holds no data to keep. */
const holdsData = ({ readOnly, source }: DeployedMount, deployed: DeployedProject): boolean =>
  !readOnly || deployed.folderOf(source) === null

/** A choice's ID has the service and the target, so the choice of a renamed mount needs a new ID. */
export function moveFolderChoices({ binds, deployed, choices }: AdaptContext): void {
  const moves = [...binds.values()].flat().flatMap((bind) => {
    const mount = deployed && findDeployedMount(bind, deployed)
    if (!mount || isAt(bind, mount)) return []
    const from = toChoiceId(mount)
    return { from, to: toChoiceId(placeOf(bind)), stored: deployed.record.choices[from] }
  })
  for (const { from, stored } of moves)
    if (stableStringify(choices[from]) === stableStringify(stored)) delete choices[from]
  for (const { to, stored } of moves) if (stored) choices[to] ??= stored
}

export function findKeptMount(
  bind: RelativeBind,
  deployed = bind.context.stack.deployed,
): KeptMount | undefined {
  const mount = deployed && findDeployedMount(bind, deployed)
  if (!mount || !holdsData(mount, deployed)) return undefined
  const { source, item } = mount
  const isPath = source.startsWith('/')
  const choice = choiceOf(bind)
  const stored = findChoice(deployed.record.choices, toChoiceId(mount))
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
    definition: deployed.volume(source),
  }
}

/** Finds the storage of a folder that the last revision did not mount, or mounted only as a read-only copy. */
export function findFormerMount({ context, projectPath }: RelativeBind): KeptMount | undefined {
  const { deployed, earlier, binds } = context.stack
  const hasFolder = (record: ProjectRecord | null) =>
    Object.values(record?.sources ?? {}).some((each) => Object.values(each).includes(projectPath))
  if (!deployed?.record.translator || hasFolder(deployed.record)) return undefined
  const source = earlier.find((each) => hasFolder(readProjectRecord(each)))
  const former = source && readDeployedProject(source)
  const kept = former && binds.get(projectPath)?.flatMap((each) => findKeptMount(each, former) ?? [])[0]
  // Another folder or a named volume may have taken over the storage.
  return !kept || deployed.mounts.some((each) => each.source === kept.source && !hasSubpath(each.item))
    ? undefined
    : kept
}

/** Conversions and version 0.3 did not record a mount's folder, so compare the host path or the volume's label. */
function isFromFolder(
  { projectPath }: RelativeBind,
  mount: DeployedMount,
  deployed: DeployedProject,
): boolean {
  const { origin, translator } = deployed.record
  if (origin !== 'conversion' && translator > 0) return mount.folder === projectPath
  return mount.source.startsWith('/')
    ? mount.source.endsWith(`/${projectPath.replace(/^[./~]+/, '')}`)
    : deployed.folderOf(mount.source) === projectPath
}

/** Needs less evidence than `isFromFolder`, because the mount has the same service and target. */
function hasSameSource(bind: RelativeBind, mount: DeployedMount, deployed: DeployedProject): boolean {
  const { source } = mount
  const { origin, translator } = deployed.record
  if (origin === 'conversion') return source.startsWith('/')
  if (isFromFolder(bind, mount, deployed)) return true
  const folder = translator > 0 ? mount.folder : deployed.folderOf(source)
  // In version 0.3, a volume that was restored or moved to a share lacks the label, but has a name or driver options.
  if (folder === null)
    return ['name', 'external', 'driver_opts'].some((key) => hasKey(deployed.volume(source), key))
  // Earlier versions left an included file's folder out of a path with a variable.
  return translator < 2 && bind.projectPath.endsWith(`/${folder}`)
}

/** Returns the entry for `volumes`. The kept mount may be that of another service. */
export function reuseMount(
  { context, target, readOnly }: RelativeBind,
  { source, item, definition }: KeptMount,
): unknown {
  const { root } = context.stack
  if (!source.startsWith('/') && !hasKey(mapIn(root, 'volumes'), source))
    setKey(ensureMap(root, 'volumes'), source, definition ?? new YAMLMap())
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
