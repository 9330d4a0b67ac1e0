// The header of a page that does not use a table toolbar.
import type { ReactNode } from 'react'
import classes from './PageHeader.module.css'

export interface PageHeaderProps {
  readonly title: ReactNode
  /** Dimmed text after the title. */
  readonly note?: ReactNode
  readonly actions?: ReactNode
}

/** Renders the page's only `h1`. */
export function PageHeader({ title, note, actions }: PageHeaderProps) {
  return (
    <header className={classes.head}>
      <h1 className={classes.title}>{title}</h1>
      {note !== undefined && <span className={classes.note}>{note}</span>}
      {actions !== undefined && <div className={classes.actions}>{actions}</div>}
    </header>
  )
}
