// The header of a detail page: breadcrumbs, name, status and actions.
import { IconChevronRight } from '@tabler/icons-react'
import { Fragment, type ReactNode } from 'react'
import { Link } from 'react-router'
import classes from './PageHeader.module.css'

interface Crumb {
  readonly label: string
  readonly to: string
}

export interface DetailHeaderProps {
  /** The object's list page, such as Services. */
  readonly crumb: Crumb
  /** An intermediate breadcrumb, such as a task's service. */
  readonly parent?: Crumb
  readonly title: ReactNode
  /** A status badge, rendered with the `Pill` component. */
  readonly pill?: ReactNode
  /** Tabs that link to the object's subpages. */
  readonly tabs?: ReactNode
  readonly note?: ReactNode
  readonly actions?: ReactNode
}

/** Renders the page's only `h1`. */
export function DetailHeader({ crumb, parent, title, pill, tabs, note, actions }: DetailHeaderProps) {
  return (
    <>
      <header className={classes.head}>
        <nav className={classes.crumb} aria-label="Breadcrumb">
          {[crumb, ...(parent === undefined ? [] : [parent])].map(({ label, to }) => (
            <Fragment key={to}>
              <Link to={to}>{label}</Link>
              <IconChevronRight size={14} stroke={1.6} aria-hidden />
            </Fragment>
          ))}
        </nav>
        <h1 className={classes.detail}>{title}</h1>
        {pill}
        {note !== undefined && <span className={classes.note}>{note}</span>}
        {actions !== undefined && <div className={classes.actions}>{actions}</div>}
      </header>
      {tabs !== undefined && <div className={classes.tabs}>{tabs}</div>}
    </>
  )
}
