// Starts or updates a Compose project. The files are uploaded first, then the user confirms a preview.
import { Switch, TextInput } from '@mantine/core'
import { useMemo, useState } from 'react'
import { z } from 'zod'
import type { Client } from '#shared/contract/index.ts'
import type { ActionInput } from '#shared/actions/index.ts'
import { stackName, type StackSource } from '#shared/model/swarm/stack.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'
import { DialogForm } from '#ui/form/DialogForm.tsx'
import { plainText } from '#ui/form/inputProps.ts'
import { useFormState } from '#ui/form/useFormState.ts'
import { validate } from '#ui/form/validation.ts'
import type { DialogControl } from '#ui/dialog/openDialog.tsx'
import { ActionForm } from '../actions/ActionForm.tsx'
import { findComposeFiles } from '../stacks/editor/readFiles.ts'
import { VariablesPanel } from '../stacks/editor/VariablesPanel.tsx'
import { emptySource, hasSource, SourceFields, type SourceForm } from '../stacks/SourceFields.tsx'

export interface StartProjectDialogProps {
  readonly connectionId: string
  readonly control: DialogControl
  /** The existing project to update. */
  readonly project?: string
}

const nameField = z.object({ name: stackName })

export function StartProjectDialog({ connectionId, control, project }: StartProjectDialogProps) {
  const client = useClient()
  const form = useFormState({
    initial: { ...emptySource, name: project ?? '', wholeFolder: false },
    validate: (values) => validate(nameField, values),
    quietIfEmpty: ['name'],
  })
  const { values } = form
  const { name } = values
  /** Variables that the files use but do not define. While this is set, the dialog asks for their values. */
  const [missing, setMissing] = useState<MissingVariables | null>(null)
  const [uploadId, setUploadId] = useState<string | null>(null)
  const uploadSource = async () => {
    const source = missing?.source ?? (await loadSource(client, values))
    const folder = values.kind === 'folder' && values.wholeFolder ? { folder: values.folder } : {}
    const { id } = await client.standalone.hold({ source, ...folder })
    const unsetVariables =
      missing === null ? await client.standalone.unset({ connectionId, project: name.trim(), held: id }) : []
    if (unsetVariables.length === 0) setUploadId(id)
    else setMissing({ source, names: unsetVariables })
  }
  if (uploadId !== null) {
    return <Confirm connectionId={connectionId} control={control} project={name.trim()} uploadId={uploadId} />
  }
  if (missing !== null) {
    return (
      <DialogForm
        form={form}
        onSubmit={uploadSource}
        onCancel={() => setMissing(null)}
        submitLabel="Preview"
        cancelLabel="Back"
      >
        <p>
          These variables are not set in the files or on the host. Compose uses an empty string for any that
          you leave blank. Values entered here are not saved, so add them to .env to avoid being asked again.
        </p>
        <VariablesPanel
          source={missing.source}
          variables={missing.names.map((each) => ({
            name: each,
            value: null,
            from: each in missing.source.env ? 'given' : 'missing',
            places: [],
          }))}
          onChange={(source) => setMissing({ ...missing, source })}
        />
      </DialogForm>
    )
  }
  return (
    <DialogForm
      form={form}
      onSubmit={uploadSource}
      onCancel={control.close}
      submitLabel="Preview"
      disabled={!form.isValid || !hasSource(values)}
    >
      <TextInput
        label="Project name"
        placeholder="shop"
        {...form.text('name')}
        disabled={project !== undefined}
        {...plainText}
        data-autofocus={project === undefined || undefined}
      />
      <SourceFields
        form={values}
        onChange={form.set}
        onError={(error) => form.setFailure(errorData(error))}
        kinds={['text', 'files', 'folder', 'git']}
        textLabel="compose.yaml"
        placeholder={'services:\n  web:\n    image: nginx:stable\n    ports: ["8080:80"]'}
      />
      {values.kind === 'folder' && (
        <Switch
          label="Send the whole folder (needed for builds and relative mounts)"
          {...form.checkbox('wholeFolder')}
        />
      )}
    </DialogForm>
  )
}

interface MissingVariables {
  readonly source: StackSource
  readonly names: readonly string[]
}

interface ConfirmProps {
  readonly connectionId: string
  readonly control: DialogControl
  readonly project: string
  readonly uploadId: string
}

function Confirm({ connectionId, control, project, uploadId }: ConfirmProps) {
  const actions = useMemo<readonly [ActionInput]>(
    () => [{ kind: 'compose.up', project, held: uploadId }],
    [project, uploadId],
  )
  return (
    <ActionForm
      connectionId={connectionId}
      actions={actions}
      onTitle={control.setTitle}
      onClose={control.close}
      confirm={`Start ${project}`}
      provisional={`Start ${project}`}
    />
  )
}

async function loadSource(client: Client, form: SourceForm): Promise<StackSource> {
  const { kind, text, files, folder, url, ref, path } = form
  if (kind === 'folder') return client.stacks.readFolder({ path: folder })
  if (kind === 'git') return client.stacks.readGit({ url, ref, path })
  if (kind === 'text') {
    return {
      files: [{ path: 'compose.yaml', text, encoding: 'utf8' }],
      compose: ['compose.yaml'],
      env: {},
      profiles: [],
    }
  }
  // These files were chosen one by one, so they are all in one folder.
  const { compose } = findComposeFiles(files.map((file) => file.path))
  return { files: [...files], compose, env: {}, profiles: [] }
}
