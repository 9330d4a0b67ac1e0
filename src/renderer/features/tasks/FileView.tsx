// What a file in a container holds, as text or the beginning of a hex dump.
import { Button } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useClient } from '../../api/ApiProvider.tsx'
import { errorData } from '../../api/followStream.ts'
import { CopyButton } from '../../ui/CopyButton.tsx'
import { ErrorNotice } from '../../ui/ErrorNotice.tsx'
import { formatBytes } from '../../ui/format.ts'
import { LoadingRows } from '../../ui/LoadingRows.tsx'
import typography from '../../ui/typography.module.css'
import { contentView } from '../secrets/ConfigContent.tsx'
import { fetchFile } from './transfer.ts'
import classes from './Tasks.module.css'

/** Larger ones are only downloaded. */
const mostShown = 2 * 2 ** 20

export interface FileViewProps {
  readonly connectionId: string
  readonly taskId: string
  readonly path: string
  /** null: not known before it is read. */
  readonly bytes: number | null
  readonly onDownload: () => void
  readonly onClose: () => void
}

export function FileView({ connectionId, taskId, path, bytes, onDownload, onClose }: FileViewProps) {
  const client = useClient()
  const { data, error, refetch } = useQuery({
    queryKey: ['c', connectionId, 'file', taskId, path],
    queryFn: async ({ signal }) => {
      const asked = { connectionId, task: taskId, path }
      const enough = new AbortController()
      const either = AbortSignal.any([signal, enough.signal])
      try {
        const { blob } = await fetchFile(client, asked, either, ({ done }) => {
          if (done > mostShown) enough.abort()
        })
        return contentView(new Uint8Array(await blob.arrayBuffer()))
      } catch (thrown) {
        if (enough.signal.aborted) return null
        throw thrown
      }
    },
    enabled: (bytes ?? 0) <= mostShown,
    staleTime: 0,
    gcTime: 0,
    retry: false,
  })
  const isLarge = data === null || (bytes ?? 0) > mostShown
  return (
    <div className={classes.view}>
      {isLarge && <p>Files over {formatBytes(mostShown)} are not shown here.</p>}
      {error !== null && (
        <ErrorNotice
          error={errorData(error)}
          title={`${path} could not be read.`}
          onRetry={() => void refetch()}
        />
      )}
      {!isLarge && error === null && data === undefined && <LoadingRows label={`Reading ${path}`} rows={6} />}
      {data && (
        <pre className={classes.content} tabIndex={0} role="region" aria-label={`Content of ${path}`}>
          {data.shown === '' ? 'Empty file' : data.shown}
          {data.rest > 0 && `\n… ${formatBytes(data.rest)} more; download it to see all.`}
        </pre>
      )}
      <div className={classes.viewFoot}>
        <span className={typography.small}>{path}</span>
        {data?.isText && <CopyButton text={data.shown} label="Copy content" variant="text" size="sm" />}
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
