// Brings a folder's files to a node: as a read-only copy, or as an update of the volume that a service writes to.
import { AppError } from '#shared/errors.ts'
import { folderLabel } from '#shared/compose/folderVolumes.ts'
import type { MountSpec } from '#shared/services/dockerSpec.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import { formatList, pluralize } from '#core/actions/previewText.ts'
import { nameFromPath } from '#core/compose/adaptToSwarm/generatedNames.ts'
import { createTarStream } from '#core/docker/tar.ts'
import { createVolumeWithFiles, type VolumeShell } from '../../storage/index.ts'
import type { VolumeFill } from './planVolumeFiles.ts'
import {
  compareFolder,
  listCandidates,
  type FolderRules,
  type FolderVersions,
  type FoundFiles,
} from './compareFolder.ts'
import { folderChangedError, toTarEntries, type FolderFiles } from './folderFiles.ts'
import {
  toMount,
  toSnapshot,
  bindHelper,
  type WithHelper,
  type Helper,
  type HelperOptions,
  type HelperTools,
} from './folderHelper.ts'
import * as scripts from './folderScripts.ts'

export interface FolderUpdate extends Pick<HelperOptions, 'node' | 'volume' | 'images'> {
  readonly stack: string
  readonly folder: string
  readonly digest: string
  readonly mount: MountSpec
  readonly subpaths: readonly string[]
  readonly isShare: boolean
  readonly versions: FolderVersions
  readonly rules: FolderRules
  /** Where the files come from: the project, or else the node that has their snapshot. */
  readonly source: FolderFiles | HelperOptions['node']
  /** The digest of a snapshot on the node, which saves sending the unchanged files. */
  readonly base: string | undefined
  readonly replacesFiles: boolean
  /** True if this deploy fills the volume, so that only the snapshot is left to save. */
  readonly isFilled: boolean
}

const UPDATE_SCRIPTS = ['reuse', 'unpack', 'save', 'compare', 'update']
/** Their paths are a command's arguments. */
const MAX_PACKED_FILES = 500

export const toReplacedVolume = (stack: string, folder: string): string =>
  `${stack}_${nameFromPath(folder)}_replaced`

/** Filling a new volume must also work on a node that has no image with a shell. */
const ifNoHelper =
  <T>(result: T) =>
  (error: unknown): T => {
    if (error instanceof AppError && error.code === 'image.unresolved') return result
    throw error
  }

export async function fillVolume(
  { node, files, base, ...fill }: VolumeFill,
  tools: HelperTools,
  signal: AbortSignal,
): Promise<void> {
  const { manifest } = files
  const all = [...manifest.keys()]
  const mounts = { base: toMount({ name: base ?? '', labels: {} }, true), copy: toMount(fill.volume) }
  const options = { node, volume: fill.volume.name, images: [fill.image], mounts, isExclusive: true }
  const paths =
    base === undefined
      ? all
      : await bindHelper(tools)(options, signal, ({ shell }) =>
          scripts.copyUnchanged(shell, { from: 'base', to: 'copy' }, manifest, signal),
        ).catch(ifNoHelper(all))
  const engine = await (await tools.nodeHost(node.id, signal)).engine(signal)
  await files.open(signal, (read) =>
    createVolumeWithFiles(
      engine,
      { ...fill, files: toTarEntries(manifest, paths, read) },
      tools.logins,
      signal,
    ),
  )
}

export async function compareVolume(
  { shell, asShareOwner }: Helper,
  { versions, rules, isShare }: Pick<FolderUpdate, 'versions' | 'rules' | 'isShare'>,
  signal: AbortSignal,
) {
  const owner = isShare ? await asShareOwner() : shell
  const found = await scripts.readFiles(owner, listCandidates(versions, rules), signal)
  return { owner, found, changes: compareFolder(versions, found, rules) }
}

/**
 * Saves the new version as a snapshot first, so that the next deploy knows every file that this one may write.
 * @param beforeWrite is called with the paths that are about to change, and what the volume has there
 */
export function updateFolder(
  update: FolderUpdate,
  withHelper: WithHelper,
  signal: AbortSignal,
  beforeWrite?: (
    shells: Record<'shell' | 'owner', VolumeShell>,
    paths: string[],
    found: FoundFiles,
  ) => Promise<void>,
): Promise<string> {
  const { stack, folder, digest, base, volume, versions } = update
  const replacedVolume = toReplacedVolume(stack, folder)
  const mounts = {
    volume: { ...update.mount, ReadOnly: false },
    ...(base && { [base]: toMount(toSnapshot(stack, folder, base), true) }),
    [digest]: toMount(toSnapshot(stack, folder, digest)),
    ...(update.replacesFiles && {
      replaced: toMount({ name: replacedVolume, labels: { [STACK_LABEL]: stack, [folderLabel]: folder } }),
    }),
  }
  const updating = withHelper(
    { ...update, mounts, isExclusive: true, scripts: UPDATE_SCRIPTS },
    signal,
    async (helper) => {
      const { shell } = helper
      await saveSnapshot(shell, update, withHelper, signal)
      if (update.isFilled) return ''
      // The app has kept running since the plan.
      const { owner, found, changes } = await compareVolume(helper, update, signal)
      const { write, remove, replaced, conflicts, blocked } = changes
      const unplanned = [...conflicts, ...blocked, ...(update.replacesFiles ? [] : replaced)]
      if (unplanned.length > 0)
        throw new AppError(
          'engine.conflict',
          `${formatList(unplanned)} changed in both ${folder} and ${volume}, so no file was updated.`,
          { hint: 'Deploy again, and choose a version in the plan.' },
        )
      const subfolder = new Date().toISOString().replaceAll(/\.\d+|:/g, '')
      await scripts.saveFiles({ shell, owner }, `replaced/${subfolder}`, replaced, signal)
      await beforeWrite?.({ shell, owner }, [...write, ...remove], found)
      await scripts.applyChanges(owner, changes, update, versions.next, signal)
      const saved = replaced.length > 0 ? `. The replaced files are in ${replacedVolume}/${subfolder}` : ''
      return `${pluralize(write.length, 'file')} written, ${remove.length} deleted${saved}`
    },
  )
  return update.isFilled ? updating.catch(ifNoHelper('')) : updating
}

async function saveSnapshot(
  shell: VolumeShell,
  update: FolderUpdate,
  withHelper: WithHelper,
  signal: AbortSignal,
): Promise<void> {
  const { stack, folder, digest, base, source } = update
  const manifest = update.versions.next
  const to = `${digest}/files`
  const paths = await scripts.copyUnchanged(
    shell,
    { from: base ? `${base}/files` : 'volume', to },
    // The manifest has all that a link needs.
    new Map([...manifest].filter(([, { link }]) => link === undefined)),
    signal,
  )
  const unpack = async (archive: AsyncIterable<Uint8Array>, sent: readonly string[]) => {
    if (!(await scripts.unpackFiles(shell, { to, archive }, { manifest, paths: sent }, signal)))
      throw 'open' in source
        ? folderChangedError(folder)
        : new AppError(
            'host.commandFailed',
            `This version of ${folder} could not be read on ${source.hostname}.`,
            {
              hint: 'Deploy its commit from the project’s folder or repository.',
            },
          )
  }
  const mounts = { [digest]: toMount(toSnapshot(stack, folder, digest), true) }
  if (paths.length > 0)
    await ('open' in source
      ? source.open(signal, (read) => unpack(createTarStream(toTarEntries(manifest, paths, read)), paths))
      : withHelper({ ...update, node: source, mounts }, signal, async (other) => {
          for (let start = 0; start < paths.length; start += MAX_PACKED_FILES) {
            const some = paths.slice(start, start + MAX_PACKED_FILES)
            await unpack(scripts.packFiles(other.shell, to, some, signal), some)
          }
        }))
  await scripts.saveManifest(shell, digest, manifest, signal)
}
