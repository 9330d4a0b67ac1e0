// Warns about the risks of updating a service from an automation rule, and offers to set up automatic rollback.
import { Button } from '@mantine/core'
import { useMutation } from '@tanstack/react-query'
import type { ActionPreview } from '#shared/state/operation.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { AttentionNotice } from '#ui/notice/AttentionNotice.tsx'
import { notifyError } from '#ui/notice/notifyError.ts'

interface UnattendedNoticeProps {
  readonly connectionId: string
  readonly risks: NonNullable<ActionPreview['unattended']>
}

export function AutoUpdateRiskNotice({ connectionId, risks }: UnattendedNoticeProps) {
  const client = useClient()
  const enableRollback = useMutation({
    mutationFn: async () => {
      for (const { action } of risks) await client.actions.run({ connectionId, action })
    },
    onError: notifyError,
  })
  if (risks.length === 0) return null
  return (
    <AttentionNotice
      tone="warn"
      title="This update will run unattended"
      actions={
        <Button
          size="xs"
          variant="default"
          loading={enableRollback.isPending}
          onClick={() => enableRollback.mutate()}
        >
          Set up rollback
        </Button>
      }
    >
      {risks.map(({ text }) => (
        <p key={text}>{text}</p>
      ))}
    </AttentionNotice>
  )
}
