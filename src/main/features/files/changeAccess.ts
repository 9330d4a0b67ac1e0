// Keeps a stack-scoped token from changing files through a read-only mount, or files that other stacks use.
import { posix } from 'node:path'
import type { TokenStackScope } from '#shared/access/stackScope.ts'
import { AppError } from '#shared/errors.ts'
import type { FileLocation } from '#shared/model/containers/containerFile.ts'
import { cleanPath, isInFolder } from '#shared/storage/hostPaths.ts'
import { getPath, textOf } from '#shared/util/json.ts'
import { statPath } from '#core/containers/statPath.ts'
import type { Engine } from '#core/docker/engine.ts'
import { orNull } from '#core/docker/notFound.ts'
import type { Host } from '#core/hosts/host.ts'
import { collectFromServices } from '#core/state/read/rawServices.ts'
import { inspectService } from '#core/state/read/services.ts'
import { parseMounts } from '../storage/index.ts'
import { readRawTask } from '../tasks/index.ts'
import { findForeignData, overlaps, toSegments } from './foreignData.ts'
import type { FileContainer } from './runFileScript.ts'

export interface FileChange {
  readonly paths: readonly string[]
  /** True if a link at the end of a path is followed. Otherwise, the link itself changes. */
  readonly followsLink?: boolean
}

interface ChangeContext {
  readonly scope: Pick<TokenStackScope, 'names'>
  readonly manager: Engine
  readonly openHost: (nodeId: string) => Promise<Host>
  readonly location: FileLocation
  readonly container: FileContainer
}

const deniedError = (message: string): AppError =>
  new AppError('access.denied', message, {
    hint: 'Only someone with access to all stacks can change these files.',
  })

const listMounts = (service: unknown) =>
  [...parseMounts(service, 'volume'), ...parseMounts(service, 'bind')].map(({ volume, by }) => ({
    ...by,
    source: volume.replaceAll(/\{\{\s*\.Service\.Name\s*\}\}/g, by.name),
    target: cleanPath(by.target),
  }))

export async function assertMayChange(
  context: ChangeContext,
  { paths, followsLink }: FileChange,
  signal: AbortSignal,
): Promise<void> {
  const { scope, manager, openHost, container } = context
  const all = await collectFromServices(manager, listMounts, signal)
  const { node, mounts } = await readContainerMounts(context, all, signal)
  // Only a helper container can write although the service cannot.
  if (container.root !== undefined && mounts.every(({ readOnly }) => readOnly))
    throw deniedError(`${container.name} is mounted read-only.`)
  if (mounts.length === 0) return
  const foreign = await findForeignData(await openHost(node), scope, { mounts, all }, signal)
  if (foreign.every((each) => each.length === 0)) return

  const innermostFirst = mounts
    .map(({ target }, index) => ({ target, foreignPaths: foreign[index] ?? [] }))
    .sort((a, b) => b.target.length - a.target.length)
  const isForeign = (path: string): boolean => {
    const mount = innermostFirst.find(({ target }) => isInFolder(path, target))
    const segments = toSegments(path.slice(mount?.target.length)).slice(1)
    return mount?.foreignPaths.some((each) => overlaps(each, segments)) ?? false
  }
  const resolve = createLinkResolver(container, signal)
  for (const path of paths) {
    const written = (container.root ?? '') + path
    const { dir, base } = posix.parse(written)
    if (
      isForeign(written) ||
      isForeign(followsLink ? await resolve(written) : posix.join(await resolve(dir), base))
    )
      throw deniedError(`${path} in ${container.name} is also used outside the stacks you can access.`)
  }
}

async function readContainerMounts(
  { manager, location, container }: ChangeContext,
  all: Readonly<ReturnType<typeof listMounts>>,
  signal: AbortSignal,
) {
  if (location.kind === 'task') {
    // A task can be older than its service's spec.
    const task = await readRawTask(manager, location.task, signal)
    const ID = textOf(getPath(task, 'ServiceID'))
    const Name = getPath(await inspectService(manager, ID, signal), 'Spec', 'Name')
    const mounts = listMounts({ ID, Spec: { Name, TaskTemplate: getPath(task, 'Spec') } })
    return { node: textOf(getPath(task, 'NodeID')), mounts }
  }
  const uses =
    location.kind === 'volume'
      ? all.filter(({ source }) => source === location.volume)
      : listMounts(await inspectService(manager, location.service, signal)).filter(
          ({ target }) => target === cleanPath(location.target),
        )
  const unused = { source: container.name, options: {}, readOnly: false, stack: null }
  const mounts = (uses.length === 0 ? [unused] : uses).map((use) => ({
    ...use,
    target: container.root ?? '',
  }))
  return { node: location.node, mounts }
}

/** Docker reports a link only at the end of a path, so each folder needs a request. */
function createLinkResolver(container: FileContainer, signal: AbortSignal) {
  const resolved = new Map([['/', '/']])
  return async function resolve(path: string): Promise<string> {
    const known = resolved.get(path)
    if (known !== undefined) return known
    const entry = posix.join(await resolve(posix.dirname(path)), posix.basename(path))
    const real = (await orNull(statPath(container, entry, signal)))?.path ?? entry
    resolved.set(path, real)
    return real
  }
}
