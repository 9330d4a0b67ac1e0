// Lets the user provide files in one of four ways: as pasted text, as an upload, from a folder on the
// computer that runs Swarmdeck, or from a Git repository.
import { FileButton, Button, SegmentedControl, Textarea } from '@mantine/core'
import { GitFields } from '#ui/form/GitFields.tsx'
import { PathInput } from '#ui/form/PathInput.tsx'
import { selectionFromFiles, readFiles, type ChosenFile } from './editor/readFiles.ts'
import type { StackFile } from '#shared/model/swarm/stack.ts'
import classes from './SourceFields.module.css'

export type SourceKind = 'text' | 'files' | 'folder' | 'git'

/** Holds the input for every kind of source, so that nothing is lost when the user switches to another kind. */
export interface SourceForm {
  readonly kind: SourceKind
  readonly text: string
  readonly files: readonly StackFile[]
  readonly folder: string
  readonly url: string
  readonly ref: string
  readonly path: string
}

export const emptySource: SourceForm = {
  kind: 'text',
  text: '',
  files: [],
  folder: '',
  url: '',
  ref: '',
  path: '',
}

export function hasSource({ kind, text, files, folder, url }: SourceForm): boolean {
  return {
    text: text.trim() !== '',
    files: files.length > 0,
    folder: folder.trim() !== '',
    git: url.trim() !== '',
  }[kind]
}

const labels: Readonly<Record<SourceKind, string>> = {
  text: 'Text',
  files: 'Files',
  folder: 'Folder',
  git: 'Git',
}

export interface SourceFieldsProps {
  readonly form: SourceForm
  readonly onChange: (patch: Partial<SourceForm>) => void
  readonly onError: (error: unknown) => void
  readonly kinds: readonly SourceKind[]
  /** The label of the text area, such as `compose.yaml`. */
  readonly textLabel: string
  readonly placeholder: string
}

export function SourceFields({ form, onChange, onError, kinds, textLabel, placeholder }: SourceFieldsProps) {
  const loadFiles = async (selectedFiles: readonly ChosenFile[]) => {
    try {
      const files = await readFiles(selectedFiles)
      if (files.length > 0) onChange({ files })
    } catch (error) {
      onError(error)
    }
  }
  return (
    <>
      <SegmentedControl
        aria-label="File source"
        value={form.kind}
        onChange={(value) => {
          const kind = kinds.find((each) => each === value)
          if (kind !== undefined) onChange({ kind })
        }}
        data={kinds.map((value) => ({ value, label: labels[value] }))}
      />
      {form.kind === 'text' && (
        <Textarea
          label={textLabel}
          placeholder={placeholder}
          value={form.text}
          onChange={(event) => onChange({ text: event.currentTarget.value })}
          rows={12}
          classNames={{ input: classes.area ?? '' }}
          spellCheck={false}
          data-autofocus
        />
      )}
      {form.kind === 'files' && (
        <div className={classes.row}>
          <FileButton
            multiple
            onChange={() => {}}
            inputProps={{
              'aria-label': 'Files',
              onChange: (event) => void loadFiles(selectionFromFiles(event.currentTarget.files ?? []).files),
            }}
          >
            {(props) => (
              <Button variant="default" {...props}>
                Choose files…
              </Button>
            )}
          </FileButton>
          <span className={classes.quiet}>
            {form.files.length === 0
              ? 'None chosen yet'
              : form.files
                  .slice(0, 4)
                  .map(({ path }) => path)
                  .join(', ') + (form.files.length > 4 ? ` and ${form.files.length - 4} more` : '')}
          </span>
        </div>
      )}
      {form.kind === 'folder' && (
        <PathInput
          kind="folder"
          label="Folder"
          description="A path on the computer that runs Swarmdeck."
          placeholder="/home/me/shop"
          value={form.folder}
          onChange={(folder) => onChange({ folder })}
          classNames={{ input: classes.mono ?? '' }}
          data-autofocus
        />
      )}
      {form.kind === 'git' && <GitFields value={form} onChange={onChange} />}
    </>
  )
}
