// Creates the destination and the helper containers for each volume and host path of a move, while the services are
// still running.
import { randomBytes } from 'node:crypto'
import { posix } from 'node:path'
import { folderLabel, folderSnapshotLabel, listFolderVersions } from '#shared/compose/folderVolumes.ts'
import { AppError } from '#shared/errors.ts'
import { isNetworkFileSystem } from '#shared/storage/classifyMount.ts'
import { isInFolder } from '#shared/storage/hostPaths.ts'
import { formatPreciseBytes } from '#shared/text/units.ts'
import { awaitAll } from '#shared/util/awaitAll.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import { getPath } from '#shared/util/json.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'
import { copyLabel } from '../migration/copyVolumeData.ts'
import { HELPER_IMAGE, HELPER_IMAGES } from '#core/images/helperImage.ts'
import { removeContainer } from '#core/containers/scratchContainers.ts'
import { listVolumes } from '#core/docker/api/volumes.ts'
import { openTransfer } from '#core/transfer/transfer.ts'
import { volumeExistsError } from '../volumes/checkVolumeName.ts'
import {
  createHostFolder,
  hostStagingFolder,
  resolveHostTarget,
  runHostScript,
  setAsideFolder,
} from '../replaceData/replaceHostPath.ts'
import { shareStagingFolder } from '../replaceData/replaceShareContents.ts'
import {
  runScript as runContainerScript,
  runVolumeScript,
  createStamp,
} from '../replaceData/replaceVolumeContents.ts'
import { createVolume, inspectVolume, volumeRecord } from '../volumes/volumeApi.ts'
import { tooLargeError } from './fileList.ts'
import { helperName, MOVE_LABEL, type Move, type Side, type StagedCopy } from './moveJournalEntry.ts'
import type { MovePlan } from './movePlan.ts'
import { assertNoLinkBetween, conflictError, type PlannedPath } from './planData.ts'
import { assertSucceeded, createScriptJob, saveStagedCopy } from './stagedCopies.ts'
import {
  openVolumeShell,
  prestartScripts,
  runScript,
  type HelperMounts,
  type VolumeShell,
} from './volumeShell.ts'
import { VolumeSync } from './volumeSync.ts'

/** The target needs 5% extra free space for data that is written during the copy. */
const SPACE_FACTOR = 1.05
const MAX_VOLUME_BYTES = 2 * 2 ** 40
const EXIT_MARKER_FOUND = 86
const MARKER_CLEANUP_TIMEOUT_MS = 30_000
/** Staged data must be named `volume`. A single file needs a folder around it, which is the working directory. */
const DATA_PATH = '/volume/volume'

export interface DataCopy {
  readonly sync: VolumeSync
  /** For a host path, opens the data after it has left the staging folder. */
  readonly openDestination?: (signal: AbortSignal) => Promise<VolumeShell>
}

export interface PreparedCopy {
  readonly copies: readonly DataCopy[]
  /** These never change, so one pass before the stop is enough. */
  readonly snapshots: readonly DataCopy[]
  readonly bytes: number
}

type ResolvedPath = Awaited<ReturnType<typeof resolveHostTarget>>

export async function prepareCopy(
  move: Move,
  plan: MovePlan,
  image: string | undefined,
  signal: AbortSignal,
): Promise<PreparedCopy> {
  const images = image ? [image] : [imageOf(plan.requested.Spec), ...HELPER_IMAGES]
  const preparation = new CopyPreparation(move, plan, images, signal)
  for (const { source } of move.record.volumes) await preparation.addVolume(source)
  for (const path of plan.paths) await preparation.addPath(path)
  for (const { name } of move.record.boundVolumes ?? []) await preparation.addBoundVolume(name)
  const copies = preparation.copies.splice(0)
  const snapshots = await listMissingSnapshots(move, plan, signal)
  move.save({ snapshots })
  for (const name of snapshots) await preparation.addVolume(name)
  return { copies, snapshots: preparation.copies, bytes: preparation.bytes }
}

/** A deploy compares a folder's volume with its snapshots, and a rollback takes its files from them. */
async function listMissingSnapshots(move: Move, { services }: MovePlan, signal: AbortSignal) {
  const folders = services.flatMap(({ raw: { Spec } }) =>
    listFolderVersions(Spec).map(({ folder }) => ({ folder, stack: getPath(Spec, 'Labels', STACK_LABEL) })),
  )
  if (folders.length === 0) return []
  const list = async (side: Side) =>
    (await listVolumes(await move.connect(side, signal), signal)).map((raw) => volumeRecord.parse(raw))
  const [source, target] = await Promise.all([list('source'), list('target')])
  const isWanted = (labels: Readonly<Record<string, string>>): boolean =>
    folderSnapshotLabel in labels &&
    folders.some(({ folder, stack }) => labels[folderLabel] === folder && labels[STACK_LABEL] === stack)
  return source.flatMap(({ Name, Labels }) =>
    isWanted(Labels ?? {}) && !target.some((each) => each.Name === Name) ? Name : [],
  )
}

const createId = (): string => randomBytes(4).toString('hex')

const volumeMount = (Source: string, ReadOnly: boolean): HelperMounts => ({
  mounts: [{ Type: 'volume', Source, Target: '/volume', ReadOnly, VolumeOptions: { NoCopy: true } }],
  workingDir: '/volume',
})

class CopyPreparation {
  readonly copies: DataCopy[] = []
  bytes = 0
  readonly #move: Move
  readonly #plan: MovePlan
  readonly #images: readonly string[]
  readonly #signal: AbortSignal
  readonly #stamp = createStamp()
  readonly #workingImages: Partial<Record<Side, string>> = {}
  readonly #bytesByFileSystem = new Map<string, number>()
  /** The paths that need no further work, including everything inside them. */
  readonly #covered: Array<{ path: string; realPath: string }> = []

  constructor(move: Move, plan: MovePlan, images: readonly string[], signal: AbortSignal) {
    this.#move = move
    this.#plan = plan
    this.#images = images
    this.#signal = signal
  }

  async addVolume(name: string): Promise<void> {
    const [move, signal] = [this.#move, this.#signal]
    const { labels } = await this.#readVolume(name)
    const isStale = this.#plan.staleVolumes.includes(name)
    const staging = isStale ? `${name}-moving-${createId()}` : name
    const before = `${name}-before-${this.#stamp}`
    const copy: StagedCopy | null = isStale
      ? {
          target: name,
          staging,
          before,
          image: await this.#findImage('target'),
          isReadOnly: false,
          state: 'staged',
        }
      : null
    if (copy) saveStagedCopy(move, copy)
    const spec = { name: staging, driver: 'local', options: {}, labels }
    if (!(await createVolume(await move.connect('target', signal), spec, signal)))
      throw volumeExistsError(staging, [move.record.nodes.target.hostname])
    if (copy)
      assertSucceeded(
        await runVolumeScript(await this.#job('target', name), 'probe', copy, signal),
        move,
        name,
      )
    await this.#addCopy(name, volumeMount(name, true), volumeMount(staging, false))
  }

  async addBoundVolume(name: string): Promise<void> {
    const signal = this.#signal
    const engine = await this.#move.connect('target', signal)
    if ((await inspectVolume(engine, name, signal)) !== null) return
    // Docker creates a missing volume from the options in the service's spec.
    if ((await inspectVolume(await this.#move.connect('source', signal), name, signal)) === null) return
    await createVolume(engine, await this.#readVolume(name), signal)
  }

  /** Call this for a folder before the paths inside it. */
  async addPath(planned: PlannedPath): Promise<void> {
    const { path, use, info } = planned
    const outer = this.#covered.find((folder) => isInFolder(path, folder.path))
    // The plan does not check read-only folders, and sees no links on a node without a shell.
    if (outer !== undefined && use === 'write') {
      const { path: realPath } = await resolveHostTarget(await this.#job('source', path), path, this.#signal)
      assertNoLinkBetween({ path, realPath }, outer, this.#plan.nodes.source.hostname)
    }
    if (use === 'shared' || use === 'system' || outer !== undefined) return
    if (use === 'disposable') {
      const attributes = info.source.attributes ?? { owner: '0:0', mode: '755' }
      return createHostFolder(await this.#job('target', path), path, attributes, this.#signal)
    }
    if (use === 'read' && ['folder', 'file', 'special'].includes(info.target.kind)) return
    let source: ResolvedPath, target: ResolvedPath
    try {
      source = await resolveHostTarget(await this.#job('source', path), path, this.#signal)
      target = await resolveHostTarget(await this.#job('target', path), path, this.#signal)
    } catch (error) {
      // A node without a shell reveals only now that the path belongs to the system.
      if (use === 'read' && error instanceof AppError && error.code === 'input.invalid') return
      throw error
    }
    if (use === 'read' && (target.kind !== 'missing' || source.kind === 'missing')) return
    this.#covered.push({ path, realPath: source.path })
    if (await this.#isSameStorage(path, source, target)) {
      const { record } = this.#move
      this.#move.save({ sameStorage: [...(record.sameStorage ?? []), path] })
      this.#move.warnings.add(`${path} was not copied, because both nodes see the same files there`)
    } else await this.#stagePath(planned, source, target)
  }

  async #stagePath({ path, info }: PlannedPath, source: ResolvedPath, target: ResolvedPath): Promise<void> {
    const [move, signal] = [this.#move, this.#signal]
    const { hostname } = move.record.nodes.target
    const isFile = source.kind === 'file'
    const hasContent = target.kind !== 'missing' && (target.kind !== 'empty' || isFile)
    if (hasContent && isNetworkFileSystem(info.target.fileSystem))
      throw conflictError(
        `${path} is on a network share on ${hostname}, and other nodes may use its files.`,
        'Choose another node. If the service should use the share, mount it on the service’s current node too.',
      )
    const alias = move.record.staged?.find(
      ({ host }) =>
        host !== undefined && (isInFolder(host.path, target.path) || isInFolder(target.path, host.path)),
    )
    if (alias !== undefined)
      throw conflictError(
        `${path} and ${alias.target} overlap through a symbolic link on ${hostname}.`,
        'Remove the link, or choose another node.',
      )
    const shares = this.#plan.paths.filter(
      (each) =>
        each.use === 'shared' &&
        each.info.source.kind === 'folder' &&
        isInFolder(each.path, path) &&
        isInFolder(each.info.source.realPath, source.path),
    )
    const keep = shares.map((each) => ({
      path: posix.relative(path, each.path),
      ...each.info.source.attributes,
    }))
    const host = { path: target.path, workFolder: target.workFolder }
    const copy = {
      target: path,
      host,
      staging: `move-${createId()}`,
      before: hasContent ? setAsideFolder(host, this.#stamp) : null,
      keep,
      image: await this.#findImage('target'),
      isReadOnly: !this.#plan.paths.some((each) => each.use === 'write' && isInFolder(each.path, path)),
      state: 'staged',
    } satisfies StagedCopy
    saveStagedCopy(move, copy)
    assertSucceeded(await runHostScript(await this.#job('target', path), 'prepare', copy, signal), move, path)
    // The runtime creates a missing working directory, and thereby the staged folder.
    const workingDir = isFile ? posix.dirname(DATA_PATH) : DATA_PATH
    const readOnly = (Source: string): HelperMounts => ({
      mounts: [
        { Type: 'bind', Source, Target: DATA_PATH, ReadOnly: true },
        // An empty file system hides each share from the copy.
        ...keep.map((each) => ({ Type: 'tmpfs', Target: posix.join(DATA_PATH, each.path) })),
      ],
      workingDir,
    })
    const staging = {
      mounts: [{ Type: 'bind', Source: hostStagingFolder(copy), Target: '/volume' }],
      workingDir,
    }
    await this.#addCopy(path, readOnly(source.path), staging, async (each) => {
      await removeContainer(await move.connect('target', each), helperName(move.record.id, path), each)
      return this.#open('target', path, readOnly(target.path), each)
    })
  }

  /**
   * Creates a hidden folder on the target node and looks for it on the source node. The file system types are not
   * enough: one node may be the file server, and Swarmdeck does not know every cluster file system.
   */
  async #isSameStorage(path: string, source: ResolvedPath, target: ResolvedPath): Promise<boolean> {
    if (target.kind === 'missing' || (source.kind === 'file') !== (target.kind === 'file')) return false
    const folderOf = ({ kind, path: real }: ResolvedPath): string =>
      kind === 'file' ? posix.dirname(real) : real
    const host = { path: target.path, workFolder: folderOf(target) }
    const marker = { host, staging: `move-${createId()}`, before: null }
    const job = await this.#job('target', path)
    try {
      assertSucceeded(await runHostScript(job, 'prepare', marker, this.#signal), this.#move, path)
      const { status } = await runContainerScript(
        await this.#job('source', path),
        [
          `cd /folder || exit 1; [ ! -e "$1" ] || exit ${EXIT_MARKER_FOUND}`,
          shareStagingFolder(marker.staging),
        ],
        [{ Type: 'bind', Source: folderOf(source), Target: '/folder', ReadOnly: true }],
        this.#signal,
      )
      if (status === 0 || status === EXIT_MARKER_FOUND) return status === EXIT_MARKER_FOUND
      throw new AppError(
        'host.commandFailed',
        `${path} cannot be read on ${this.#move.record.nodes.source.hostname}.`,
      )
    } finally {
      await runHostScript(job, 'clean', marker, abortAfter(MARKER_CLEANUP_TIMEOUT_MS))
    }
  }

  async #addCopy(
    data: string,
    from: HelperMounts,
    to: HelperMounts,
    openDestination?: DataCopy['openDestination'],
  ): Promise<void> {
    const [move, signal] = [this.#move, this.#signal]
    const ends = { ...this.#plan.nodes, nodeHost: move.tools.nodeHost.bind(move.tools) }
    const [transfer, { source, target, used, free }] = await awaitAll([
      (move.transfer ??= openTransfer(ends, signal)),
      this.#openBoth(data, from, to),
    ])
    const [freeBlocks, blockBytes, fileSystem = ''] = free.trim().split(' ')
    const freeBytes = Number(freeBlocks) * Number(blockBytes)
    const usedBytes = Number.parseInt(used, 10) * 1024
    if (Number.isNaN(usedBytes))
      throw new AppError('host.commandFailed', `The size of ${source.label} could not be read.`)
    if (usedBytes > MAX_VOLUME_BYTES) throw tooLargeError()
    this.bytes += usedBytes
    const neededBytes = (this.#bytesByFileSystem.get(fileSystem) ?? 0) + usedBytes * SPACE_FACTOR
    this.#bytesByFileSystem.set(fileSystem, neededBytes)
    if (neededBytes > freeBytes)
      throw conflictError(
        `${this.#move.record.nodes.target.hostname} has only ${formatPreciseBytes(freeBytes)} free for ${data}, but the move needs ${formatPreciseBytes(neededBytes)}.`,
        'Free up space on that node, or choose another node.',
      )
    this.copies.push({
      sync: new VolumeSync({ transfer, source, target }),
      ...(openDestination && { openDestination }),
    })
  }

  async #openBoth(data: string, from: HelperMounts, to: HelperMounts) {
    const shells = await awaitAll([this.#open('source', data, from), this.#open('target', data, to)])
    // Start the scripts of the first passes while the space is being checked.
    const source = prestartScripts(shells[0], ['list', 'list'])
    const target = prestartScripts(shells[1], ['hash', 'list'])
    const [used, free] = await Promise.all([
      runScript(source, { name: 'used', text: 'du -sk .', isLive: true }, this.#signal),
      runScript(target, { name: 'free', text: `stat -f -c '%a %S %i' .` }, this.#signal),
    ])
    return { source, target, used, free }
  }

  /** Returns the definition for the volume on the target node. */
  async #readVolume(name: string) {
    const original = await inspectVolume(await this.#move.connect('source', this.#signal), name, this.#signal)
    // Fail if the source volume is gone. Mounting it would silently create an empty volume.
    if (original === null) throw new AppError('engine.notFound', `The volume ${name} has been removed.`)
    const labels = { ...original.Labels, [MOVE_LABEL]: this.#move.record.id }
    return { name, driver: original.Driver, options: original.Options, labels }
  }

  async #open(side: Side, data: string, mounts: HelperMounts, signal = this.#signal): Promise<VolumeShell> {
    const { record, tools } = this.#move
    const known = this.#workingImages[side]
    const { shell, image } = await openVolumeShell(
      { engine: (each) => this.#move.connect(side, each) },
      {
        ...mounts,
        purpose: 'move',
        afterCrash: 'keep',
        name: helperName(record.id, data),
        volume: data || 'the data',
        hostname: record.nodes[side].hostname,
        labels: { [copyLabel]: data || 'the data' },
        images: known === undefined ? this.#images : [known],
        logins: tools.logins,
      },
      signal,
    )
    this.#workingImages[side] = image
    return shell
  }

  /** Returns an image that has the required programs. The cleanup removes the container that tested it. */
  async #findImage(side: Side): Promise<string> {
    if (this.#workingImages[side] === undefined)
      await this.#open(side, '', { mounts: [], workingDir: '/volume' })
    return this.#workingImages[side] ?? HELPER_IMAGE
  }

  async #job(side: Side, target: string) {
    return createScriptJob(this.#move, side, { target, image: await this.#findImage(side) }, this.#signal)
  }
}
