// Edits a rule's name and trigger, and the settings of its backups. For any other change of its actions, add a new rule.
import { Button, Group, SegmentedControl, Select, Text, TextInput } from '@mantine/core'
import { useMutation } from '@tanstack/react-query'
import { useState, type FormEvent } from 'react'
import { commandLine, inWords } from '../../../shared/actions/index.ts'
import type { AutomationDraft, AutomationState } from '../../../shared/model/automation.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { errorData } from '../../api/followStream.ts'
import { CommandLine } from '../../ui/CommandLine.tsx'
import { ErrorNotice } from '../../ui/ErrorNotice.tsx'
import { openDialog, type DialogControl } from '../../ui/openDialog.tsx'
import { BackUpDialog } from '../backups/BackUpDialog.tsx'
import { useWhen } from './useWhen.ts'
import { useWhenKinds, WhenFields } from './WhenFields.tsx'
import form from '../../ui/DialogForm.module.css'

export const openRule = (rule: AutomationState): void =>
  openDialog(rule.name, (control) => <EditRule rule={rule} control={control} />)

const overlaps = [
  { value: 'skip', label: 'Skip this run' },
  { value: 'wait', label: 'Run as soon as it is done' },
] as const

function EditRule({ rule, control }: { readonly rule: AutomationState; readonly control: DialogControl }) {
  const { close: onClose } = control
  const client = useClient()
  const [name, setName] = useState(rule.name)
  const [overlap, setOverlap] = useState(rule.overlap)
  const [isSure, setSure] = useState(false)
  const [actions, setActions] = useState(rule.actions)
  const [editedIndex, setEditedIndex] = useState<number | null>(null)
  const read = useWhen(rule.when)
  const save = useMutation({
    mutationFn: (to: Partial<Pick<AutomationDraft, 'name' | 'when' | 'overlap'>>) =>
      client.automation.change({ id: rule.id, to }),
    onSuccess: onClose,
  })
  const remove = useMutation({
    mutationFn: () => client.automation.remove({ id: rule.id }),
    onSuccess: onClose,
  })
  const [action] = rule.actions
  // Load and commits belong to what these rules do.
  const whenKinds = useWhenKinds()
  const hasChoice = rule.when.kind === 'schedule' || rule.when.kind === 'alert'
  const error = save.error ?? remove.error
  const isReady = name.trim() !== '' && read.when !== null
  const submit = (event: FormEvent) => {
    event.preventDefault()
    if (isReady && read.when !== null) save.mutate({ name, when: read.when, overlap })
  }
  const edited = editedIndex === null ? undefined : actions[editedIndex]
  if (edited?.kind === 'backup.create')
    return (
      <BackUpDialog
        connectionId={rule.connectionId}
        wanted={{ kind: 'sources', sources: edited.sources }}
        control={{ ...control, close: () => setEditedIndex(null) }}
        editing={{
          rule,
          action: edited,
          onSave: async (changed) => {
            const next = actions.map((each) => (each === edited ? changed : each))
            await client.automation.change({ id: rule.id, to: { actions: next } })
            setActions(next)
          },
        }}
      />
    )
  return (
    <form className={form.form} onSubmit={submit} noValidate>
      <TextInput
        label="Name"
        value={name}
        onChange={(event) => setName(event.currentTarget.value)}
        error={name.trim() === '' && 'Enter a name.'}
      />
      {hasChoice && (
        <SegmentedControl
          aria-label="When it runs"
          fullWidth
          value={read.typed.kind}
          onChange={(kind) => read.change({ kind })}
          data={whenKinds.filter(({ value }) => value !== 'now')}
        />
      )}
      <WhenFields
        read={read}
        scaled={
          action?.kind === 'service.scale'
            ? { connectionId: rule.connectionId, service: action.service }
            : null
        }
      />
      {hasChoice && (
        <Select
          label="If the last run still goes on"
          data={[...overlaps]}
          value={overlap}
          allowDeselect={false}
          onChange={(value) => setOverlap(value ?? 'skip')}
        />
      )}
      {actions.map(
        (each, index) =>
          each.kind === 'backup.create' && (
            // Actions have no id, and their order never changes here.
            // oxlint-disable-next-line react/no-array-index-key
            <Group key={index} justify="space-between" wrap="nowrap">
              <Text size="sm">
                {inWords(each).title} to {each.destination}
              </Text>
              <Button variant="default" flex="none" onClick={() => setEditedIndex(index)}>
                Edit backup…
              </Button>
            </Group>
          ),
      )}
      {rule.when.kind !== 'load' && <CommandLine commands={rule.actions.flatMap(commandLine)} />}
      {error !== null && <ErrorNotice error={errorData(error)} />}
      <div className={form.foot}>
        <span className={form.note}>
          <Button
            variant="subtle"
            color="red"
            loading={remove.isPending}
            onClick={() => (isSure ? remove.mutate() : setSure(true))}
          >
            {isSure ? 'Remove it and its history' : 'Remove rule'}
          </Button>
        </span>
        <Button variant="default" size="md" onClick={onClose}>
          Cancel
        </Button>
        <Button type="submit" size="md" disabled={!isReady} loading={save.isPending}>
          Save
        </Button>
      </div>
    </form>
  )
}
