// Exports a running stack or service as a stack file that the user can copy or save.
import { Button } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import type { StackFile } from '../../../shared/model/stack.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { errorData } from '../../api/followStream.ts'
import { CopyButton } from '../../ui/CopyButton.tsx'
import { ErrorNotice } from '../../ui/ErrorNotice.tsx'
import { LoadingRows } from '../../ui/LoadingRows.tsx'
import { openDialog } from '../../ui/openDialog.tsx'
import { bytesOf, saveFile } from '../../ui/saveFile.ts'
import typography from '../../ui/typography.module.css'
import classes from './StackPage.module.css'

export interface Exported {
  readonly connectionId: string
  readonly stack?: string
  readonly service?: string
}

export function openExport(wanted: Exported): void {
  const name = wanted.stack ?? wanted.service ?? ''
  openDialog(`${name} as a stack file`, ({ close }) => <ExportDialog wanted={wanted} onClose={close} />, 720)
}

function ExportDialog({ wanted, onClose }: { readonly wanted: Exported; readonly onClose: () => void }) {
  const client = useClient()
  const answer = useQuery({
    queryKey: ['c', wanted.connectionId, 'export', wanted.stack, wanted.service],
    queryFn: ({ signal }) => client.stacks.export(wanted, { signal }),
    staleTime: 0,
    gcTime: 0,
    retry: false,
  })
  const name = wanted.stack ?? wanted.service ?? 'stack'
  const files = answer.data?.source.files ?? []
  const main = files.find((file) => file.path === answer.data?.source.compose[0])
  return (
    <div className={classes.export}>
      {answer.isPending && <LoadingRows label={`Reading ${name} from the cluster`} />}
      {answer.error !== null && (
        <ErrorNotice error={errorData(answer.error)} onRetry={() => void answer.refetch()} />
      )}
      {main !== undefined && (
        <>
          {answer.data !== undefined && answer.data.notes.length > 0 && (
            <ul className={classes.notes}>
              {answer.data.notes.map((note) => (
                <li key={note}>{note}</li>
              ))}
            </ul>
          )}
          <pre className={classes.text} tabIndex={0} aria-label={main.path}>
            {main.text}
          </pre>
          {files.length > 1 && (
            <p className={typography.note}>
              Also includes {files.flatMap((file) => (file === main ? [] : file.path)).join(', ')}.
            </p>
          )}
        </>
      )}
      <div className={classes.exportFoot}>
        {main !== undefined && <CopyButton text={main.text} label="Copy" variant="text" size="sm" />}
        <Button variant="default" size="md" onClick={onClose} data-autofocus>
          Close
        </Button>
        <Button
          size="md"
          disabled={main === undefined}
          onClick={() => {
            for (const file of files) save(file, file === main ? `${name}.yml` : baseName(file.path))
          }}
        >
          {files.length > 1 ? `Save ${files.length} files` : 'Save file'}
        </Button>
      </div>
    </div>
  )
}

const baseName = (path: string): string => path.slice(path.lastIndexOf('/') + 1)

const save = ({ encoding, text }: StackFile, name: string): void =>
  saveFile(new Blob([encoding === 'utf8' ? text : bytesOf(text)], { type: 'application/octet-stream' }), name)
