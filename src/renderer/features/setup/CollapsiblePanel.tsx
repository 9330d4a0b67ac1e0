// A panel for rarely used settings. It shows a one-line summary until expanded.
import { Collapse, UnstyledButton } from '@mantine/core'
import { IconChevronDown, IconChevronRight } from '@tabler/icons-react'
import { useId, useState, type ReactNode } from 'react'
import classes from './Setup.module.css'
import typography from '#ui/typography.module.css'

export interface CollapsiblePanelProps {
  readonly title: string
  readonly summary: string
  /** Keeps the panel expanded, for example while a field has an error. */
  readonly forceOpen?: boolean
  /** Shown even when the panel is collapsed. */
  readonly notice?: ReactNode
  readonly children: ReactNode
}

export function CollapsiblePanel({
  title,
  summary,
  forceOpen = false,
  notice,
  children,
}: CollapsiblePanelProps) {
  const id = useId()
  const [wantsOpen, setOpen] = useState(false)
  const isOpen = wantsOpen || forceOpen
  const Icon = isOpen ? IconChevronDown : IconChevronRight
  return (
    <section className={classes.collapsible} aria-label={title}>
      <UnstyledButton
        className={classes.collapsibleHeader}
        aria-expanded={isOpen}
        aria-controls={id}
        onClick={() => setOpen(!isOpen)}
      >
        <Icon size={15} stroke={1.8} aria-hidden />
        <b>{title}</b> <span className={typography.note}>{summary}</span>
      </UnstyledButton>
      {notice}
      <Collapse expanded={isOpen} id={id}>
        <div className={classes.collapsibleBody}>{children}</div>
      </Collapse>
    </section>
  )
}
