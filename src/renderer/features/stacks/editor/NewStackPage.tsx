// The page for creating a stack from a template, a Compose file or a Git repository.
import { Button, FileButton, TextInput } from '@mantine/core'
import { useMutation, useQuery } from '@tanstack/react-query'
import { useState, type DragEvent, type ReactNode } from 'react'
import { Link, useSearchParams } from 'react-router'
import { z } from 'zod'
import { AppError } from '../../../../shared/errors.ts'
import { pathSegments } from '../../../../shared/text/localPath.ts'
import type { GitLocation, StackSource } from '../../../../shared/model/swarm/stack.ts'
import { address } from '../../../api/pageUrls.ts'
import { useClient } from '../../../api/ApiProvider.tsx'
import { errorData } from '../../../api/keepStreamOpen.ts'
import { templatesQuery } from '../../../api/queries.ts'
import { DetailHeader } from '../../../ui/page/DetailHeader.tsx'
import { DetailPage } from '../../../ui/page/DetailPage.tsx'
import { ErrorNotice } from '../../../ui/notice/ErrorNotice.tsx'
import { plainText } from '../../../ui/form/inputProps.ts'
import { useFormState } from '../../../ui/form/useFormState.ts'
import { validIf } from '../../../ui/form/validation.ts'
import { GitFields } from '../../../ui/form/GitFields.tsx'
import { Panel } from '../../../ui/page/Panel.tsx'
import { usePathChooser } from '../../../ui/form/PathInput.tsx'
import { GitCredentialsForm } from '../../apps/GitCredentialsForm.tsx'
import { templateKey } from '../templates/templateForm.ts'
import {
  selectionFromFiles,
  selectionFromDrop,
  readFiles,
  sourceOfFiles,
  type ChosenFile,
  type Selection,
} from './readFiles.ts'
import { starterComposeFile, isYaml, sourceOf } from '../../codeEditor/sourceEdits.ts'
import classes from './Editor.module.css'
import { useGlobalRoleBlock } from '../../actions/useDisabledReason.ts'

export interface NewStackPageProps {
  readonly connectionId: string
  /** The name of the user's undeployed draft. Null if there is no draft, and empty if the draft has no name. */
  readonly draftName: string | null
  /** Called with the new stack's files and a suggested stack name, which may be empty. */
  readonly onStart: (source: StackSource, name: string) => void
}

export function NewStackPage({ connectionId, draftName, onStart }: NewStackPageProps) {
  const [search] = useSearchParams()
  const isGitFirst = search.has('url')
  return (
    <DetailPage
      head={<DetailHeader crumb={{ label: 'Stacks', to: address.stacks(connectionId) }} title="New stack" />}
    >
      {draftName !== null && (
        <div className={classes.banner} role="status">
          <span>{draftName === '' ? 'Your draft' : `Your draft of ${draftName}`} has not been deployed.</span>
          <Button component={Link} to={address.stackDraft(connectionId)} size="xs">
            Continue draft
          </Button>
        </div>
      )}
      <div className={classes.sources}>
        {isGitFirst && <FromGit onStart={onStart} />}
        <Templates connectionId={connectionId} />
        <FromFiles onStart={onStart} />
        {!isGitFirst && <FromGit onStart={onStart} />}
        <p className={classes.quiet}>
          To build from your source code, <Link to={address.newApp(connectionId)}>create an app</Link>. To run
          a single image, <Link to={address.newService(connectionId)}>create a service</Link>.
        </p>
      </div>
    </DetailPage>
  )
}

const MAX_TEMPLATES_SHOWN = 12

function Templates({ connectionId }: Pick<NewStackPageProps, 'connectionId'>) {
  const { data } = useQuery(templatesQuery(useClient()))
  const templates = data?.templates ?? []
  return (
    <Panel
      title="Template"
      action={
        <Button component={Link} to={address.templates(connectionId)} size="xs" variant="default">
          All {templates.length || ''} templates
        </Button>
      }
    >
      <ul className={classes.programs}>
        {templates.slice(0, MAX_TEMPLATES_SHOWN).map((template) => (
          <li key={templateKey(template)}>
            <Link to={address.templates(connectionId, templateKey(template))}>{template.name}</Link>
          </li>
        ))}
      </ul>
    </Panel>
  )
}

type StartHandler = NewStackPageProps['onStart']

async function readStackSource(chosen: readonly ChosenFile[]): Promise<StackSource> {
  const source = sourceOfFiles(await readFiles(chosen))
  if (source === null) {
    throw new AppError('input.invalid', 'None of the selected files is a YAML file.', {
      hint: 'Include the Compose file, such as docker-compose.yml.',
    })
  }
  return source
}

function FromFiles({ onStart }: { readonly onStart: StartHandler }) {
  const [isDragOver, setDragOver] = useState(false)
  const [isPathShown, setPathShown] = useState(false)
  const client = useClient()
  const choosePath = usePathChooser()
  const isAdmin = useGlobalRoleBlock() === null
  const read = useMutation({
    mutationFn: async (pending: Promise<Selection | string | null>) => {
      const chosen = await pending
      if (chosen === null) return null
      return typeof chosen === 'string'
        ? { source: await client.stacks.readFolder({ path: chosen }), name: suggestName(chosen) }
        : { source: await readStackSource(chosen.files), name: chosen.folderName }
    },
    onSuccess: (result) => {
      if (result !== null) onStart(result.source, result.name)
    },
  })
  const readSelection = (selection: Selection) => {
    if (selection.files.length > 0) read.mutate(Promise.resolve(selection))
  }
  const drop = (event: DragEvent) => {
    event.preventDefault()
    setDragOver(false)
    read.mutate(selectionFromDrop(event.dataTransfer))
  }
  return (
    <Panel
      title="Compose file"
      action={
        <Button size="xs" variant="default" onClick={() => onStart(sourceOf(starterComposeFile), '')}>
          Write or paste
        </Button>
      }
    >
      <div className={classes.form}>
        <div
          className={classes.drop}
          data-over={isDragOver || undefined}
          onDragOver={(event) => {
            event.preventDefault()
            setDragOver(true)
          }}
          onDragLeave={() => setDragOver(false)}
          onDrop={drop}
        >
          <p>Drop a Compose file or its folder here.</p>
          <div className={classes.dropButtons}>
            <FileButton multiple onChange={(files) => readSelection(selectionFromFiles(files))}>
              {(props) => (
                <Button variant="default" size="xs" {...props}>
                  Choose files
                </Button>
              )}
            </FileButton>
            {choosePath === null ? (
              <ChooseFolder onChosen={readSelection} />
            ) : (
              <Button
                variant="default"
                size="xs"
                loading={read.isPending}
                onClick={() =>
                  read.mutate(choosePath({ kind: 'folder', title: 'Folder with a Compose file' }))
                }
              >
                Choose a folder
              </Button>
            )}
          </div>
          {isAdmin && !isPathShown && (
            <Button variant="subtle" size="xs" onClick={() => setPathShown(true)}>
              Enter a path
            </Button>
          )}
        </div>
        {isPathShown && (
          <PathForm
            isLocal={choosePath !== null}
            isPending={read.isPending}
            onSubmit={(path) => read.mutate(Promise.resolve(path))}
          />
        )}
        {read.error !== null && <ErrorNotice error={errorData(read.error)} />}
      </div>
    </Panel>
  )
}

function ChooseFolder({ onChosen }: { readonly onChosen: (selection: Selection) => void }) {
  const [input, setInput] = useState<HTMLInputElement | null>(null)
  return (
    <>
      <input
        ref={(element) => {
          // React has no prop for this attribute, but all supported browsers implement it.
          element?.setAttribute('webkitdirectory', '')
          setInput(element)
        }}
        type="file"
        hidden
        aria-label="Folder"
        onChange={(event) => {
          onChosen(selectionFromFiles(event.currentTarget.files ?? []))
          event.currentTarget.value = ''
        }}
      />
      <Button variant="default" size="xs" onClick={() => input?.click()}>
        Choose a folder
      </Button>
    </>
  )
}

interface PathFormProps {
  readonly isLocal: boolean
  readonly isPending: boolean
  readonly onSubmit: (path: string) => void
}

function PathForm({ isLocal, isPending, onSubmit }: PathFormProps) {
  const [path, setPath] = useState('')
  return (
    <form
      className={classes.path}
      onSubmit={(event) => {
        event.preventDefault()
        if (path.trim() !== '') onSubmit(path)
      }}
    >
      <TextInput
        {...plainText}
        autoFocus
        label="Folder or Compose file"
        description={isLocal ? undefined : 'On the server that runs Swarmdeck.'}
        placeholder="/srv/stacks/shop"
        value={path}
        onChange={(event) => setPath(event.currentTarget.value)}
      />
      <Button type="submit" variant="default" loading={isPending} disabled={path.trim() === ''}>
        Read
      </Button>
    </form>
  )
}

function FromGit({ onStart }: { readonly onStart: StartHandler }) {
  const client = useClient()
  const [search] = useSearchParams()
  const getParam = (name: string): string => search.get(name) ?? ''
  return (
    <RepositoryForm
      title="Git"
      submitLabel="Read repository"
      initial={{ url: getParam('url'), ref: getParam('ref'), path: getParam('path') }}
      onSubmit={async (location) => onStart(await client.stacks.readGit(location), suggestGitName(location))}
    />
  )
}

interface RepositoryFormProps {
  readonly title: string
  readonly submitLabel: string
  readonly initial: GitLocation
  readonly onSubmit: (location: GitLocation) => Promise<void>
  readonly children?: ReactNode
}

export function RepositoryForm(props: RepositoryFormProps) {
  const { title, submitLabel, initial, onSubmit: read, children } = props
  const form = useFormState({ initial, validate: (values) => validIf(values.url.trim() !== '', values) })
  const error = form.failure
  const composeFiles = z.array(z.string()).safeParse(error?.details?.['choices']).data ?? []
  const choose = (path: string) => {
    form.set({ path })
    form.submit(read)
  }
  return (
    <Panel title={title}>
      <form onSubmit={form.onSubmit(read)} className={classes.form} noValidate aria-label={title}>
        {children}
        <GitFields value={form.values} onChange={form.set} />
        {error !== null && (
          <ErrorNotice
            error={error}
            action={composeFiles.map((path) => (
              <Button key={path} size="xs" variant="default" onClick={() => choose(path)}>
                {path}
              </Button>
            ))}
          />
        )}
        <div>
          <Button type="submit" variant="default" size="sm" loading={form.isPending} disabled={!form.isValid}>
            {submitLabel}
          </Button>
        </div>
      </form>
      {error?.code === 'git.loginNeeded' && (
        <GitCredentialsForm url={form.values.url} onSaved={() => form.submit(read)} />
      )}
    </Panel>
  )
}

/** Names the stack after the folder that contains the Compose file, as Docker Compose does. */
const suggestName = (path: string): string =>
  (pathSegments(path).findLast((name) => !isYaml(name) && name !== '.git' && name !== '.') ?? '').replace(
    /\.git$/,
    '',
  )

/** Folder names that are too generic to use as a stack name. */
const GENERIC_FOLDER = /^\.?(deploy(ments?)?|docker|compose|swarm|stacks?)$/i

function suggestGitName({ url, path }: GitLocation): string {
  const folders = pathSegments(path).filter((name) => !GENERIC_FOLDER.test(name))
  return suggestName(folders.join('/')) || suggestName(url)
}
