// Lists a stack's files. The Compose files come first, in the order in which they are merged.
import { ActionIcon, Button, FileButton, Menu, TextInput } from '@mantine/core'
import { IconDots, IconFilePlus, IconUpload } from '@tabler/icons-react'
import type { ComposeProblem, StackCheck, StackFile, StackSource } from '#shared/model/swarm/stack.ts'
import { DialogForm } from '#ui/form/DialogForm.tsx'
import { plainText } from '#ui/form/inputProps.ts'
import { useFormState } from '#ui/form/useFormState.ts'
import type { Validated } from '#ui/form/validation.ts'
import { openDialog, type DialogControl } from '#ui/dialog/openDialog.tsx'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import { notifyError } from '#ui/notice/notifyError.ts'
import { readFiles } from './readFiles.ts'
import {
  isYaml,
  moveFileUp,
  orderedFiles,
  validatePath,
  renameFile,
  withFiles,
  withMerged,
  withoutFile,
} from '../../codeEditor/sourceEdits.ts'
import classes from './Editor.module.css'

export interface FilesPanelProps {
  readonly source: StackSource
  readonly open: string
  readonly problems: readonly ComposeProblem[]
  readonly missing: StackCheck['missingFiles']
  readonly onOpen: (path: string) => void
  readonly onChange: (source: StackSource, open?: string) => void
}

export function FilesPanel({ source, open, problems, missing, onOpen, onChange }: FilesPanelProps) {
  const add = (files: readonly StackFile[]) => onChange(withFiles(source, files), files[0]?.path)
  const upload = (chosen: File[]) => {
    readFiles(chosen.map((file) => ({ path: file.name, file })))
      .then(add)
      .catch(notifyError)
  }
  const create = (path = '') =>
    openDialog('New file', (control) => (
      <PathForm
        control={control}
        initialPath={path}
        submitLabel="Add file"
        validatePath={(newPath) => validatePath(source, newPath)}
        onPath={(newPath) => add([{ path: newPath, text: '', encoding: 'utf8' }])}
      />
    ))
  return (
    <section aria-label="Files" className={classes.side}>
      <header>
        <h2>Files</h2>
        <FileButton multiple onChange={upload}>
          {(props) => (
            <ActionIcon size="xs" aria-label="Upload files" title="Upload files" {...props}>
              <IconUpload size={14} stroke={1.6} aria-hidden />
            </ActionIcon>
          )}
        </FileButton>
        <ActionIcon size="xs" aria-label="New file" title="New file" onClick={() => create()}>
          <IconFilePlus size={14} stroke={1.6} aria-hidden />
        </ActionIcon>
      </header>
      <ul>
        {orderedFiles(source).map((file) => (
          <li key={file.path} className={classes.file} data-open={file.path === open || undefined}>
            <button
              type="button"
              aria-current={file.path === open ? 'true' : undefined}
              onClick={() => onOpen(file.path)}
            >
              <span>{file.path}</span>
              <FileBadge source={source} path={file.path} problems={problems} />
            </button>
            <FileMenu source={source} path={file.path} onChange={onChange} />
          </li>
        ))}
        {getUnchangedSecretPaths(source).map((path) => (
          <li key={`kept ${path}`} className={classes.missing}>
            <StatusGlyph status="idle" size={13} label="Unchanged" />
            <span>
              {path} <small>this secret keeps its current value</small>
            </span>
            <Button variant="default" size="xs" aria-label={`Replace ${path}`} onClick={() => create(path)}>
              Replace
            </Button>
          </li>
        ))}
        {missing.map((file) => (
          <li key={`missing ${file.path}`} className={classes.missing}>
            <StatusGlyph status="warn" size={13} label="Missing" />
            <span>
              {file.path} <small>needed by {file.neededBy}</small>
            </span>
            <Button
              variant="default"
              size="xs"
              aria-label={`Add ${file.path}`}
              onClick={() => create(file.path)}
            >
              Add
            </Button>
          </li>
        ))}
      </ul>
    </section>
  )
}

const getUnchangedSecretPaths = (source: StackSource): readonly string[] =>
  (source.kept ?? []).filter((path) => source.files.every((file) => file.path !== path))

interface FileBadgeProps {
  readonly source: StackSource
  readonly path: string
  readonly problems: readonly ComposeProblem[]
}

function FileBadge({ source, path, problems }: FileBadgeProps) {
  const order = source.compose.indexOf(path)
  const fileProblems = problems.filter((each) => each.place?.file === path)
  const hasError = fileProblems.some((each) => each.severity === 'error')
  return (
    <span className={classes.fileMark}>
      {(hasError || fileProblems.some((each) => each.severity === 'warning')) && (
        <StatusGlyph
          status={hasError ? 'bad' : 'warn'}
          size={12}
          label={hasError ? 'Has an error' : 'Has a warning'}
        />
      )}
      {order >= 0 && (source.compose.length === 1 ? 'compose' : `merged ${order + 1}`)}
    </span>
  )
}

interface FileMenuProps {
  readonly source: StackSource
  readonly path: string
  readonly onChange: (source: StackSource, open?: string) => void
}

function FileMenu({ source, path, onChange }: FileMenuProps) {
  const order = source.compose.indexOf(path)
  const sourceWithoutFile = withoutFile(source, path)
  const rename = () =>
    openDialog(`Rename ${path}`, (control) => (
      <PathForm
        control={control}
        initialPath={path}
        submitLabel="Rename file"
        validatePath={(newPath) => validatePath(source, newPath, path)}
        onPath={(newPath) => onChange(renameFile(source, path, newPath), newPath)}
      />
    ))
  return (
    <Menu position="bottom-end">
      <Menu.Target>
        <ActionIcon size="xs" aria-label={`Actions for ${path}`}>
          <IconDots size={14} stroke={1.6} aria-hidden />
        </ActionIcon>
      </Menu.Target>
      <Menu.Dropdown>
        <Menu.Item onClick={rename}>Rename…</Menu.Item>
        {order < 0 && isYaml(path) && (
          <Menu.Item onClick={() => onChange(withMerged(source, path, true))}>
            Merge as compose file
          </Menu.Item>
        )}
        {order > 0 && (
          <Menu.Item onClick={() => onChange(moveFileUp(source, path))}>Move up in merge order</Menu.Item>
        )}
        {order >= 0 && source.compose.length > 1 && (
          <Menu.Item onClick={() => onChange(withMerged(source, path, false))}>Do not merge</Menu.Item>
        )}
        <Menu.Item
          color="red"
          disabled={sourceWithoutFile === null}
          onClick={() => {
            if (sourceWithoutFile !== null) onChange(sourceWithoutFile, sourceWithoutFile.compose[0])
          }}
        >
          Remove from the stack
        </Menu.Item>
      </Menu.Dropdown>
    </Menu>
  )
}

interface PathFormProps {
  readonly control: DialogControl
  readonly initialPath: string
  readonly submitLabel: string
  readonly validatePath: (path: string) => string | null
  readonly onPath: (path: string) => void
}

function PathForm({ control, initialPath, submitLabel, validatePath, onPath }: PathFormProps) {
  const form = useFormState({
    initial: { path: initialPath },
    validate: ({ path }): Validated<string> => {
      const problem = validatePath(path.trim())
      return problem === null ? { data: path.trim() } : { errors: { path: problem } }
    },
    showErrors: 'afterSubmit',
  })
  const submit = (path: string) => {
    onPath(path)
    control.close()
  }
  return (
    <DialogForm form={form} onSubmit={submit} onCancel={control.close} submitLabel={submitLabel}>
      <TextInput
        label="Path in the stack’s folder"
        placeholder="config/nginx.conf"
        {...form.text('path')}
        {...plainText}
        data-autofocus
      />
    </DialogForm>
  )
}
