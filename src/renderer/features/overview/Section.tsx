import { useId, type ReactNode } from 'react'
import classes from './Overview.module.css'

interface SectionProps {
  readonly title: string
  readonly note?: ReactNode
  readonly actions: ReactNode
  readonly children: ReactNode
}

/** Unlike a `Panel`, a section has no frame, because its content is cards. */
export function Section({ title, note, actions, children }: SectionProps) {
  const id = useId()
  return (
    <section className={classes.section} aria-labelledby={id}>
      <div className={classes.sectionHead}>
        <h2 id={id}>{title}</h2>
        <span className={classes.note}>{note}</span>
        {actions}
      </div>
      {children}
    </section>
  )
}
