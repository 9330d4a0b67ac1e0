// Shows the side effects of a successful operation, each with the action that avoids it.
import { Button, Group } from '@mantine/core'
import type { Operation } from '#shared/state/operation.ts'
import { AdviceText } from '../actions/AdviceText.tsx'
import { useActionDialog } from '../actions/useActionDialog.tsx'

export function OperationAdvice({ operation }: { readonly operation: Operation }) {
  const act = useActionDialog(operation.connectionId, operation.host && operation.id)
  if (operation.supersededBy !== undefined) return null
  return operation.advice?.map(({ text, yaml, offer }) => (
    <Group key={text} gap="xs" mt={4}>
      <AdviceText text={text} yaml={yaml} />
      {offer && (
        <Button variant="default" size="xs" onClick={() => act(offer.action)}>
          {offer.label}…
        </Button>
      )}
    </Group>
  ))
}
