// The page for creating a stack from an empty file, a template, uploaded files, a Git repository, or a folder
// on the computer that runs Swarmdeck.
import { Button, FileButton } from '@mantine/core'
import { useMutation, useQuery } from '@tanstack/react-query'
import { useState, type DragEvent, type ReactNode } from 'react'
import { Link, useSearchParams } from 'react-router'
import { z } from 'zod'
import { AppError } from '../../../../shared/errors.ts'
import { pathSegments } from '../../../../shared/text/localPath.ts'
import type { GitLocation, StackSource } from '../../../../shared/model/stack.ts'
import { address } from '../../../api/pageUrls.ts'
import { useClient } from '../../../api/ApiProvider.tsx'
import { errorData } from '../../../api/keepStreamOpen.ts'
import { templatesQuery } from '../../../api/queries.ts'
import { DetailHeader } from '../../../ui/DetailHeader.tsx'
import { DetailPage } from '../../../ui/DetailPage.tsx'
import { ErrorNotice } from '../../../ui/ErrorNotice.tsx'
import { useFormState, type SubmitHandler, type FormState } from '../../../ui/form/useFormState.ts'
import { validIf } from '../../../ui/form/validation.ts'
import { GitFields } from '../../../ui/GitFields.tsx'
import { Panel } from '../../../ui/Panel.tsx'
import { PathInput, usePathChooser } from '../../../ui/PathInput.tsx'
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
  const isAdmin = useGlobalRoleBlock() === null
  const [search] = useSearchParams()
  const isGitFirst = search.has('url')
  return (
    <DetailPage
      head={<DetailHeader crumb={{ label: 'Stacks', to: address.stacks(connectionId) }} title="New stack" />}
    >
      <div className={classes.beginnings}>
        {draftName !== null && (
          <Panel
            title={draftName === '' ? 'Draft' : `Draft of ${draftName}`}
            action={
              <Button component={Link} to={address.stackDraft(connectionId)} size="xs">
                Continue draft
              </Button>
            }
          >
            <p className={classes.quiet}>
              This draft has not been deployed yet. If you start another stack, the draft will be discarded.
            </p>
          </Panel>
        )}
        {isGitFirst && <FromGit onStart={onStart} />}
        <Templates connectionId={connectionId} />
        <Panel
          title="Empty"
          action={
            <Button size="xs" onClick={() => onStart(sourceOf(starterComposeFile), '')}>
              Start with an empty file
            </Button>
          }
        >
          <p className={classes.quiet}>
            Includes an example service that you can edit. The editor suggests keys as you type.
          </p>
        </Panel>
        <FromFiles onStart={onStart} />
        {isAdmin && <FromFolder onStart={onStart} />}
        {!isGitFirst && <FromGit onStart={onStart} />}
        <Panel title="Stack, app or service?">
          <p className={classes.quiet}>
            A stack runs several services from a Compose file. To build from your source code,{' '}
            <Link to={address.newApp(connectionId)}>create an app</Link>. To run a single image,{' '}
            <Link to={address.newService(connectionId)}>create a service</Link>.
          </p>
        </Panel>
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
      title="From a template"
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
  // The desktop app hides this panel's "Choose a folder" button, because the `FromFolder` panel already offers
  // a native folder dialog.
  const hasNativeChooser = usePathChooser() !== null
  const read = useMutation({
    mutationFn: async (pending: Promise<Selection>) => {
      const { files, folderName } = await pending
      return { source: await readStackSource(files), folderName }
    },
    onSuccess: ({ source, folderName }) => onStart(source, folderName),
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
    <Panel title="From files on this computer">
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
        <p>Drop a Compose file, or a folder that contains all of the stack’s files.</p>
        <div className={classes.dropButtons}>
          <FileButton multiple onChange={(files) => readSelection(selectionFromFiles(files))}>
            {(props) => (
              <Button variant="default" size="xs" {...props}>
                Choose files
              </Button>
            )}
          </FileButton>
          {!hasNativeChooser && <ChooseFolder onChosen={readSelection} />}
        </div>
      </div>
      {read.error !== null && <ErrorNotice error={errorData(read.error)} />}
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

function FromFolder({ onStart }: { readonly onStart: StartHandler }) {
  const client = useClient()
  const isLocal = usePathChooser() !== null
  const form = useFormState({
    initial: { path: '' },
    validate: ({ path }) => validIf(path.trim() !== '', path),
  })
  return (
    <SourcePanel
      title={isLocal ? 'From a folder on this computer' : 'From a folder on the Swarmdeck server'}
      submitLabel="Read folder"
      form={form}
      onSubmit={async (path) => onStart(await client.stacks.readFolder({ path }), suggestName(path))}
    >
      <PathInput
        kind="folder"
        label="Folder or compose file"
        placeholder="/srv/stacks/shop"
        {...form.field('path')}
      />
    </SourcePanel>
  )
}

function FromGit({ onStart }: { readonly onStart: StartHandler }) {
  const client = useClient()
  const [search] = useSearchParams()
  const getParam = (name: string): string => search.get(name) ?? ''
  return (
    <RepositoryForm
      title="From Git"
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
  return (
    <SourcePanel
      title={title}
      submitLabel={submitLabel}
      form={form}
      onSubmit={read}
      onChoice={(path) => {
        form.set({ path })
        form.submit(read)
      }}
      login={<GitCredentialsForm url={form.values.url} onSaved={() => form.submit(read)} />}
    >
      {children}
      <GitFields value={form.values} onChange={form.set} />
    </SourcePanel>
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

interface SourcePanelProps<Values, Data> {
  readonly title: string
  readonly submitLabel: string
  readonly form: FormState<Values, Data>
  readonly onSubmit: SubmitHandler<Data>
  /** The credentials form, shown if the repository is private. */
  readonly login?: ReactNode
  /** Called when the user picks one of the Compose files that an error message offers. */
  readonly onChoice?: (path: string) => void
  readonly children: ReactNode
}

function SourcePanel<Values, Data>(props: SourcePanelProps<Values, Data>) {
  const { title, submitLabel, form, onSubmit, login: credentialsForm, onChoice, children } = props
  const error = form.failure
  const choices = z.array(z.string()).safeParse(error?.details?.['choices']).data ?? []
  return (
    <Panel title={title}>
      <form onSubmit={form.onSubmit(onSubmit)} className={classes.form} noValidate aria-label={title}>
        {children}
        {error !== null && (
          <ErrorNotice
            error={error}
            action={choices.map((path) => (
              <Button key={path} size="xs" variant="default" onClick={() => onChoice?.(path)}>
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
      {error?.code === 'git.loginNeeded' && credentialsForm}
    </Panel>
  )
}
