import type { Fact } from './page/SummaryBar.tsx'
import classes from './DescriptionList.module.css'

export interface DescriptionListProps {
  readonly facts: readonly Fact[]
}

/** A two-column list of labels and values. */
export function DescriptionList({ facts }: DescriptionListProps) {
  return (
    <dl className={classes.list}>
      {facts.map((fact) => (
        <div key={fact.label} className={classes.row}>
          <dt>{fact.label}</dt>
          <dd>{fact.value}</dd>
        </div>
      ))}
    </dl>
  )
}
