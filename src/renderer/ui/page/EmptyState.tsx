// The placeholder for an empty list: an illustration, a title, one sentence and one button.
import type { ReactNode } from 'react'
import { hexagonPath } from '../chart/hexagon.ts'
import classes from './EmptyState.module.css'

export interface EmptyStateProps {
  readonly title: string
  readonly children: ReactNode
  readonly action?: ReactNode
  /** Renders the title as the page's `h1`. */
  readonly isPage?: boolean
}

export function EmptyState({ title, children, action, isPage = false }: EmptyStateProps) {
  const Title = isPage ? 'h1' : 'h2'
  return (
    <div className={classes.empty}>
      <svg width="52" height="50" viewBox="0 0 52 50" aria-hidden="true" className={classes.cells}>
        <path d={hexagonPath(26, 15, 13)} strokeDasharray="3 2.4" />
        <path d={hexagonPath(14, 36, 12)} />
        <path d={hexagonPath(38, 36, 12)} />
      </svg>
      <Title className={classes.title}>{title}</Title>
      <p className={classes.sentence}>{children}</p>
      {action}
    </div>
  )
}
