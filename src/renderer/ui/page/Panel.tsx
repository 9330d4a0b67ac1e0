// A page section with a title, an optional count and one action. Do not nest panels.
import type { ReactNode } from 'react'
import { useId } from 'react'
import classes from './Panel.module.css'

export interface PanelProps {
  readonly title: ReactNode
  /** Dimmed text after the title, such as a count or `8 nodes · 52 cores`. */
  readonly count?: ReactNode
  /** One action or a legend, at the right end of the header. */
  readonly action?: ReactNode
  readonly children: ReactNode
  /** Removes the padding, for lists and tables. */
  readonly flush?: boolean
  /** Fills the remaining height of its column and scrolls its content. */
  readonly grow?: boolean
}

export function Panel({ title, count, action, children, flush = false, grow = false }: PanelProps) {
  const id = useId()
  return (
    <section className={classes.panel} aria-labelledby={id} data-grow={grow || undefined}>
      <div className={classes.head}>
        <h2 id={id} className={classes.title}>
          {title}
        </h2>
        {count !== undefined && <span className={classes.count}>{count}</span>}
        {action !== undefined && <div className={classes.action}>{action}</div>}
      </div>
      <div className={flush ? classes.flush : classes.body}>{children}</div>
    </section>
  )
}
