// Chooses what a project's bind mount becomes by default. Facts about the files decide, and in doubt the mount stays.
import { isDatabaseFile } from '#shared/databases/databaseFiles.ts'
import { isCopiedBy } from '../../dockerfileStages.ts'
import { isPlaceholder } from '../../mountedFiles.ts'
import { findChoice } from '../ruleContext.ts'
import { readStages } from './builtImage.ts'
import { canStoreInSwarm } from './fileObjects.ts'
import { hasDatabaseFile, userFilesPattern, writableFilePattern, type RelativeBind } from './inspectBind.ts'
import { findFormerMount, findKeptMount, type KeptMount } from './keptMount.ts'

export interface BindDecision {
  /** The ID of the default option. */
  readonly way: string
  /** True if a volume gets the current files in every deploy. Otherwise, it is filled once. */
  readonly isCopy: boolean
  readonly kept?: KeptMount
}

export function decideBind(bind: RelativeBind): BindDecision {
  const { context, projectPath, listing } = bind
  const { binds, mounted, runOnce, choices } = context.stack
  const all = binds.get(projectPath) ?? []
  const isForMigrations =
    bind.hasTrackedContent &&
    all.every((each) => runOnce.has(each.context.service ?? '') && !hasDatabaseFile(each))
  const isCopy = hasFiles(bind) && (isForMigrations || all.every((each) => each.readOnly || each.isSentFile))
  if (bind.localPath !== null) {
    const isConfig = bind.isOneFile && !bind.hasCodeName && bind.isOnlyRead && canUseConfigs(bind)
    return { way: isConfig ? 'configs' : 'bind', isCopy }
  }
  if (isForMigrations) {
    // The image has the current files too, and a copy of the whole context would hide what the build added.
    if (bind.isInImage && (bind.inBuild === '' || listing.read !== 'all')) return { way: 'out', isCopy }
    return { way: canUseConfigs(bind) ? 'configs' : chooseStorage(bind, isCopy), isCopy }
  }

  // A read-only mount gets the project's current files. If there are none, it keeps its volume or host folder.
  const kept = [bind, ...all]
    .filter((each) => !each.readOnly || !hasContent(each))
    .map((each) => findKeptMount(each))
    .find((each) => each !== undefined)
  if (kept !== undefined) return { way: kept.way, isCopy: isCopy && kept.way !== 'local', kept }

  const chosenWay = ({ context: { path }, cleanTarget }: RelativeBind) =>
    findChoice(choices, `${path}.volumes.${cleanTarget}`)?.way
  const isCode = (each: RelativeBind) => each.isInImage && (each.readOnly || !hasDatabaseFile(each))
  const others = all.filter((each) => (chosenWay(each) ?? (isCode(each) ? 'out' : '')) !== 'out')
  // Services that mount the same folder share its volume, also if one of them only reads it.
  const hasVolume =
    !isCopy &&
    others.some((each) => (chosenWay(each) ?? (becomesConfigs(each) ? 'configs' : '')) !== 'configs')
  if (isCode(bind) && !hasVolume) return { way: 'out', isCopy }
  const previous = mounted.get(projectPath)?.way
  const way = previous ?? (becomesConfigs(bind) && !hasVolume ? 'configs' : chooseStorage(bind, isCopy))
  const former = isCopy || way === 'configs' ? undefined : findFormerMount(bind)
  return former ? { way: former.way, isCopy, kept: former } : { way, isCopy }
}

const hasFiles = ({ listing }: RelativeBind): boolean => listing.tracked.length + listing.untracked.length > 0

export const hasContent = ({ listing, isOneFile }: RelativeBind): boolean =>
  isOneFile || [...listing.tracked, ...listing.untracked].some((each) => !isPlaceholder(each))

const canUseConfigs = ({ context, files, listing, mayBeEmpty }: RelativeBind): boolean =>
  listing.read === 'all' && canStoreInSwarm(context, files, mayBeEmpty)

function becomesConfigs(bind: RelativeBind): boolean {
  const { path, files, isOneFile } = bind
  if (!canUseConfigs(bind)) return false
  if (bind.readOnly) return true
  // No node has a project's file, so a read-only copy is better than none.
  if (isOneFile)
    return (
      bind.isOnlyRead ||
      (files[0]?.encoding === 'utf8' && !writableFilePattern.test(path) && !isDatabaseFile(path))
    )
  return bind.isOnlyRead && hasContent(bind) && !userFilesPattern.test(path) && !isBesideCode(bind)
}

/** Whether a `COPY` includes the folder. If such a folder is writable and has no code, it probably holds data. */
const isBesideCode = ({ context, hasCodeName, inBuild }: RelativeBind): boolean =>
  hasCodeName &&
  readStages(context)?.copies.some(({ sources }) =>
    sources.some((each) => isCopiedBy(each, inBuild ?? '')),
  ) !== false

/** A single file can only be a read-only copy. A missing path counts as a file if it has an extension. */
function chooseStorage(bind: RelativeBind, isCopy: boolean): string {
  if (bind.isOneFile) return isCopy && bind.isSentFile && bind.files.length > 0 ? 'local' : 'bind'
  return !hasFiles(bind) && (/\.[a-z]{1,5}$/.test(bind.path) || isDatabaseFile(bind.path)) ? 'bind' : 'local'
}
