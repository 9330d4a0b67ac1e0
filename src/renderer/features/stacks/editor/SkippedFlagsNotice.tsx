import { Button } from '@mantine/core'
import { formatPlural } from '#ui/format.ts'
import { AttentionNotice } from '#ui/notice/AttentionNotice.tsx'
import type { StackDraft } from '../../stackDrafts/stackDraft.ts'
import classes from './Editor.module.css'

interface SkippedFlagsNoticeProps {
  readonly flags: StackDraft['skippedFlags']
  readonly onDismiss: () => void
}

export function SkippedFlagsNotice({ flags, onDismiss }: SkippedFlagsNoticeProps) {
  if (flags === undefined || flags.length === 0) return null
  return (
    <div className={classes.attention}>
      <AttentionNotice
        tone="warn"
        title={`${formatPlural(flags.length, 'part')} of your command could not be converted`}
        actions={
          <Button size="xs" variant="default" onClick={onDismiss}>
            Dismiss
          </Button>
        }
      >
        <ul className={classes.skippedFlags} aria-label="Not converted">
          {flags.map(({ flag, reason }, index) => (
            <li key={index}>
              <code>{flag}</code>: {reason}
            </li>
          ))}
        </ul>
      </AttentionNotice>
    </div>
  )
}
