// Shows a file in the editor. Offers a download if the file is binary or too large.
import { ActionIcon, Button, Tooltip } from '@mantine/core'
import { useHotkeys } from '@mantine/hooks'
import { IconArrowLeft } from '@tabler/icons-react'
import { useQuery } from '@tanstack/react-query'
import { lazy, Suspense, useId } from 'react'
import { baseNameOf, MAX_TEXT_BYTES } from '#shared/model/containers/containerFile.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useClusterSelect } from '#api/clusterHooks.ts'
import { CopyButton } from '#ui/CopyButton.tsx'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { saveFile } from '#ui/download/saveFile.ts'
import { formatBytes } from '#ui/format.ts'
import { commandKey } from '#ui/navigation/shortcuts.ts'
import { Banner } from '#ui/notice/Banner.tsx'
import { EmptyState } from '#ui/page/EmptyState.tsx'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { FileEditNotices } from './FileEditNotices.tsx'
import { warningQuery, type FileSource } from './fileSource.ts'
import { downloadPath } from './fileTransfer.ts'
import { useFileEdit } from './useFileEdit.ts'
import classes from './Files.module.css'

const CodeEditor = lazy(async () => ({ default: (await import('../codeEditor/CodeEditor.tsx')).CodeEditor }))

interface FileEditorProps {
  readonly source: FileSource
  readonly path: string
  readonly readOnlyReason: string | null
  readonly onClose: () => void
}

export function FileEditor({ source, path, readOnlyReason, onClose }: FileEditorProps) {
  const client = useClient()
  const hintId = useId()
  const edit = useFileEdit(source, path)
  const blocked = useDisabledReason() ?? readOnlyReason
  // A lost connection blocks saving, but not typing.
  const isReadOnly = useClusterSelect(({ connection }) => connection.readOnly) || readOnlyReason !== null
  const warning = useQuery({ ...warningQuery(client, source.scope, path), enabled: !isReadOnly })
  const saveDisabledReason =
    blocked ?? (edit.conflictingText === null ? null : 'Overwrite the file or discard your changes')
  const save = () => {
    if (saveDisabledReason === null) edit.save()
  }
  const saveOutsideEditor = (event: KeyboardEvent) => {
    if (!event.defaultPrevented) save()
    event.preventDefault()
  }
  useHotkeys([['mod+S', saveOutsideEditor, { preventDefault: false }]])
  const download = () =>
    edit.isDirty
      ? saveFile(new Blob([edit.text ?? '']), baseNameOf(path))
      : downloadPath(client, source, path)
  const kind = edit.content.data?.kind
  const loading = <LoadingRows label={`Loading ${path}`} rows={6} />
  return (
    <section className={classes.editor} aria-label={`File ${path}`}>
      <div className={classes.bar}>
        <Tooltip label="Back to the folder">
          <ActionIcon aria-label="Back to the folder" onClick={onClose} autoFocus>
            <IconArrowLeft size={16} stroke={1.6} aria-hidden />
          </ActionIcon>
        </Tooltip>
        <code className={classes.filePath} title={path}>
          {path}
        </code>
        <span className={classes.status} role="status">
          {edit.isDirty ? 'Unsaved changes' : edit.isSaved && 'Saved'}
        </span>
        {edit.isDirty && (
          <Button variant="default" disabled={edit.isSaving} onClick={edit.discard}>
            Discard changes
          </Button>
        )}
        {edit.text !== null && (
          <>
            <CopyButton text={edit.text} label="Copy content" variant="text" size="sm" />
            <Button variant="default" onClick={download}>
              {edit.isDirty ? 'Download draft' : 'Download'}
            </Button>
            <DisabledReason reason={saveDisabledReason ?? (edit.isDirty ? null : 'There are no changes')}>
              <Button loading={edit.isSaving} onClick={save}>
                Save
              </Button>
            </DisabledReason>
          </>
        )}
      </div>
      {edit.text !== null && warning.data && <Banner status="warn">{warning.data}</Banner>}
      <FileEditNotices name={baseNameOf(path)} edit={edit} disabledReason={blocked} />
      {edit.isLoading || (warning.isLoading && !edit.isDirty) ? (
        loading
      ) : edit.text !== null ? (
        <Suspense fallback={loading}>
          <div className={classes.code}>
            <CodeEditor
              key={String(isReadOnly)}
              path={path}
              text={edit.text}
              onChange={(_, text) => edit.change(text)}
              onSave={save}
              label={`Content of ${path}`}
              describedBy={hintId}
              readOnly={isReadOnly}
              autoFocus
            />
          </div>
          <p className={classes.hint} id={hintId}>
            {blocked ?? `${commandKey}+S to save`} · {commandKey}+F to find · Esc, then Tab to leave the
            editor
            {source.scope.location.kind === 'task' &&
              !isReadOnly &&
              ' · Changes outside a mount are lost when the task is replaced'}
          </p>
        </Suspense>
      ) : (
        kind !== undefined && (
          <EmptyState
            title={kind === 'large' ? 'Large file' : 'Binary file'}
            action={<Button onClick={download}>Download</Button>}
          >
            {`The editor opens text files of up to ${formatBytes(MAX_TEXT_BYTES)}.`}
          </EmptyState>
        )
      )}
    </section>
  )
}
