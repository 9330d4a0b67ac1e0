// Runs a helper container that mounts a folder's volume and its copies on one node.
import { folderCopyLabel, folderLabel, folderSnapshotLabel } from '#shared/compose/folderVolumes.ts'
import { AppError } from '#shared/errors.ts'
import type { MountSpec } from '#shared/services/dockerSpec.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { folderDigestLabel, nameFromPath } from '#core/compose/adaptToSwarm/generatedNames.ts'
import { execInContainer } from '#core/docker/containerExec.ts'
import { HELPER_IMAGES } from '#core/images/helperImage.ts'
import { MOVE_HELPER_PREFIX } from '#core/containers/scratchContainers.ts'
import {
  detectSquash,
  findOwner,
  openVolumeShell,
  prestartScripts,
  type RunInFolder,
  type VolumeShell,
} from '../../storage/index.ts'
import { PROGRAMS } from './folderScripts.ts'

export type HelperTools = Pick<ActionTools, 'logins' | 'nodeHost'>

export interface HelperOptions {
  readonly node: { readonly id: string; readonly hostname: string }
  /** The name of the volume that the work is for. */
  readonly volume: string
  /** The services' images. The helper falls back to BusyBox. */
  readonly images: readonly string[]
  /** By the name of their folder in the helper. */
  readonly mounts: Readonly<Record<string, MountSpec>>
  /** If true, the helper replaces that of an interrupted deploy, whose script may still be running. */
  readonly isExclusive?: boolean
  /** The names of the scripts that will probably run. Starting them together saves round trips. */
  readonly scripts?: readonly string[]
}

export interface Helper {
  readonly shell: VolumeShell
  /** Returns the shell of the user who can read and write the share that is mounted as `volume`. */
  readonly asShareOwner: () => Promise<VolumeShell>
}

const WORKING_DIR = '/swarmdeck'

/** A snapshot is a volume with one version of a folder's tracked files in `files`, and their `manifest`. */
export const toSnapshot = (stack: string, folder: string, digest: string) => ({
  name: `${stack}_${nameFromPath(folder)}_files_${digest}`,
  labels: {
    [STACK_LABEL]: stack,
    [folderLabel]: folder,
    [folderDigestLabel]: digest,
    [folderCopyLabel]: 'true',
    [folderSnapshotLabel]: 'true',
  },
})

export const toMount = (
  { name, labels }: { readonly name: string; readonly labels: Readonly<Record<string, string>> },
  ReadOnly = false,
): MountSpec => ({ Type: 'volume', Source: name, ReadOnly, VolumeOptions: { Labels: labels } })

/** Removes the helper when `work` ends. */
export type WithHelper = <T>(
  options: HelperOptions,
  signal: AbortSignal,
  work: (helper: Helper) => Promise<T>,
) => Promise<T>

export const bindHelper =
  (tools: HelperTools): WithHelper =>
  (options, signal, work) =>
    runHelper(options, tools, signal, work)

export const refuseHelper: WithHelper = () =>
  Promise.reject(new AppError('connection.readOnly', 'A read-only connection cannot start a container.'))

async function runHelper<T>(
  { node, volume, images, mounts, isExclusive, scripts = [] }: HelperOptions,
  { nodeHost, logins }: HelperTools,
  signal: AbortSignal,
  work: (helper: Helper) => Promise<T>,
): Promise<T> {
  const host = await nodeHost(node.id, signal)
  await using helper = await openVolumeShell(
    host,
    {
      purpose: 'folder',
      // Earlier releases use the same name.
      name: isExclusive ? `${MOVE_HELPER_PREFIX}files-${volume}` : undefined,
      isExclusive,
      volume,
      hostname: node.hostname,
      mounts: Object.entries(mounts).map(([folder, mount]) => ({
        ...mount,
        Type: 'volume',
        Target: `${WORKING_DIR}/${folder}`,
        VolumeOptions: { ...mount.VolumeOptions, NoCopy: true },
      })),
      workingDir: WORKING_DIR,
      images: [...new Set([...images, ...HELPER_IMAGES])],
      programs: PROGRAMS,
      logins,
    },
    signal,
  )
  const { id, shell } = helper
  const run: RunInFolder = async (user, script, ...args) => {
    const command = ['sh', '-c', script, 'sh', `${WORKING_DIR}/volume`, ...args]
    const { code, stdout, stderr } = await execInContainer(await host.engine(signal), id, command, {
      user,
      signal,
    })
    return { status: code ?? 1, output: stdout.toString() + stderr }
  }
  const asShareOwner = async (): Promise<VolumeShell> => {
    if ((await detectSquash(run)) === null) return shell
    const owner = await findOwner(run)
    // The server takes root for an anonymous user, so root could not own the folder's new files.
    const user = owner.startsWith('0:') ? '65534:65534' : owner
    return { ...shell, exec: (command, input, each) => shell.exec(command, input, each, user) }
  }
  return await work({ shell: prestartScripts(shell, scripts), asShareOwner })
}
