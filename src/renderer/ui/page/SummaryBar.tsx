import type { ReactNode } from 'react'
import classes from './SummaryBar.module.css'

export interface Fact {
  readonly label: string
  readonly value: ReactNode
}
export interface SummaryBarProps {
  readonly facts: readonly Fact[]
}

/** Shows properties side by side, each with its label above its value. The row wraps if needed. */
export function SummaryBar({ facts }: SummaryBarProps) {
  return (
    <dl className={classes.strip}>
      {facts.map((fact) => (
        <div key={fact.label} className={classes.fact}>
          <dt>{fact.label}</dt>
          <dd>{fact.value}</dd>
        </div>
      ))}
    </dl>
  )
}
