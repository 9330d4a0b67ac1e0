// Explains why a log has no lines.
import { Button } from '@mantine/core'
import { CommandLine } from '#ui/CommandLine.tsx'
import { EmptyState } from '#ui/page/EmptyState.tsx'
import type { LogStream } from './useLogStream.ts'

interface EmptyLogProps {
  readonly stream: LogStream
  readonly name: string
  readonly isHistorySearch: boolean
  readonly isRange: boolean
  readonly onAll: () => void
}

export function EmptyLog({ stream, name, isHistorySearch, isRange, onAll }: EmptyLogProps) {
  const [unreadable] = stream.unreadable
  if (unreadable !== undefined) {
    return (
      <EmptyState
        title={`Docker keeps no logs for ${name}`}
        action={<CommandLine commands={stream.unreadable.map((each) => each.command)} />}
      >
        {stream.unreadable.map((each) => each.text).join(' ')}
      </EmptyState>
    )
  }
  if (isHistorySearch)
    return (
      <EmptyState title="No matching lines">
        Nothing was found in this time range. Logs of removed containers are no longer available.
      </EmptyState>
    )
  if (stream.tasks.size === 0) {
    return (
      <EmptyState title="Not started yet">
        {name} has no logs because none of its containers have started. See the Tasks tab for the reason.
      </EmptyState>
    )
  }
  return (
    <EmptyState
      title="No lines yet"
      action={
        isRange && (
          <Button variant="default" onClick={onAll}>
            Load all logs
          </Button>
        )
      }
    >
      {stream.state === 'ended'
        ? 'All tasks have stopped, and there is no output in this range.'
        : 'There is no output in this range. New lines will appear here.'}
    </EmptyState>
  )
}
