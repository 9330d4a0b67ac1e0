// Warns if a share would refuse its own backup in a restore, because it squashes root and its files have several owners.
import { AppError } from '#shared/errors.ts'
import { getPath, textOf } from '#shared/util/json.ts'
import { inspectContainer } from '#core/docker/api/containers.ts'
import {
  assertKeepsOwner,
  detectSquash,
  inFolder,
  mapUser,
  scriptMount,
  type OwnedFile,
  type VolumeShell,
} from '../../storage/index.ts'
import type { VolumeReader } from './volumeReader.ts'

export async function checkRestorable(
  {
    host,
    item: {
      volume: { name },
    },
    context: { tools, onWarning },
  }: VolumeReader,
  { container }: VolumeShell,
  entries: readonly OwnedFile[],
  signal: AbortSignal,
): Promise<void> {
  const [first] = entries
  // The probe briefly creates a folder on the share, so it runs only if its result matters.
  if (first === undefined || entries.every(({ owner }) => owner === first.owner)) return
  const image = textOf(getPath(await inspectContainer(await host.engine(signal), container, signal), 'Image'))
  const job = { host, image, logins: tools.logins, volume: name }
  // A probe that cannot run must not prevent the backup.
  const squash = await detectSquash(inFolder(job, scriptMount(name, '/share'), signal)).catch(() => null)
  signal.throwIfAborted()
  if (squash === null) return
  try {
    for (const entry of entries) assertKeepsOwner(name, squash, mapUser(squash, first.owner), entry)
  } catch (error) {
    if (!(error instanceof AppError)) throw error
    onWarning(
      `${name} can be restored only into another volume, or after you export its share with no_root_squash. ${error.message}`,
    )
  }
}
