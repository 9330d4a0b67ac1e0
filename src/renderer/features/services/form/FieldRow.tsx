// A form row with a label and an input. After an edit, the row also shows the previous value and an undo button.
import { ActionIcon, Button } from '@mantine/core'
import { IconArrowBackUp } from '@tabler/icons-react'
import { useId, type ReactNode } from 'react'
import { matchesQuery, useFormPage, type FieldChange } from './formPageContext.ts'
import classes from './ServiceForm.module.css'
import typography from '#ui/typography.module.css'

export interface FieldRowProps {
  readonly label: string
  /** The field's path in the form values. */
  readonly path: string
  /** A short hint shown after the input. */
  readonly note?: ReactNode
  /** Renders the input, which must use the given ID so that the label points to it. */
  readonly children: (id: string) => ReactNode
}

export function FieldRow({ label, path, note, children }: FieldRowProps) {
  const { query, marks } = useFormPage()
  const id = useId()
  const change = marks.get(path)
  return (
    <div
      className={classes.row}
      data-setting
      data-changed={change !== undefined || undefined}
      hidden={!matchesQuery(query, label)}
    >
      <label htmlFor={id} className={classes.label}>
        {label}
      </label>
      <div className={classes.control}>
        {children(id)}
        {note !== undefined && <span className={typography.note}>{note}</span>}
      </div>
      {change !== undefined && <PreviousValue label={label} mark={change} />}
    </div>
  )
}

export interface FieldListProps {
  readonly label: string
  readonly path: string
  readonly children: ReactNode
}

/** A list setting in which each item has its own inputs. */
export function FieldList({ label, path, children }: FieldListProps) {
  const { query, marks } = useFormPage()
  const change = marks.get(path)
  return (
    <div
      className={classes.list}
      data-setting
      data-changed={change !== undefined || undefined}
      hidden={!matchesQuery(query, label)}
    >
      <div className={classes.lines}>{children}</div>
      {change !== undefined && <PreviousValue label={label} mark={change} />}
    </div>
  )
}

/** A conflict blocks the update, so its choice must be in view. */
const reveal = (element: HTMLElement | null): void => void element?.scrollIntoView({ block: 'nearest' })

export function PreviousValue({
  label,
  mark: change,
}: {
  readonly label: string
  readonly mark: FieldChange
}) {
  const { previous, undo, conflict } = change
  return (
    <>
      <span className={classes.was}>
        was <code title={previous}>{previous}</code>
        <ActionIcon size="sm" aria-label={`Undo the change to ${label}`} onClick={undo}>
          <IconArrowBackUp size={15} stroke={1.6} aria-hidden />
        </ActionIcon>
      </span>
      {conflict !== null && (
        <div className={classes.conflict} role="alert" ref={reveal}>
          <span>
            Someone else changed this to <code>{conflict.theirs}</code> while you were editing.
          </span>
          <Button size="xs" variant="default" onClick={conflict.takeTheirs}>
            Use theirs
          </Button>
          <Button size="xs" variant="default" onClick={conflict.keepMine}>
            Keep mine
          </Button>
        </div>
      )}
    </>
  )
}
