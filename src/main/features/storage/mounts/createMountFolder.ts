// Creates a planned host folder. The node may have changed since the plan, so the path is checked again.
import { AppError } from '#shared/errors.ts'
import { isNetworkFileSystem, isSystemPath } from '#shared/storage/classifyMount.ts'
import { isInFolder } from '#shared/storage/hostPaths.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { mayCreateHostFolders, mkdirCommand, type NewHostFolder } from '#core/actions/newHostFolder.ts'
import { readDockerRootDir } from '#core/docker/readDockerRootDir.ts'
import { inspectHostPaths } from '#core/hosts/inspectHostPaths.ts'
import { runAsRootIfPossible } from '#core/hosts/runAsRootIfPossible.ts'
import { HELPER_IMAGE } from '#core/images/helperImage.ts'
import { assertMounted } from '#core/state/health/missingMounts.ts'
import { CREATE_FOLDER, createHostFolder } from '../replaceData/replaceHostPath.ts'

const TIMEOUT_MS = 30_000

export async function createMountFolder(
  folder: NewHostFolder,
  { nodeHost, logins, caller }: Pick<ActionTools, 'nodeHost' | 'logins' | 'caller'>,
  signal: AbortSignal,
): Promise<void> {
  const { path, node, shareNodeIds } = folder
  const { hostname } = node
  const failure = (reason: string, hint = `Run “${mkdirCommand(folder)}” on ${hostname}, then try again.`) =>
    new AppError('host.commandFailed', `${path} could not be created on ${hostname}. ${reason}`, { hint })
  const explain = (error: unknown): never => {
    signal.throwIfAborted()
    throw error instanceof AppError ? failure(error.message) : error
  }
  if (!mayCreateHostFolders(caller)) throw failure('Scripts and stack-scoped tokens cannot create folders.')
  const host = await nodeHost(node.id, signal).catch(explain)
  const inspect = async () => (await inspectHostPaths(host, [path], signal)).get(path)
  const info = await inspect()
  assertMounted({ path, hostname, info })
  if (!info?.fileSystem || info.kind === 'unknown')
    throw failure('The node did not report the path’s status.')
  if (shareNodeIds.length > 0 && !isNetworkFileSystem(info.fileSystem))
    throw failure('Its share is no longer mounted.', 'Mount the share, then try again.')
  if (info.kind !== 'missing') return
  const dockerRoot = await readDockerRootDir(await host.engine(signal), signal, hostname)
  if (isSystemPath(info.realPath) || isInFolder(info.realPath, dockerRoot))
    throw failure(`${info.realPath} belongs to the system.`, 'Mount another folder.')

  const attributes = { owner: folder.owner ?? '0', mode: '755' }
  const script = `umask 022; ${shellLine(['set', '--', info.realPath, attributes.owner, attributes.mode])}\n${CREATE_FOLDER}`
  const result = await runAsRootIfPossible(host, script, withTimeout(signal, TIMEOUT_MS)).catch(explain)
  // Without sudo, a container does it. That container can write to the whole node, so it is not the service's image.
  if (result === null)
    await createHostFolder(
      { host, image: HELPER_IMAGE, logins, volume: path },
      path,
      attributes,
      signal,
    ).catch(explain)
  else if (result.code !== 0)
    throw failure(
      `${result.stderr.trim().split(': ').at(-1) || 'Its path has changed'}.`,
      shareNodeIds.length > 0
        ? 'Create the folder on the file server, then try again.'
        : 'Check the path and its disk, or mount another folder.',
    )
  if ((await inspect())?.kind === 'missing') throw failure('Docker does not share the node’s file system.')

  // An NFS client remembers that the folder was missing until it lists the parent again.
  const parents = [...path.matchAll(/(?<=.)\//g)].map(({ index }) => path.slice(0, index))
  await Promise.allSettled(
    shareNodeIds.map(async (id) =>
      inspectHostPaths(await nodeHost(id, signal), parents, signal, { withContent: true }),
    ),
  )
}
