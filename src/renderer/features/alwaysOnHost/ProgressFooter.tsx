import { Button } from '@mantine/core'
import classes from './AlwaysOn.module.css'

interface ProgressFooterProps {
  readonly phase: 'running' | 'stopping' | 'done'
  readonly onStop: () => void
  readonly onDone: () => void
}

export function ProgressFooter({ phase, onStop, onDone }: ProgressFooterProps) {
  return (
    <div className={classes.footer}>
      {phase === 'done' ? (
        <Button key="done" size="md" onClick={onDone} autoFocus>
          Done
        </Button>
      ) : (
        <Button variant="default" size="md" loading={phase === 'stopping'} onClick={onStop}>
          Stop
        </Button>
      )}
    </div>
  )
}
