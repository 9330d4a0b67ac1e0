import { Button } from '@mantine/core'
import { useDisclosure } from '@mantine/hooks'
import { lazy, Suspense } from 'react'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { useHasServers } from '#api/clusterHooks.ts'

const JoinTokensDialog = lazy(async () => ({
  default: (await import('./addNode/JoinTokensDialog.tsx')).JoinTokensDialog,
}))

export function JoinTokensButton() {
  const [isOpen, { open, close }] = useDisclosure(false)
  const blocked = useDisabledReason('admin')
  if (!useHasServers()) return null
  return (
    <>
      <DisabledReason reason={blocked}>
        <Button variant="default" onClick={open}>
          Join tokens…
        </Button>
      </DisabledReason>
      <Suspense>{isOpen && <JoinTokensDialog onClose={close} />}</Suspense>
    </>
  )
}
