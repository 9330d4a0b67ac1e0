// Lists the consequences of a change.
import type { Consequence } from '#shared/state/operation.ts'
import { StatusGlyph } from '../status/StatusGlyph.tsx'
import classes from './ConsequenceList.module.css'

/** Separates the reasons not to continue, worst first, from the consequences that belong under Details. */
export const splitConsequences = (all: readonly Consequence[]) => ({
  warnings: [...all.filter(({ tone }) => tone === 'bad'), ...all.filter(({ tone }) => tone === 'warn')],
  notes: all.filter(({ tone }) => tone !== 'bad' && tone !== 'warn'),
})

interface ConsequenceListProps {
  readonly label: string
  readonly items: readonly Consequence[]
}

export function ConsequenceList({ label, items }: ConsequenceListProps) {
  if (items.length === 0) return null
  return (
    <ul className={classes.list} aria-label={label}>
      {items.map(({ tone, text, detail }) => (
        <li key={`${text}${detail}`}>
          <StatusGlyph status={tone} size={14} isStatic />
          <span>
            <b>{text}</b>
            {detail !== '' && ` ${detail}`}
          </span>
        </li>
      ))}
    </ul>
  )
}
