// Asks for a stack and a service, then opens the stack editor with the volume and its mount added.
import { Select, TextInput } from '@mantine/core'
import { useQueryClient } from '@tanstack/react-query'
import { useNavigate } from 'react-router'
import { containerPath } from '#shared/services/serviceSpec.ts'
import { address } from '#api/pageUrls.ts'
import { useApi } from '#api/ApiProvider.tsx'
import { useClusterSelect } from '#api/clusterHooks.ts'
import { ConfirmForm } from '#ui/dialog/ConfirmForm.tsx'
import { useFormState } from '#ui/form/useFormState.ts'
import { openDialog, type DialogControl } from '#ui/dialog/openDialog.tsx'
import { draftWithVolume, newDraftWithVolume, type VolumeForFile } from '../stackDrafts/addVolumeToDraft.ts'
import { stackDraftKey, startDraft } from '../stackDrafts/stackDraft.ts'
import type { NewFolder } from './useCreateShareFolder.ts'
import classes from './Storage.module.css'
import { volumeKind } from '#shared/storage/shareOptions.ts'

/** Maps each stack to its service names, without the stack prefix. */
type Stacks = ReadonlyMap<string, readonly string[]>

/** Returns a function that opens the dialog. */
export function useAddToStack(connectionId: string): (volume: VolumeForFile, newFolder?: NewFolder) => void {
  const services = useClusterSelect((state) => state.services)
  return (volume, newFolder) => {
    const stacks = new Map<string, string[]>()
    for (const { stack, name } of services) {
      if (stack !== null) stacks.set(stack, [...(stacks.get(stack) ?? []), name.slice(stack.length + 1)])
    }
    openDialog(`Use ${volume.name} in a stack`, (control) => (
      <AddToStackDialog
        connectionId={connectionId}
        volume={volume}
        newFolder={newFolder}
        stacks={stacks}
        control={control}
      />
    ))
  }
}

interface AddToStackDialogProps {
  readonly connectionId: string
  readonly volume: VolumeForFile
  readonly newFolder: NewFolder | undefined
  readonly stacks: Stacks
  readonly control: DialogControl
}

const newStackValue = ''

function AddToStackDialog({ connectionId, volume, newFolder, stacks, control }: AddToStackDialogProps) {
  const { client, drafts } = useApi()
  const queries = useQueryClient()
  const navigate = useNavigate()
  const form = useFormState<{ stack: string; service: string | null; target: string }>({
    initial: { stack: newStackValue, service: null, target: '/data' },
    toFieldErrors: ({ field, message }) => (field === 'target' ? { target: message } : null),
  })
  const { stack, service, target } = form.values
  const addsMount = stack === newStackValue || service !== null
  const path = containerPath.safeParse(target)
  const open = async (_: unknown, signal: AbortSignal) => {
    const mount = path.success && addsMount ? { service: service ?? '', target: path.data } : null
    const isNew = stack === newStackValue
    const draft = drafts.open(stackDraftKey(connectionId, isNew ? null : stack))
    const addToDraft = async (added: VolumeForFile) => {
      await draft.load()
      return draftWithVolume(
        { client, queries, connectionId, stack, existingDraft: draft.get().value },
        added,
        mount,
      )
    }
    // A refusal must not leave the folder behind.
    if (!isNew) await addToDraft(volume)
    await newFolder?.create(newFolder.name, signal)
    const { options } = volume
    // If the user may not run the test, assume the Linux default, root_squash.
    const noCopy =
      addsMount &&
      volumeKind('local', options) === 'nfs' &&
      (await client.volumes.needsNoCopy({ connectionId, options }).catch(() => true))
    const showEditor = () =>
      void navigate(isNew ? address.stackDraft(connectionId) : address.editStack(connectionId, stack))
    if (isNew) await startDraft(draft, newDraftWithVolume({ ...volume, noCopy }, target), showEditor)
    else draft.replace(await addToDraft({ ...volume, noCopy }))
    control.close()
    showEditor()
  }
  return (
    <ConfirmForm
      onClose={control.close}
      onConfirm={() => form.submit(open)}
      intro={`The editor will open with the volume added to the stack file. ${newFolder ? `The folder ${newFolder.name} will be created on the share if it does not exist. Nothing else` : 'Nothing'} changes until you deploy the stack.`}
      confirm="Open the editor"
      busy={form.isPending}
      waiting={addsMount && !path.success}
      error={form.failure}
      errorTitle="The volume could not be added."
      hasField
    >
      <div className={classes.form}>
        <Select
          label="Stack"
          data={[
            { value: newStackValue, label: 'A new stack' },
            ...[...stacks.keys()].sort().map((each) => ({ value: each, label: each })),
          ]}
          value={stack}
          onChange={(next) => form.set({ stack: next ?? newStackValue, service: null })}
          data-autofocus
        />
        {stack !== newStackValue && (
          <Select
            label="Mount in service"
            placeholder="None"
            data={(stacks.get(stack) ?? []).toSorted()}
            {...form.field('service')}
            clearable
          />
        )}
        {addsMount && (
          <TextInput
            label="Path in the container"
            {...form.text('target')}
            error={path.success ? form.errors['target'] : path.error.issues[0]?.message}
            spellCheck={false}
          />
        )}
      </div>
    </ConfirmForm>
  )
}
