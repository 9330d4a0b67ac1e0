// Keeps the open folder and file in the URL, so that Back and reloading work.
import { useSearchParams } from 'react-router'
import { baseNameOf, folderOf, joinPath } from '#shared/model/containers/containerFile.ts'
import { getNodeId, type FileScope } from './fileSource.ts'
import { cleanPath } from '#shared/storage/hostPaths.ts'

export function useFileNavigation(scope: FileScope) {
  const [search, setSearch] = useSearchParams()
  const folder = cleanPath(search.get('path') ?? '/')
  const fileName = search.get('file')
  const navigate = (path: string, file: string | null, node = getNodeId(scope)) => {
    const next = new URLSearchParams(search)
    for (const [name, value] of Object.entries({ node, path, file })) {
      if (value === null) next.delete(name)
      else next.set(name, value)
    }
    setSearch(next)
  }
  return {
    folder,
    filePath: fileName === null ? null : joinPath(folder, fileName),
    openFolder: (path: string) => navigate(cleanPath(path), null),
    openFile: (path: string, nodeId?: string | null) => navigate(folderOf(path), baseNameOf(path), nodeId),
  }
}
