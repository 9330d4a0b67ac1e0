// Opens if the always-on host cannot take a stack's auto-deploy rule, so that the user can choose this computer.
import { useMutation } from '@tanstack/react-query'
import type { AutomationDraft } from '#shared/state/automation.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'
import { ConfirmForm } from '#ui/dialog/ConfirmForm.tsx'
import { useRulePlacement } from '../ruleTriggers/useRulePlacement.tsx'

interface AutoDeployDialogProps {
  readonly draft: Omit<AutomationDraft, 'overlap'>
  readonly hostError: unknown
  readonly onClose: () => void
}

export function AutoDeployDialog({ draft, hostError, onClose }: AutoDeployDialogProps) {
  const client = useClient()
  const { field, input, isBlocked } = useRulePlacement(draft.connectionId, draft.when, draft.actions)
  const add = useMutation({
    mutationFn: () => client.automation.add({ ...draft, ...input }),
    onSuccess: onClose,
  })
  const error = add.isIdle && !isBlocked && input.runOn === 'host' ? hostError : add.error
  return (
    <ConfirmForm
      onClose={onClose}
      onConfirm={() => add.mutate()}
      consequences={[]}
      confirm="Turn on auto-deploy"
      waiting={isBlocked}
      busy={add.isPending}
      error={error === null ? null : errorData(error)}
    >
      {field}
    </ConfirmForm>
  )
}
