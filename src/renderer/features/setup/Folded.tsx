// A panel that few people need: its values in one line, its fields once it is unfolded.
import { Collapse, UnstyledButton } from '@mantine/core'
import { IconChevronDown, IconChevronRight } from '@tabler/icons-react'
import { useId, useState, type ReactNode } from 'react'
import classes from './Setup.module.css'
import typography from '../../ui/typography.module.css'

export interface FoldedProps {
  readonly title: string
  /** What is chosen in it. */
  readonly summary: string
  /** Something in it asks for attention: it stays unfolded. */
  readonly isHeldOpen?: boolean
  /** In sight also while it is folded. */
  readonly always?: ReactNode
  readonly children: ReactNode
}

export function Folded({ title, summary, isHeldOpen = false, always, children }: FoldedProps) {
  const id = useId()
  const [wantsOpen, setOpen] = useState(false)
  const isOpen = wantsOpen || isHeldOpen
  const Icon = isOpen ? IconChevronDown : IconChevronRight
  return (
    <section className={classes.folded} aria-label={title}>
      <UnstyledButton
        className={classes.foldedHead}
        aria-expanded={isOpen}
        aria-controls={id}
        onClick={() => setOpen(!isOpen)}
      >
        <Icon size={15} stroke={1.8} aria-hidden />
        <b>{title}</b> <span className={typography.note}>{summary}</span>
      </UnstyledButton>
      {always}
      <Collapse expanded={isOpen} id={id}>
        <div className={classes.foldedBody}>{children}</div>
      </Collapse>
    </section>
  )
}
