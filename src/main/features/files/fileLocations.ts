// Provides the container that has a location's files. Reads share a helper container, and each change gets its own.
import type { HandlerContext } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import type { FileLocation } from '#shared/model/containers/containerFile.ts'
import { getPath } from '#shared/util/json.ts'
import type { Core } from '#core/core.ts'
import { inspectContainer } from '#core/docker/api/containers.ts'
import { orNull } from '#core/docker/notFound.ts'
import type { RegistryAuthProvider } from '#core/images/credentials.ts'
import { explainMissingContainer, findTaskContainer } from '../tasks/index.ts'
import { assertMayChange, type FileChange } from './changeAccess.ts'
import { findDataSource } from './dataSource.ts'
import {
  HELPER_ROOT,
  startHelperContainer,
  type AccessMode,
  type HelperContainer,
} from './helperContainer.ts'
import type { FileContainer } from './runFileScript.ts'

export interface LocationRef {
  readonly connectionId: string
  readonly location: FileLocation
}

export interface OpenLocation {
  readonly container: FileContainer
  /** The object in the audit log, and the end of the entry's text. */
  readonly audit: { readonly kind: string; readonly target: string; readonly suffix: string }
  readonly explain: (error: unknown) => Promise<unknown>
  readonly release: () => Promise<void>
}

/** Counted from the start, because a mount still shows the old folder after a restore has replaced it. */
const REUSE_MS = 30_000

export function createFileLocations(
  core: Pick<Core, 'clusters' | 'nodeConnections'>,
  logins: RegistryAuthProvider,
) {
  const { clusters, nodeConnections } = core
  const readers = new Map<string, { readonly helper: HelperContainer; drop(): Promise<void> }>()

  function keepForReuse(key: string, helper: HelperContainer): void {
    void readers.get(key)?.drop()
    const release = helper.hold()
    const timer = setTimeout(() => void drop(), REUSE_MS).unref()
    const drop = (): Promise<void> => {
      clearTimeout(timer)
      readers.delete(key)
      return release()
    }
    readers.set(key, { helper, drop })
  }

  async function open(
    ref: LocationRef,
    use: 'read' | FileChange,
    context: HandlerContext,
  ): Promise<OpenLocation> {
    const opened = await openContainer(ref, use === 'read' ? 'read' : 'write', context)
    const { signal, caller } = context
    const scope = caller.access?.stacks
    if (use === 'read' || !scope) return opened
    try {
      const { connectionId, location } = ref
      const manager = await clusters.engine(connectionId, signal)
      const openHost = (node: string) => nodeConnections.host(connectionId, node, signal)
      await assertMayChange({ scope, manager, openHost, location, container: opened.container }, use, signal)
      return opened
    } catch (error) {
      await opened.release()
      throw error
    }
  }

  async function openContainer(
    { connectionId, location }: LocationRef,
    mode: AccessMode,
    { signal, caller }: HandlerContext,
  ): Promise<OpenLocation> {
    const connection = clusters.connection(connectionId)
    if (connection.readOnly && (mode === 'write' || location.kind !== 'task')) {
      const effect =
        mode === 'write' ? 'files cannot be changed' : 'no container can be started to read these files'
      throw new AppError('connection.readOnly', `${connection.name} is read-only, so ${effect}.`)
    }
    if (location.kind === 'task') {
      const container = await findTaskContainer(core, connectionId, location.task, signal)
      return {
        container,
        audit: { kind: 'task', target: container.name, suffix: '' },
        explain: (error) => explainMissingContainer(error, container, signal),
        release: async () => {},
      }
    }
    const { nodes, services } = await clusters.get(connectionId).feed.synced(signal)
    const node = nodes.get(location.node)?.hostname ?? location.node
    const host = await nodeConnections.host(connectionId, location.node, signal)
    const [engine, manager] = await Promise.all([host.engine(signal), clusters.engine(connectionId, signal)])
    const key = JSON.stringify([connectionId, location])
    const kept = mode === 'read' ? readers.get(key) : undefined
    const inspected = kept && (await orNull(inspectContainer(engine, kept.helper.id, signal)))
    const reused = getPath(inspected, 'State', 'Running') === true ? readers.get(key)?.helper : undefined
    const source =
      reused?.source ??
      (await findDataSource({ manager, host, node, readOnly: mode === 'read' }, location, signal))
    const { name, stack, fileName } = source
    // The access check goes by name, but volumes with one name can belong to a different stack on each node.
    if (stack !== null && caller.access?.stacks?.names.has(stack) === false)
      throw new AppError('engine.notFound', `There is no volume ${name} in your stacks on ${node}.`)
    const helper = reused ?? (await startHelperContainer({ host, node, source, mode, logins }, signal))
    // Each anonymous volume mounts the share separately, so the reader's cache would hide the change.
    if (mode === 'write' && !('Source' in source.mount)) void readers.get(key)?.drop()
    const isSingleFile = fileName !== undefined
    // Editors on the node replace a file, which an existing mount of that file does not show.
    if (mode === 'read' && reused === undefined && !isSingleFile) keepForReuse(key, helper)
    return {
      container: { engine, id: helper.id, name, node, isRunning: true, root: HELPER_ROOT, isSingleFile },
      audit:
        location.kind === 'volume'
          ? { kind: 'volume', target: name, suffix: ` on ${node}` }
          : {
              kind: 'service',
              target: services.get(location.service)?.name ?? location.service,
              suffix: ` in ${name} on ${node}`,
            },
      explain: async (error) => error,
      release: helper.hold(),
    }
  }

  return { open, close: () => Promise.all([...readers.values()].map((each) => each.drop())) }
}
export type FileLocations = ReturnType<typeof createFileLocations>
