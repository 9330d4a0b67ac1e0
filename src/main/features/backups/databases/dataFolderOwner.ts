// Gives a temporary server's data folder to the user that the server runs as. A new volume belongs to the image's
// account, and the official entrypoints can correct that only as root.
import { AppError } from '#shared/errors.ts'
import { controlContainer, readContainerLogs } from '#core/docker/api/containers.ts'
import type { Engine } from '#core/docker/engine.ts'
import { createTarStream, type TarEntry } from '#core/docker/tar.ts'
import type { RegistryAuthProvider } from '#core/images/credentials.ts'
import { startHelper } from '#core/containers/startHelper.ts'
import { putFiles } from '../writeFiles.ts'
import type { InspectedServer } from './databaseContainer.ts'
import type { DatabaseKind } from './databaseImages.ts'

type Owner = NonNullable<TarEntry['owner']>

interface StoppedServer extends Pick<InspectedServer, 'user' | 'folder' | 'dataMount' | 'volumes'> {
  readonly kind: DatabaseKind
  readonly container: string
  readonly image: string
}

/** @throws AppError `operation.failed` if the user's ID cannot be read, or any Docker API error */
export async function setDataFolderOwner(
  engine: Engine,
  server: StoppedServer,
  logins: RegistryAuthProvider,
  signal: AbortSignal,
): Promise<void> {
  const { user, kind, folder, volumes } = server
  // Even as root, these images do not prepare every custom folder. Their account is named after the database.
  const isUnprepared = (kind === 'redis' || kind === 'mongodb') && !volumes.includes(folder)
  if (user === '' && !isUnprepared) return
  const owner = await resolveUser(engine, { ...server, user: user || kind }, logins, signal).catch(
    (error: unknown) => {
      // Variants such as Valkey have no such account.
      if (user === '' && !signal.aborted) return null
      throw error
    },
  )
  if (owner === null) return
  const entries = listDataFolders(server).map((path): TarEntry => ({
    path,
    mode: 0o755,
    owner,
    mtime: new Date(),
    content: { kind: 'folder' },
  }))
  await putFiles(engine, { container: server.container, path: '/', data: createTarStream(entries) }, signal)
}

/** Lists the folders from the root of the mount down to the data folder, relative to `/`. */
function listDataFolders({ folder, dataMount }: Pick<InspectedServer, 'folder' | 'dataMount'>): string[] {
  const root = dataMount?.target ?? folder
  return folder
    .split('/')
    .map((_, index, names) => names.slice(0, index + 1).join('/'))
    .filter((path) => path.length >= root.length)
    .map((path) => path.slice(1))
}

/** Runs a container as the user, so that Docker resolves names and the default group as it does for the service. */
async function resolveUser(
  engine: Engine,
  { image, user }: StoppedServer,
  logins: RegistryAuthProvider,
  signal: AbortSignal,
): Promise<Owner> {
  const about = `the user ${user} in ${image}`
  const config = { User: user, Entrypoint: ['sh', '-c', 'echo "$(id -u):$(id -g)"'], Tty: true }
  const options = { image, config, hostConfig: { LogConfig: { Type: 'json-file' } }, about, logins }
  await using helper = await startHelper(engine, { ...options, purpose: 'backup', needs: 'command' }, signal)
  await controlContainer(engine, helper.id, 'wait', signal, { about })
  const log = await readContainerLogs(engine, helper.id, signal, { tail: 1, about })
  const [, uid, gid] = /^(\d+):(\d+)\s*$/.exec(String(log)) ?? []
  if (uid !== undefined) return { uid: Number(uid), gid: Number(gid) }
  throw new AppError('operation.failed', `The ID of ${about} could not be read.`, {
    hint: 'Use an image that contains the id command.',
  })
}
