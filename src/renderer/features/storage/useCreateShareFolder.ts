// Creates a volume's folder in a share, because Docker cannot mount a missing folder.
import { AppError } from '#shared/errors.ts'
import type { Share, ShareTest } from '#shared/model/data/networkShare.ts'
import { joinFolder } from '#shared/storage/shareFolder.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useClusterSelect, useConnectionId } from '#api/clusterHooks.ts'

export type CreateFolder = (folder: string, signal: AbortSignal) => Promise<void>

export interface NewFolder {
  readonly name: string
  readonly create: CreateFolder
}

/** The fields with which an action creates the folder itself. */
export interface FolderFields {
  readonly createFolder?: boolean
  readonly image?: string
}

interface TestOptions {
  readonly password: string
  readonly profile: string | undefined
  readonly image: string
}

export function useCreateShareFolder(root: Share | null, options: TestOptions): CreateFolder | undefined {
  const client = useClient()
  const connectionId = useConnectionId()
  // Swarmdeck may be able to reach only the connected manager.
  const nodeId = useClusterSelect(({ nodes, info }) => {
    const active = nodes.filter(({ state, availability }) => state === 'ready' && availability === 'active')
    return (active.find(({ id }) => id === info?.nodeId) ?? active[0])?.id
  })
  if (root === null || root.readOnly || nodeId === undefined) return undefined
  return async (folder, signal) => {
    const share =
      root.kind === 'nfs'
        ? { ...root, path: joinFolder(root.path, folder) }
        : { ...root, share: joinFolder(root.share, folder) }
    const input = { ...options, connectionId, share, nodes: [nodeId], createFolder: true }
    let result: ShareTest | undefined
    for await (const each of client.volumes.test(input, { signal })) {
      result = each
      if (each.ended) break
    }
    signal.throwIfAborted()
    if (result?.error)
      throw new AppError(result.error.code, result.error.message, { hint: result.error.hint })
    const line = result?.lines[0]
    if (line?.outcome !== 'ok' && line?.outcome !== 'read-only')
      throw new AppError('volume.mountFailed', `${line?.plain ?? 'The test did not finish'}.`)
  }
}
