// A button that applies a finding's edit to the stack files. The deploy plan then refreshes.
import { Button } from '@mantine/core'
import { useMutation } from '@tanstack/react-query'
import type { ServiceEdit } from '#shared/model/swarm/serviceEdit.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import type { EditableFiles } from './RenameInFileButton.tsx'

interface EditServiceButtonProps {
  readonly files: EditableFiles
  readonly stack: string
  readonly service: string
  readonly edit: ServiceEdit
}

const LABELS: Readonly<Record<Exclude<ServiceEdit['kind'], 'setLabel'>, string>> = {
  moveLabels: 'Move the labels',
  repairRule: 'Correct the rule',
  joinNetwork: 'Add the network',
  renameRoutes: 'Rename',
  unpublish: 'Do not publish',
  stopFirst: 'Use stop-first',
}

export function EditServiceButton({ files: { source, onChange }, ...input }: EditServiceButtonProps) {
  const client = useClient()
  const apply = useMutation({ mutationFn: () => client.stacks.editService({ source, ...input }), gcTime: 0 })
  if (apply.error !== null) return <ErrorNotice error={errorData(apply.error)} />
  const { service, edit } = input
  const label =
    edit.kind === 'setLabel' ? `Set ${edit.label.split('.').at(-1)} to ${edit.value}` : LABELS[edit.kind]
  return (
    <Button
      variant="default"
      size="xs"
      aria-label={`${label}: ${service}`}
      loading={apply.isPending}
      onClick={() => apply.mutate(undefined, { onSuccess: (edited) => onChange(edited) })}
    >
      {label}
    </Button>
  )
}
