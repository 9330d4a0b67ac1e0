// A row in the setup wizard that expands to show the shell commands for a step or fix.
import { UnstyledButton } from '@mantine/core'
import { IconChevronDown, IconChevronUp } from '@tabler/icons-react'
import { useState, type ReactNode } from 'react'
import { CommandLine } from '#ui/CommandLine.tsx'
import typography from '#ui/typography.module.css'
import classes from './Setup.module.css'

export interface CommandDisclosureProps {
  readonly children: ReactNode
  readonly commands: readonly string[]
  /** The step or fix that the commands belong to. Screen readers announce it as "Commands for …". */
  readonly subject: string
  /** Explains what the commands change and how to undo the change. */
  readonly note?: string
}

export function CommandDisclosure({ children, commands, subject, note = '' }: CommandDisclosureProps) {
  const [isOpen, setOpen] = useState(false)
  const Icon = isOpen ? IconChevronUp : IconChevronDown
  const label = commands.length === 1 ? 'Command' : 'Commands'
  return (
    <>
      <div className={classes.line}>
        {children}
        {commands.length > 0 && (
          <UnstyledButton
            className={classes.link}
            aria-expanded={isOpen}
            aria-label={`${isOpen ? 'Hide' : 'Show'} ${label.toLowerCase()}: ${subject}`}
            onClick={() => setOpen(!isOpen)}
          >
            {isOpen ? `Hide ${label.toLowerCase()}` : label}
            <Icon size={13} stroke={1.8} aria-hidden />
          </UnstyledButton>
        )}
      </div>
      {isOpen && (
        <div className={classes.details}>
          <CommandLine commands={commands} label={`Commands for ${subject}`} />
          {note !== '' && <p className={typography.note}>{note}</p>}
        </div>
      )}
    </>
  )
}
