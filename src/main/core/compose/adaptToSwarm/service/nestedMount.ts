// Mounts a subfolder of a writable folder from that folder's storage, so that their services see the same files.
import { posix } from 'node:path'
import { isDatabaseImage } from '#shared/databases/databasePorts.ts'
import { mapping, plainScalar, quoted } from '#shared/yaml/yamlNodes.ts'
import { escapeDollars } from '#shared/compose/parseEnvStatement.ts'
import { isAtOrBelow, pathInFolder } from '../../mountedFiles.ts'
import { imageOf, type Choice } from '../ruleContext.ts'
import { decideBind, hasContent } from './decideBind.ts'
import { hadFiles } from './emptiedMounts.ts'
import { targetOfFile, userFilesPattern, type RelativeBind } from './inspectBind.ts'
import { choiceOf } from './keptMount.ts'
import { hasSubpath } from './parseMount.ts'

/** Returns the mount's option as `adaptRelativeBind` will choose it. */
function predictChoice(bind: RelativeBind) {
  const decision = decideBind(bind)
  const { way = decision.way, text = decision.kept?.text ?? '' } = choiceOf(bind) ?? {}
  return { bind, decision, choice: { on: true, way, text } satisfies Choice }
}
type Parent = ReturnType<typeof predictChoice>

/** Returns the outermost folder whose storage has the bind's files, unless the bind has or needs its own. */
export function findParentFolder(bind: RelativeBind): Parent | undefined {
  const { context, projectPath } = bind
  const all = [...context.stack.binds.values()].flat()
  const above = all.filter(
    (each) => each.projectPath !== projectPath && isAtOrBelow(projectPath, each.projectPath),
  )
  const parent = above
    .filter(({ readOnly }) => !readOnly)
    .toSorted((a, b) => b.projectPath.length - a.projectPath.length)
    .map(predictChoice)
    .find(({ choice, decision }) => !['out', 'configs'].includes(choice.way) && !decision.isCopy)
  if (parent === undefined || bind.isOneFile || bind.localPath !== null) return undefined
  const { decision, choice } = predictChoice(bind)
  const isUserFiles =
    userFilesPattern.test(projectPath) || /\/(uploads?|media|storage)$/.test(`/${projectPath}`)
  const isSent = (decision.isCopy || choice.way === 'configs') && hasContent(bind)
  const same = all.filter((each) => each.projectPath === projectPath)
  const earlier = listEarlierMounts(bind)
  const isNew =
    earlier.length === 0 &&
    decision.kept === undefined &&
    choiceOf(bind)?.way === undefined &&
    ['local', 'configs'].includes(choice.way) &&
    !same.some((each) => hadFiles(each) || isDatabaseImage({ image: imageOf(each.context), labels: {} })) &&
    // The project's own folder is mounted for its code, and has every other service's folders too.
    (isUserFiles || (!isSent && (parent.bind.projectPath !== '.' || bind.readOnly))) &&
    // If every service mounts the subfolder itself, a separate volume has the same effect.
    (parent.decision.kept !== undefined ||
      !above.every((outer) => same.some((each) => isInside(each, outer))))
  const staysNested = choiceOf(bind)?.way === undefined && earlier.some(({ item }) => hasSubpath(item))
  return isNew || staysNested || choice.way === 'parent'
    ? (findParentFolder(parent.bind) ?? parent)
    : undefined
}

const listEarlierMounts = ({ context, projectPath }: RelativeBind) =>
  context.stack.deployed?.mounts.filter(({ folder }) => folder === projectPath) ?? []

const isInside = (bind: RelativeBind, outer: RelativeBind): boolean =>
  bind.context === outer.context && targetOfFile(outer, bind.projectPath) === bind.cleanTarget

/** @param storage the parent's volume or path on the node */
export function mountSubfolder(bind: RelativeBind, parent: Parent, storage: string, at: unknown): unknown[] {
  const { context, source, target, readOnly, projectPath, cleanTarget } = bind
  const { deployed, binds, mountRecord } = context.stack
  const folder = parent.bind.projectPath
  if (binds.get(folder)?.some((outer) => isInside(bind, outer) && outer.readOnly === readOnly)) return []
  const subpath = escapeDollars(pathInFolder(projectPath, folder))
  const isPath = storage.startsWith('/')
  // Docker does not create a subpath. The deploy creates it in a new volume, or with a tracked file.
  const exists =
    isPath ||
    choiceOf(bind)?.way === 'parent' ||
    listEarlierMounts(bind).some((each) => each.source === storage) ||
    (parent.decision.kept
      ? bind.listing.tracked.length > 0 && Boolean(deployed?.record.folders[folder])
      : parent.choice.way === 'local')
  context.propose({
    key: 'volumes',
    idSuffix: `volumes.${cleanTarget}`,
    effect: 'asked',
    title: `${source} ${exists ? 'is shared with' : 'may not exist in the volume of'} ${parent.bind.source}`,
    reason: 'Both mounts must have the same files.',
    hint: exists
      ? ''
      : `Create the folder in that volume, and choose “parent” for ${context.path}.volumes.${cleanTarget}.`,
    switchable: false,
    ways: [
      { id: 'parent', label: `A subfolder of ${parent.bind.source}` },
      { id: 'local', label: 'A separate volume' },
    ],
    report: () => (exists ? undefined : ['error', 'subfolderMissing']),
    at,
  })
  ;(mountRecord.sources[context.service ?? ''] ??= {})[cleanTarget] = projectPath
  if (isPath) return [plainScalar(`${posix.join(storage, subpath)}:${target}${readOnly ? ':ro' : ''}`)]
  return [toSubpathMount(storage, subpath, bind)]
}

export const toSubpathMount = (
  volume: string,
  subpath: string,
  { target, readOnly }: Pick<RelativeBind, 'target' | 'readOnly'>,
) =>
  mapping({
    type: plainScalar('volume'),
    source: plainScalar(volume),
    target: plainScalar(target),
    ...(readOnly && { read_only: plainScalar('true') }),
    volume: mapping({ nocopy: plainScalar('true'), subpath: quoted(subpath) }),
  })
