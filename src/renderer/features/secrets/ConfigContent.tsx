import { Button } from '@mantine/core'
import { IconDownload } from '@tabler/icons-react'
import { useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'
import type { SwarmObject } from '#shared/model/swarm/secretOrConfig.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'
import { configQuery } from '#api/queries.ts'
import { CopyButton } from '#ui/CopyButton.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { formatBytes } from '#ui/format.ts'
import { decodeBase64, saveFile } from '#ui/download/saveFile.ts'
import classes from './Secrets.module.css'

export interface ConfigContentProps {
  readonly connectionId: string
  readonly config: SwarmObject
}

export function ConfigContent({ connectionId, config }: ConfigContentProps) {
  const query = useQuery(configQuery(useClient(), connectionId, config.id))
  const view = useMemo(() => (query.data === undefined ? null : configView(query.data.base64)), [query.data])
  return (
    <Panel
      title="Content"
      count={
        view === null ? undefined : `${view.isText ? 'text' : 'binary'}, ${formatBytes(view.bytes.length)}`
      }
      flush
      action={
        view !== null && (
          <span className={classes.tools}>
            {view.isText && <CopyButton text={view.text} label="Copy content" variant="text" />}
            <Button
              variant="subtle"
              color="gray"
              size="xs"
              leftSection={<IconDownload size={14} stroke={1.6} aria-hidden />}
              onClick={() => saveFile(new Blob([view.bytes]), config.name)}
            >
              Download
            </Button>
          </span>
        )
      }
    >
      {query.error !== null && (
        <ErrorNotice
          error={errorData(query.error)}
          title={`Could not load the contents of ${config.name}.`}
          onRetry={() => void query.refetch()}
        />
      )}
      {query.isPending && <LoadingRows label="Loading" rows={4} />}
      {view !== null && (
        <pre className={classes.content} tabIndex={0} role="region" aria-label={`Content of ${config.name}`}>
          {view.shown}
          {view.rest > 0 && `\n… ${formatBytes(view.rest)} more. Download the config to see all of it.`}
        </pre>
      )}
    </Panel>
  )
}

export interface ConfigView {
  readonly bytes: Uint8Array<ArrayBuffer>
  readonly isText: boolean
  /** The full text. Empty for binary content. */
  readonly text: string
  /** The content to display, truncated if it is long. Binary content is formatted as a hex dump. */
  readonly shown: string
  /** How much content was truncated: characters for text, or bytes for binary content. */
  readonly rest: number
}

const MAX_HEX_BYTES = 4096
const MAX_TEXT_CHARS = 200_000

export function configView(base64: string): ConfigView {
  const bytes = decodeBase64(base64)
  const text = asText(bytes)
  if (text !== null) {
    const shown = text.slice(0, MAX_TEXT_CHARS)
    return { bytes, isText: true, text, shown, rest: text.length - shown.length }
  }
  const part = bytes.subarray(0, MAX_HEX_BYTES)
  return { bytes, isText: false, text: '', shown: hexDump(part), rest: bytes.length - part.length }
}

function asText(bytes: Uint8Array): string | null {
  // A NUL byte is valid UTF-8 but indicates binary data.
  if (bytes.includes(0)) return null
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes)
  } catch {
    return null
  }
}

function hexDump(bytes: Uint8Array): string {
  const lines: string[] = []
  for (let offset = 0; offset < bytes.length; offset += 16) {
    const row = [...bytes.subarray(offset, offset + 16)]
    const hex = row.map((byte) => byte.toString(16).padStart(2, '0')).join(' ')
    const ascii = row.map((byte) => (byte >= 32 && byte < 127 ? String.fromCharCode(byte) : '.')).join('')
    lines.push(`${offset.toString(16).padStart(8, '0')}  ${hex.padEnd(47)}  ${ascii}`)
  }
  return lines.join('\n')
}
