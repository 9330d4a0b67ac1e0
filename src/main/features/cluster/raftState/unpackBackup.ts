// Unpacks and validates a backup on a node, and adapts it to that node.
import { createGunzip } from 'node:zlib'
import { pipeline } from 'node:stream/promises'
import { AppError } from '#shared/errors.ts'
import { isExpired } from '#core/dockerRestart/inspectNode.ts'
import {
  adaptAddresses,
  parseSavedAddresses,
  type SavedAddresses,
} from '#core/docker/membership/savedSwarmAddresses.ts'
import { isKeyEncrypted, decryptNodeKey } from './decryptNodeKey.ts'
import type { WorkDir } from '#core/dockerRestart/workDir.ts'

/** Throws AppError `backup.damaged` if the data is not gzip. */
export async function measureUnpackedBytes(
  bytes: AsyncIterable<Uint8Array>,
  signal: AbortSignal,
): Promise<number> {
  let total = 0
  try {
    await pipeline(
      bytes,
      createGunzip(),
      async (source: AsyncIterable<Uint8Array>) => {
        for await (const chunk of source) total += chunk.length
      },
      { signal },
    )
  } catch (error) {
    signal.throwIfAborted()
    if (error instanceof AppError) throw error
    throw new AppError('backup.damaged', 'The backup is not a valid archive.', { cause: error })
  }
  return total
}

/**
 * Unpacks the file `archive` into the folder `new` in the working directory. Throws AppError
 * `backup.damaged` if the archive does not contain a manager's swarm state.
 */
export async function unpack(workDir: WorkDir, signal: AbortSignal): Promise<void> {
  const output = await workDir.run(
    String.raw`
cd "$dir" || exit 1
tar -tzf archive >names || { echo broken; exit 0; }
if grep -q -v -e '^swarm/' -e '^swarm$' names || grep -q -e '/\.\.$' -e '/\.\./' names; then echo foreign; exit 0; fi
rm -rf new; mkdir new || exit 1
options=
tar --help 2>&1 | grep -q -e --numeric-owner && options=--numeric-owner
tar -C new $options -xpzf archive || exit 1
for file in docker-state.json raft certificates/swarm-node.crt certificates/swarm-node.key; do
  [ -e "new/swarm/$file" ] || { echo "without $file"; exit 0; }
done
rm -f archive names
echo whole`,
    signal,
  )
  if (output.trim() === 'whole') return
  throw new AppError('backup.damaged', 'The archive does not contain the Raft state of a manager.', {
    details: { said: output.trim() },
  })
}

export interface AdaptOptions {
  readonly nodeAddresses: readonly string[]
  readonly advertise: string
  /** The unlock key, or null if it is unknown. */
  readonly key: string | null
}

export interface AdaptedState extends Pick<SavedAddresses, 'listen' | 'dataPath'> {
  /** True if the node key was encrypted in the backup. `adaptState` has since decrypted it. */
  readonly locked: boolean
  /** True if the backup's node certificate has expired. The certificates of the other nodes may have expired too. */
  readonly expired: boolean
}

/**
 * Prepares an unpacked backup for forcing a new cluster. Decrypts the node key, and throws if the unlock key
 * is missing or wrong.
 * Removes docker-state.json so that Docker starts without joining the swarm. Otherwise Docker would contact
 * the current managers or reject an expired certificate.
 */
export async function adaptState(
  workDir: WorkDir,
  { nodeAddresses, advertise, key }: AdaptOptions,
  signal: AbortSignal,
): Promise<AdaptedState> {
  const text = await workDir.run('cat "$dir/new/swarm/docker-state.json"', signal)
  const saved = parseSavedAddresses(text)
  if (saved === null)
    throw new AppError('backup.damaged', 'The node addresses in the backup could not be read.')
  const { listen, dataPath } = adaptAddresses(saved, nodeAddresses, advertise)
  const nodeKey = await workDir.run('cat "$dir/new/swarm/certificates/swarm-node.key"', signal)
  const locked = isKeyEncrypted(nodeKey)
  if (locked) {
    if (key === null) throw keyRequiredError()
    await overwrite(workDir, 'certificates/swarm-node.key', decryptNodeKey(nodeKey, key), signal)
  }
  const output = await workDir.run('date +%s; cat "$dir/new/swarm/certificates/swarm-node.crt"', signal)
  const expired = isExpired(output.slice(output.indexOf('\n') + 1), Number.parseInt(output, 10))
  await workDir.run('rm "$dir/new/swarm/docker-state.json"', signal)
  return { listen, dataPath, locked, expired }
}

export const keyRequiredError = (): AppError =>
  new AppError(
    'input.invalid',
    'This backup requires the unlock key, because autolock was on when the backup was made.',
    {
      field: 'key',
      hint: 'Enter the key that “docker swarm unlock-key” printed at the time of the backup.',
    },
  )

/** Keeps the existing file's owner and permissions. */
async function overwrite(workDir: WorkDir, file: string, text: string, signal: AbortSignal): Promise<void> {
  await workDir.write('over', text, signal)
  await workDir.run(`cat "$dir/over" >"$dir/new/swarm/${file}" && rm -f "$dir/over"`, signal)
}
