// Opens a copy of a stack as a draft in the editor of the chosen cluster, or deploys a copy with data.
import { Checkbox, Select, Text, TextInput } from '@mantine/core'
import { useEffect, useRef, useState } from 'react'
import { useNavigate } from 'react-router'
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import { stackName } from '#shared/model/swarm/stack.ts'
import { useApi, useClient } from '#api/ApiProvider.tsx'
import { useConnections } from '#api/clusterHooks.ts'
import { address } from '#api/pageUrls.ts'
import { useStackScope } from '#api/useStackScope.ts'
import { openDialog } from '#ui/dialog/openDialog.tsx'
import { DialogForm } from '#ui/form/DialogForm.tsx'
import { plainText } from '#ui/form/inputProps.ts'
import { useFormState } from '#ui/form/useFormState.ts'
import { mapErrorToFields, validate } from '#ui/form/validation.ts'
import { formatList } from '#ui/format.ts'
import { AttentionNotice } from '#ui/notice/AttentionNotice.tsx'
import { DraftActionForm } from '../actions/DraftActionForm.tsx'
import { stackDraftKey, startDraft } from '../stackDrafts/stackDraft.ts'

const copySchema = z.object({ name: stackName, target: z.string().min(1, 'Choose a cluster.') })

/** The clusters that the user may deploy to. */
export const useDeployTargets = () =>
  (useConnections().list ?? [])
    .map(({ connection }) => connection)
    .filter(({ role, readOnly }) => role !== 'viewer' && !readOnly)

export const openDuplicate = (connectionId: string, stack: string): void =>
  openDialog(`Duplicate ${stack}`, ({ close }) => (
    <DuplicateDialog connectionId={connectionId} stack={stack} onClose={close} />
  ))

interface DuplicateDialogProps {
  readonly connectionId: string
  readonly stack: string
  readonly onClose: () => void
}

function DuplicateDialog({ connectionId, stack, onClose }: DuplicateDialogProps) {
  const client = useClient()
  const { drafts } = useApi()
  const navigate = useNavigate()
  const targets = useDeployTargets()
  const scope = useStackScope()
  const [warnings, setWarnings] = useState<readonly string[]>([])
  const request = useRef<AbortController | null>(null)
  useEffect(() => () => request.current?.abort(), [])
  const form = useFormState({
    initial: {
      name: `${stack}-copy`,
      fills: false,
      target: (targets.find(({ id }) => id === connectionId) ?? targets[0])?.id ?? '',
    },
    validate: (values) =>
      validate(copySchema, values, {
        name:
          scope?.includes(values.name.trim()) === false && `Your token can deploy only ${formatList(scope)}.`,
      }),
    toFieldErrors: mapErrorToFields('name'),
  })
  const openCopy = async ({ name, target }: z.infer<typeof copySchema>) => {
    request.current = new AbortController()
    const { signal } = request.current
    const existing = await client.stacks.list({ connectionId: target }, { signal })
    if (existing.some((each) => each.name.toLowerCase() === name.toLowerCase()))
      throw new AppError('input.invalid', `The stack ${name} already exists. Choose another name.`, {
        field: 'name',
      })
    const copy = { name, isOtherCluster: target !== connectionId }
    const { source, notes } = await client.stacks.export({ connectionId, stack, copy }, { signal })
    if (notes.some((note) => !warnings.includes(note))) return setWarnings(notes)
    const showDraft = () => void navigate(address.stackDraft(target))
    await startDraft(drafts.open(stackDraftKey(target, null)), { name, source, isUnedited: true }, showDraft)
    onClose()
    showDraft()
  }
  const isSameCluster = form.values.target === connectionId
  const fields = (
    <>
      <TextInput label="Name" {...form.text('name')} {...plainText} data-autofocus />
      {isSameCluster && scope === null && (
        <Checkbox label="Fill it from the latest backup" {...form.checkbox('fills')} />
      )}
    </>
  )
  if (form.values.fills)
    return (
      <DraftActionForm
        connectionId={connectionId}
        action={form.data && { kind: 'stack.duplicate', stack, name: form.data.name }}
        confirm="Create the copy"
        onClose={onClose}
      >
        {fields}
      </DraftActionForm>
    )
  return (
    <DialogForm
      form={form}
      onSubmit={openCopy}
      onCancel={onClose}
      submitLabel={warnings.length === 0 ? 'Open in editor' : 'Continue'}
      intro="The copy starts with empty volumes. You review it before it is deployed."
    >
      {fields}
      {targets.some(({ id }) => id !== connectionId) && (
        <Select
          label="Cluster"
          allowDeselect={false}
          data={targets.map(({ id, name }) => ({ value: id, label: name }))}
          value={form.values.target}
          onChange={(target) => form.set({ target: target ?? '' })}
        />
      )}
      {warnings.length > 0 && (
        <AttentionNotice tone="warn" title="Check this in the editor">
          {warnings.map((warning) => (
            <Text key={warning} span inherit display="block" mt={4}>
              {warning}
            </Text>
          ))}
        </AttentionNotice>
      )}
    </DialogForm>
  )
}
