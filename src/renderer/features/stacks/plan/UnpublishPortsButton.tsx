// A button that removes a service's published database ports from the stack files. The deploy plan then refreshes.
import { Button } from '@mantine/core'
import { useMutation } from '@tanstack/react-query'
import type { ServicePorts } from '../../../../shared/model/stack.ts'
import { useClient } from '../../../api/ApiProvider.tsx'
import { errorData } from '../../../api/keepStreamOpen.ts'
import { ErrorNotice } from '../../../ui/ErrorNotice.tsx'
import type { EditableFiles } from './RenameInFileButton.tsx'

interface UnpublishButtonProps {
  readonly files: EditableFiles
  readonly ports: ServicePorts
}

export function UnpublishPortsButton({ files: { source, onChange }, ports }: UnpublishButtonProps) {
  const client = useClient()
  const edit = useMutation({ mutationFn: () => client.stacks.unpublishPorts({ source, ports }), gcTime: 0 })
  if (edit.error !== null) return <ErrorNotice error={errorData(edit.error)} />
  return (
    <Button
      variant="default"
      size="xs"
      aria-label={`Do not publish: ${ports.service}`}
      loading={edit.isPending}
      onClick={() => edit.mutate(undefined, { onSuccess: (edited) => onChange(edited) })}
    >
      Do not publish
    </Button>
  )
}
