import { Button, Modal } from '@mantine/core'
import { useEffect } from 'react'
import { useBlocker } from 'react-router'
import { formatPlural } from '../../../ui/format.ts'
import classes from './ServiceForm.module.css'

export interface UnsavedChangesPromptProps {
  readonly changes: number
  /** Set to true after the changes are submitted, so that the page can navigate away without a prompt. */
  readonly isLeaving: { readonly current: boolean }
}

export function UnsavedChangesPrompt({ changes, isLeaving }: UnsavedChangesPromptProps) {
  const blocker = useBlocker(
    ({ currentLocation, nextLocation }) =>
      changes > 0 && !isLeaving.current && currentLocation.pathname !== nextLocation.pathname,
  )
  useEffect(() => {
    if (changes === 0) return undefined
    const confirmUnload = (event: BeforeUnloadEvent): void => event.preventDefault()
    window.addEventListener('beforeunload', confirmUnload)
    return () => window.removeEventListener('beforeunload', confirmUnload)
  }, [changes])
  return (
    <Modal
      opened={blocker.state === 'blocked'}
      onClose={() => blocker.reset?.()}
      title={`Discard ${formatPlural(changes, 'change')}?`}
      size={420}
      withCloseButton={false}
    >
      <div className={classes.leave}>
        <Button variant="default" size="md" data-autofocus onClick={() => blocker.reset?.()}>
          Keep editing
        </Button>
        <Button color="red" size="md" onClick={() => blocker.proceed?.()}>
          Discard
        </Button>
      </div>
    </Modal>
  )
}
