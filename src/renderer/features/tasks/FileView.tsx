// Shows a container file as text, or as a truncated hex dump if it is binary.
import { Button } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useClient } from '../../api/ApiProvider.tsx'
import { errorData } from '../../api/keepStreamOpen.ts'
import { CopyButton } from '../../ui/CopyButton.tsx'
import { receiveFile } from '../../ui/download/downloadFile.ts'
import { ErrorNotice } from '../../ui/notice/ErrorNotice.tsx'
import { formatBytes } from '../../ui/format.ts'
import { LoadingRows } from '../../ui/page/LoadingRows.tsx'
import typography from '../../ui/typography.module.css'
import { contentView } from '../secrets/ConfigContent.tsx'
import classes from './Tasks.module.css'

/** Files above this size are not displayed and can only be downloaded. */
const MAX_PREVIEW_BYTES = 2 * 2 ** 20

export interface FileViewProps {
  readonly connectionId: string
  readonly taskId: string
  readonly path: string
  /** Null if the size is not known in advance. */
  readonly bytes: number | null
  readonly onDownload: () => void
  readonly onClose: () => void
}

export function FileView({ connectionId, taskId, path, bytes, onDownload, onClose }: FileViewProps) {
  const client = useClient()
  const { data, error, refetch } = useQuery({
    queryKey: ['c', connectionId, 'file', taskId, path],
    queryFn: async ({ signal }) => {
      const sizeLimit = new AbortController()
      const combined = AbortSignal.any([signal, sizeLimit.signal])
      try {
        const items = client.files.download(
          { connectionId, location: { kind: 'task', task: taskId }, path },
          { signal: combined },
        )
        const { blob } = await receiveFile(items, combined, ({ done }) => {
          if (done > MAX_PREVIEW_BYTES) sizeLimit.abort()
        })
        return contentView(new Uint8Array(await blob.arrayBuffer()))
      } catch (thrown) {
        if (sizeLimit.signal.aborted) return null
        throw thrown
      }
    },
    enabled: (bytes ?? 0) <= MAX_PREVIEW_BYTES,
    staleTime: 0,
    gcTime: 0,
    retry: false,
  })
  const isLarge = data === null || (bytes ?? 0) > MAX_PREVIEW_BYTES
  return (
    <div className={classes.view}>
      {isLarge && <p>Files over {formatBytes(MAX_PREVIEW_BYTES)} are not shown here.</p>}
      {error !== null && (
        <ErrorNotice
          error={errorData(error)}
          title={`${path} could not be read.`}
          onRetry={() => void refetch()}
        />
      )}
      {!isLarge && error === null && data === undefined && <LoadingRows label={`Loading ${path}`} rows={6} />}
      {data && (
        <pre className={classes.content} tabIndex={0} role="region" aria-label={`Content of ${path}`}>
          {data.shown === '' ? 'Empty file' : data.shown}
          {data.rest > 0 && `\n… ${formatBytes(data.rest)} more. Download the file to see all of it.`}
        </pre>
      )}
      <div className={classes.viewFoot}>
        <span className={typography.small}>{path}</span>
        {data?.isText && <CopyButton text={data.text} label="Copy content" variant="text" size="sm" />}
        <Button variant="default" onClick={onDownload}>
          Download
        </Button>
        <Button variant="default" onClick={onClose} data-autofocus>
          Close
        </Button>
      </div>
    </div>
  )
}
