import { useCallback } from 'react'
import type { Client } from '#shared/contract/index.ts'
import { includesType, isLeftOut } from '#shared/storage/backup.ts'
import { isInFolder } from '#shared/storage/hostPaths.ts'
import { useNodeScan } from '#api/useNodeScan.ts'
import type { BackupScope } from './hostFolders.ts'
import { toPathsOnNodes, useHostPathSize } from './useHostPathSize.ts'

/** Measures the disk space of the data in a backup of all data. Null until every size is known. */
export function useBackupSize(connectionId: string, { exclude = [], ...scope }: BackupScope): number | null {
  const read = useCallback(
    (client: Client, signal: AbortSignal) => client.backups.read({ connectionId, sizes: true }, { signal }),
    [connectionId],
  )
  const { reading } = useNodeScan({ connectionId, read, changedBy: 'volume.', intervalMs: null })
  const data =
    reading?.data.filter(
      (each) => each.state !== 'unused' && includesType(scope, each) && !isLeftOut(each, exclude),
    ) ?? []
  const paths = toPathsOnNodes(data)
  const folders = useHostPathSize(connectionId, paths)
  const outermost = exclude.filter(
    (path) => !exclude.some((other) => other !== path && isInFolder(path, other)),
  )
  const leftOut = useHostPathSize(
    connectionId,
    paths.flatMap(({ node, path }) =>
      outermost.flatMap((each) => (isInFolder(each, path) ? { node, path: each } : [])),
    ),
  )
  const volumes = data.filter((each) => toPathsOnNodes([each]).length === 0)
  if (reading?.ended !== true || folders.bytes === null || leftOut.bytes === null) return null
  if (volumes.some(({ sizeBytes }) => sizeBytes === null)) return null
  return volumes.reduce((sum, { sizeBytes }) => sum + (sizeBytes ?? 0), folders.bytes - leftOut.bytes)
}
