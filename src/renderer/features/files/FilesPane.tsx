// The file browser and editor for a task, a volume or a host folder.
import { useQuery } from '@tanstack/react-query'
import { useClient } from '#api/ApiProvider.tsx'
import { useClusterSelect } from '#api/clusterHooks.ts'
import { EmptyState } from '#ui/page/EmptyState.tsx'
import { useRoleBlock } from '../actions/useDisabledReason.ts'
import { FileEditor } from './FileEditor.tsx'
import { folderQuery, type FileSource } from './fileSource.ts'
import { FolderView } from './FolderView.tsx'
import { useFileNavigation } from './useFileNavigation.ts'
import classes from './Files.module.css'

interface FilesPaneProps {
  readonly source: FileSource
}

export function FilesPane({ source }: FilesPaneProps) {
  const roleReason = useRoleBlock()
  const isReadOnly = useClusterSelect(({ connection }) => connection.readOnly)
  if (roleReason !== null) return <EmptyState title="No access to files">{roleReason}.</EmptyState>
  if (isReadOnly && source.scope.location.kind !== 'task')
    return (
      <EmptyState title="This connection is read-only">
        Reading these files requires a temporary container. Open the Files tab of a running task instead.
      </EmptyState>
    )
  return <FileBrowser key={JSON.stringify(source.scope)} source={source} />
}

function FileBrowser({ source }: FilesPaneProps) {
  const { folder, filePath, openFolder } = useFileNavigation(source.scope)
  const listing = useQuery(folderQuery(useClient(), source.scope, folder))
  return (
    <div className={classes.pane}>
      {/* The folder stays mounted behind the editor, so that it keeps its filter and scroll position. */}
      <FolderView source={source} listing={listing} />
      {filePath !== null && (
        <FileEditor
          key={filePath}
          source={source}
          path={filePath}
          readOnlyReason={listing.data?.readOnlyReason ?? null}
          onClose={() => openFolder(folder)}
        />
      )}
    </div>
  )
}
