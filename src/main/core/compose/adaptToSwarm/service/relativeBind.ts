// Converts bind mounts of project files and folders into mounts that work on any node.
import { posix } from 'node:path'
import { isMap } from 'yaml'
import { capitalize } from '#shared/text/strings.ts'
import { dropKey, ensureMap, mapping, plainScalar, seqIn, setKey } from '#shared/yaml/yamlNodes.ts'
import { digestMount, FOLDER_LIMITS } from '../../folderManifest.ts'
import { isAtOrBelow } from '../../mountedFiles.ts'
import { escapeDollars } from '#shared/compose/parseEnvStatement.ts'
import { hasDriveLetter } from '../../load/paths.ts'
import { nameFromPath, uniqueName, pathOnNodes } from '../generatedNames.ts'
import { folderLabel } from '#shared/compose/folderVolumes.ts'
import { expandVariables, imageOf, type Choice, type RuleContext } from '../ruleContext.ts'
import { passwordHint, findSavedShare, shareVolume, shareChoices } from '../shares.ts'
import { decideBind, type BindDecision } from './decideBind.ts'
import { adaptFolderUpdates, needsOwnOwner } from './folderUpdates.ts'
import { canStoreInSwarm, describeFileObjects, mountAsFileObject } from './fileObjects.ts'
import {
  copiesLocalFiles,
  inspectBind,
  isHiddenByMount,
  targetOfFile,
  type RelativeBind,
} from './inspectBind.ts'
import { reuseMount } from './keptMount.ts'
import { findParentFolder, mountSubfolder, toSubpathMount } from './nestedMount.ts'
import { hasSubpath, resolveMount, splitVolumeEntry, targetOf, type Mount } from './parseMount.ts'

export function recordBinds(context: RuleContext): void {
  const { binds, targets } = context.stack
  const service = context.service ?? ''
  for (const item of seqIn(context.node, 'volumes')?.items ?? []) {
    targets.set(service, [...(targets.get(service) ?? []), targetOf(item)])
    const mount = resolveMount(context, item)
    if (mount === null || !isProjectPath(mount)) continue
    const bind = inspectBind(context, mount)
    binds.set(bind.projectPath, [...(binds.get(bind.projectPath) ?? []), bind])
  }
}

/** A Windows container has a Windows target, and its node may have the folder. */
export const isProjectPath = ({ source, target }: Mount): boolean =>
  /^(\.{1,2}(\/|$)|~)/.test(source) || (hasDriveLetter(source) && target.startsWith('/'))

/** Returns the mount's replacement. An empty list removes the mount. */
export function adaptRelativeBind(context: RuleContext, item: unknown, mount: Mount): readonly unknown[] {
  const bind = inspectBind(context, mount)
  const parent = findParentFolder(bind)
  if (parent !== undefined) {
    const [entry] = replaceBind(parent.bind, null, parent.choice, parent.decision)
    return mountSubfolder(bind, parent, splitVolumeEntry(entry).source, item)
  }
  const decision = decideBind(bind)
  const choice = proposeReplacement(bind, item, decision)
  if (!choice.on) return [item]
  const kept = keptBy(choice, decision)
  const replacement = replaceBind(bind, item, choice, decision)
  const hasVolume = !['out', 'configs', 'bind', 'empty'].includes(choice.way ?? '') && !hasSubpath(kept?.item)
  const isUpdated = hasVolume && !decision.isCopy && adaptFolderUpdates(bind, kept !== undefined)
  if (bind.localPath === null) recordOutcome(bind, choice, decision, isUpdated)
  return replacement
}

const keptBy = ({ way, text }: Choice, { kept }: BindDecision) =>
  kept?.way === way && (text ?? '') === kept.text ? kept : undefined

function proposeReplacement(bind: RelativeBind, item: unknown, decision: BindDecision): Choice {
  const { context, source, files, inBuild, listing } = bind
  const { way, kept, isCopy } = decision
  const objectsLabel = describeFileObjects(files)
  const isRead =
    listing.read === 'all' ||
    listing.digests?.[isCopy ? 'all' : 'tracked'] !== undefined ||
    (!isCopy && (listing.read === 'tracked' || !bind.hasTrackedContent))
  const isRefused = (choice: Choice) => choice.way === 'local' && !isRead && !keptBy(choice, decision)
  const mayBeWritten = !bind.readOnly && !(bind.isOneFile && bind.isOnlyRead)
  // After a conversion, the service reads the files on the node, not those of this copy of the project.
  const isFrozen = context.stack.deployed?.isConverted === true && bind.hasTrackedContent && bind.isOnlyRead
  const volume = isCopy
    ? 'a read-only volume with its current files'
    : bind.hasTrackedContent
      ? 'a volume with its tracked files'
      : 'an empty volume'
  const describe = (choice: Choice): readonly [outcome: string, hint: string] => {
    const savedShare = findSavedShare(context, choice.way)
    if (keptBy(choice, decision))
      return [
        `stays ${kept?.label}`,
        isFrozen ? 'To send the project’s files in each deploy, add “:ro”.' : '',
      ]
    if (isRefused(choice))
      return ['is too large to copy, or has an unreadable file', describeInlineBuild(bind)]
    if (savedShare !== null)
      return [
        `becomes a volume on the share ${savedShare.name}`,
        `Copy the service’s data to the share. ${passwordHint(savedShare)}`.trim(),
      ]
    return describeWay(choice, objectsLabel, volume)
  }
  const ways = [
    ...(inBuild !== null ? [{ id: 'out', label: 'Remove the mount (the files are in the image)' }] : []),
    ...(canStoreInSwarm(context, files, bind.mayBeEmpty)
      ? [{ id: 'configs', label: `${capitalize(objectsLabel)} mounted in every task` }]
      : []),
    ...(isRead || way === 'local' ? [{ id: 'local', label: capitalize(volume) }] : []),
    ...(isRead && !isCopy && !bind.hasTrackedContent ? [] : [{ id: 'empty', label: 'An empty volume' }]),
    ...shareChoices(context),
    { id: 'bind', label: 'A folder on the node' },
  ]
  const choice = context.propose({
    key: 'volumes',
    idSuffix: `volumes.${targetOf(item)}`,
    effect: bind.localPath !== null || (way === 'configs' && !mayBeWritten) ? 'changed' : 'asked',
    title: (selected) => `${source} ${describe(selected)[0]}`,
    reason: (selected) =>
      selected.way === 'out'
        ? 'The image is built from these files. Mounting them would hide the newer files in a rebuilt image.'
        : isRefused(selected)
          ? FOLDER_LIMITS
          : hasDriveLetter(source)
            ? 'Linux nodes do not have this Windows path.'
            : 'This path is relative to the Compose file and exists on only one host, but tasks can run on any node.',
    hint: (selected) => describe(selected)[1],
    ways: ways.map((each) => (each.id === kept?.way ? { ...each, label: capitalize(kept.label) } : each)),
    way,
    text: kept?.text ?? bind.localPath ?? '',
    report: (selected) => {
      if (isRefused(selected)) return ['error', 'mountTooLarge']
      if (selected.way === 'out') return ['note', 'mountLeftOut']
      if (keptBy(selected, decision) && isFrozen) return ['note', 'mountKept']
      return selected.way === 'configs' && mayBeWritten && !bind.isOnlyRead
        ? ['note', 'mountReadOnly']
        : undefined
    },
    textFor: ['nfs', 'cifs', 'bind'],
    at: item,
  })
  if (isRefused(choice) || (bind.isSentFile && isCopy && !isRead))
    context.stack.unread.set(bind.projectPath, isCopy ? 'all' : 'tracked')
  return choice
}

function describeWay({ way, text }: Choice, objects: string, volume: string): readonly [string, string] {
  if (way === 'out')
    return [
      'is no longer mounted because its content is in the image',
      'Choose another option if the application writes to this path.',
    ]
  if (way === 'configs')
    return [`becomes ${objects}`, 'The service gets read-only copies of the current files.']
  if (way === 'bind')
    return ['becomes a path on the node', 'Enter an absolute path. The plan checks whether the path exists.']
  if (way === 'local' || way === 'empty')
    return [
      `becomes ${way === 'local' ? volume : 'an empty volume'}`,
      'If the data is already on a node, choose “A folder on the node”.',
    ]
  return [
    `becomes ${way === 'nfs' ? 'an NFS' : 'a CIFS'} volume${text ? ` on ${text}` : ''}`,
    'Enter the server and path, then copy the service’s data to the share.',
  ]
}

function describeInlineBuild({ context, path, target, cleanTarget, inBuild }: RelativeBind): string {
  const { targets, binds } = context.stack
  const code = [...binds.values()]
    .flat()
    .flatMap((each) => (each.context === context && decideBind(each).way === 'out' ? each.cleanTarget : []))
  const volume = targets
    .get(context.service ?? '')
    ?.find((each) => ![cleanTarget, ...code].includes(each) && isAtOrBelow(cleanTarget, each))
  if (volume !== undefined)
    return `Copy the folder to a node, and choose “bind” with its path. In the image, the mount at ${volume} would hide its later versions.`
  if (inBuild !== null)
    return `Replace the mount with “COPY ${inBuild || '.'} ${target}” in the service’s Dockerfile.`
  const dockerfile = `FROM ${imageOf(context) || 'IMAGE'}\nCOPY . ${target}`
  return `To build it into the image, replace the mount and “image” with: build: { context: ${JSON.stringify(path)}, dockerfile_inline: ${JSON.stringify(dockerfile)} }`
}

function replaceBind(
  bind: RelativeBind,
  item: unknown,
  choice: Choice,
  decision: BindDecision,
): readonly unknown[] {
  const kept = keptBy(choice, decision)
  if (kept) return [reuseMount(bind, kept)]
  const [{ way, text }, { isCopy }] = [choice, decision]
  const { context, path, projectPath, target, options } = bind
  const { mounted, name } = context.stack
  // The mount is removed because this service's image contains the files. Do not save this choice for other
  // services that mount the path, because their images may lack the files.
  if (way === 'out') return []
  if (!mounted.has(projectPath)) mounted.set(projectPath, { way, volume: null })
  const enteredText = (text ?? '').trim()
  if (way === 'configs') {
    for (const file of bind.files.filter((each) => !isHiddenByMount(bind, each.path)))
      mountAsFileObject(context, file, targetOfFile(bind, file.path), bind.listing)
    return []
  }
  if (way === 'bind') {
    const nodePath =
      enteredText === bind.localPath ? escapeDollars(enteredText) : pathOnNodes(name, path, enteredText)
    return [withSource(item, `${nodePath}:${target}${formatOptions(options)}`, nodePath)]
  }
  // A bind mount never receives the image's files, and Docker cannot copy them to an export with root_squash.
  const isNfs = (findSavedShare(context, way)?.share.kind ?? way) === 'nfs'
  const isNamedAfterFiles = isCopy && way === 'local'
  // Docker fills a new volume from the image, which may contain the user's local data. `nocopy` prevents that.
  const hasLocalData = !isCopy && context.stack.binds.get(projectPath)?.some(copiesLocalFiles)
  const flags = [
    ...(bind.readOnly || isNamedAfterFiles ? ['ro'] : []),
    ...(isNfs || hasLocalData || (way === 'local' && !isCopy && needsOwnOwner(bind)) ? ['nocopy'] : []),
  ]
  const volume = declareVolume(bind, way, enteredText, isNamedAfterFiles)
  if (isNamedAfterFiles && bind.isOneFile)
    return [toSubpathMount(volume, escapeDollars(posix.basename(projectPath)), { target, readOnly: true })]
  return [plainScalar(`${volume}:${target}${formatOptions(flags)}`)]
}

/** Records what the next translation and the plan's guard need, and warns if the service will lack files. */
function recordOutcome(
  bind: RelativeBind,
  { way }: Choice,
  { isCopy }: BindDecision,
  isUpdated: boolean,
): void {
  const { context, source, target, listing } = bind
  const { mountRecord, notes } = context.stack
  const service = context.service ?? ''
  const warn = (code: string, message: string, hint: string) =>
    notes.push({ severity: 'warning', code, message: `${service}: ${message}`, hint })
  const getsCurrentFiles = way === 'configs' || (way === 'local' && isCopy)
  if (way === 'out' || (way === 'configs' && !bind.isOneFile)) {
    if (!bind.readOnly) (mountRecord.leftOut[service] ??= []).push(expandVariables(context, target))
  } else if (!getsCurrentFiles) (mountRecord.sources[service] ??= {})[bind.cleanTarget] = bind.projectPath
  if (bind.isInImage && way !== 'out' && !getsCurrentFiles && !isUpdated)
    warn(
      'codeHidden',
      `The mount of ${source} keeps its old files, so new builds do not change ${target}.`,
      `If it holds only code, choose “out” for services.${service}.volumes.${bind.cleanTarget}. If it also holds data, mount only the data’s folder.`,
    )
  if (way !== 'configs' && way !== 'local') return
  const skipped = listing.skippedLinks.find(
    (each) => way === 'configs' || !listing.modes?.some(({ path }) => path === each),
  )
  if (skipped !== undefined)
    warn(
      'linkLeftOut',
      `${skipped} is left out, because it is a link that is broken or leaves the project, or a submodule that was not fetched.`,
      'Replace it with its files.',
    )
  // The paths of a stack's files are trimmed. A large folder is not among them.
  const padded = listing.digests ? undefined : listing.tracked.find((path) => path !== path.trim())
  if (padded !== undefined)
    warn(
      'fileLeftOut',
      `“${padded}” cannot be sent, because its name starts or ends with a space.`,
      'Rename the file.',
    )
}

const formatOptions = (options: readonly string[]): string =>
  options.length > 0 ? `:${options.join(',')}` : ''

/** Returns the volume's name. Services that mount the same path in the same way share the volume. */
function declareVolume(bind: RelativeBind, way: string | null, text: string, isCopy: boolean): string {
  const { context, projectPath } = bind
  const { mounted, root, deployed } = context.stack
  const previous = mounted.get(projectPath)
  if (previous?.way === way && previous.volume) return previous.volume
  const base = nameFromPath(bind.path)
  // A volume is filled only once, so changed files need a new one. Docker would read a single letter as a drive.
  const name = uniqueName(
    root,
    'volumes',
    isCopy ? `${base}_${digestMount(bind, projectPath, 'all')}` : base.replace(/^[a-z]$/i, '$&_data'),
    (key) => (deployed?.folderOf(key) ?? projectPath) !== projectPath,
  )
  if (previous?.way === way) mounted.set(projectPath, { way, volume: name })
  const driver = plainScalar('local')
  const definition =
    way === 'local'
      ? mapping({ driver, labels: mapping({ [folderLabel]: plainScalar(projectPath) }) })
      : way === 'empty'
        ? mapping({ driver })
        : shareVolume(context, way, text)
  setKey(ensureMap(root, 'volumes'), name, definition)
  return name
}

const withSource = (item: unknown, short: string, source: string): unknown => {
  if (isMap(item)) {
    setKey(item, 'source', plainScalar(source))
    dropKey(item, 'src')
    return item
  }
  return plainScalar(short)
}
