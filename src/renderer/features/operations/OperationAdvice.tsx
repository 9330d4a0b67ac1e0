// Shows the side effects of a successful operation, each with the action that avoids it.
import { Button, Group, Text } from '@mantine/core'
import type { Operation } from '../../../shared/state/operation.ts'
import { useActionDialog } from '../actions/useActionDialog.tsx'

export function OperationAdvice({ operation }: { readonly operation: Operation }) {
  const act = useActionDialog(operation.connectionId, operation.host && operation.id)
  if (operation.supersededBy !== undefined) return null
  return operation.advice?.map(({ text, offer }) => (
    <Group key={text} gap="xs" mt={4}>
      <Text size="sm" c="dimmed">
        {text}
      </Text>
      {offer && (
        <Button variant="default" size="xs" onClick={() => act(offer.action)}>
          {offer.label}…
        </Button>
      )}
    </Group>
  ))
}
