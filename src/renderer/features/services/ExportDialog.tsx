// Exports a running stack or service as a stack file that the user can copy or save.
import { Button } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import type { StackFile } from '#shared/model/swarm/stack.ts'
import { shellQuote } from '#shared/text/shellQuote.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'
import { CopyButton } from '#ui/CopyButton.tsx'
import { formatList } from '#ui/format.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { openDialog } from '#ui/dialog/openDialog.tsx'
import { decodeBase64, saveFile } from '#ui/download/saveFile.ts'
import typography from '#ui/typography.module.css'
import classes from './ExportDialog.module.css'

export interface ExportTarget {
  readonly connectionId: string
  readonly stack?: string
  readonly service?: string
}

export function openExport(target: ExportTarget): void {
  const name = target.stack ?? target.service ?? ''
  openDialog(`${name} as a stack file`, ({ close }) => <ExportDialog target={target} onClose={close} />, 720)
}

function ExportDialog({ target, onClose }: { readonly target: ExportTarget; readonly onClose: () => void }) {
  const client = useClient()
  const query = useQuery({
    queryKey: ['c', target.connectionId, 'export', target.stack, target.service],
    queryFn: ({ signal }) => client.stacks.export({ ...target, withVariables: true }, { signal }),
    staleTime: 0,
    gcTime: 0,
    retry: false,
  })
  const name = target.stack ?? target.service ?? 'stack'
  const files = query.data?.source.files ?? []
  const variables = Object.entries(query.data?.source.env ?? {})
  const composeFile = files.find((file) => file.path === query.data?.source.compose[0])
  return (
    <div className={classes.export}>
      {query.isPending && <LoadingRows label={`Reading ${name} from the cluster`} />}
      {query.error !== null && (
        <ErrorNotice error={errorData(query.error)} onRetry={() => void query.refetch()} />
      )}
      {composeFile !== undefined && (
        <>
          {query.data !== undefined && query.data.notes.length > 0 && (
            <ul className={classes.notes}>
              {query.data.notes.map((note) => (
                <li key={note}>{note}</li>
              ))}
            </ul>
          )}
          <pre className={classes.text} tabIndex={0} aria-label={composeFile.path}>
            {composeFile.text}
          </pre>
          {variables.length > 0 && (
            <p className={typography.note}>
              The file needs {formatList(variables.map(([variable]) => variable))}. Keep the values out of
              Git.{' '}
              <CopyButton
                text={variables
                  .map(([variable, value]) => `export ${variable}=${shellQuote(value)}\n`)
                  .join('')}
                label="Copy the values"
                variant="text"
                size="xs"
              />
            </p>
          )}
          {files.length > 1 && (
            <p className={typography.note}>
              The export also includes{' '}
              {files.flatMap((file) => (file === composeFile ? [] : file.path)).join(', ')}.
            </p>
          )}
        </>
      )}
      <div className={classes.exportFoot}>
        {composeFile !== undefined && (
          <CopyButton text={composeFile.text} label="Copy" variant="text" size="sm" />
        )}
        <Button variant="default" size="md" onClick={onClose} data-autofocus>
          Close
        </Button>
        <Button
          size="md"
          disabled={composeFile === undefined}
          onClick={() => {
            for (const file of files) save(file, file === composeFile ? `${name}.yml` : baseName(file.path))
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
  saveFile(new Blob([encoding === 'utf8' ? text : decodeBase64(text)]), name)
