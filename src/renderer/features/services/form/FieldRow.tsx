// One setting: its name at the left, its field, and at the right what it was and the way back.
import { ActionIcon, Button } from '@mantine/core'
import { IconArrowBackUp } from '@tabler/icons-react'
import { useId, type ReactNode } from 'react'
import { finds, useFormFrame, type Mark } from './formFrame.ts'
import classes from './ServiceForm.module.css'
import typography from '../../../ui/typography.module.css'

export interface FieldRowProps {
  readonly label: string
  /** Its field in the form. */
  readonly path: string
  /** Behind the field, in few words. */
  readonly note?: ReactNode
  /** Draws the field with this id, so that the label belongs to it. */
  readonly children: (id: string) => ReactNode
}

export function FieldRow({ label, path, note, children }: FieldRowProps) {
  const { query, marks } = useFormFrame()
  const id = useId()
  const mark = marks.get(path)
  return (
    <div
      className={classes.row}
      data-setting
      data-changed={mark !== undefined || undefined}
      hidden={!finds(query, label)}
    >
      <label htmlFor={id} className={classes.label}>
        {label}
      </label>
      <div className={classes.control}>
        {children(id)}
        {note !== undefined && <span className={typography.note}>{note}</span>}
      </div>
      {mark !== undefined && <Was label={label} mark={mark} />}
    </div>
  )
}

export interface FieldListProps {
  /** What its lines are, as in `Ports`. */
  readonly label: string
  readonly path: string
  readonly children: ReactNode
}

/** A setting of several lines, each with fields of its own. */
export function FieldList({ label, path, children }: FieldListProps) {
  const { query, marks } = useFormFrame()
  const mark = marks.get(path)
  return (
    <div
      className={classes.list}
      data-setting
      data-changed={mark !== undefined || undefined}
      hidden={!finds(query, label)}
    >
      <div className={classes.lines}>{children}</div>
      {mark !== undefined && <Was label={label} mark={mark} />}
    </div>
  )
}

export function Was({ label, mark }: { readonly label: string; readonly mark: Mark }) {
  const { was, undo, conflict } = mark
  return (
    <>
      <span className={classes.was}>
        was <code title={was}>{was}</code>
        <ActionIcon size="sm" aria-label={`Undo the change of ${label}`} onClick={undo}>
          <IconArrowBackUp size={15} stroke={1.6} aria-hidden />
        </ActionIcon>
      </span>
      {conflict !== null && (
        <div className={classes.conflict} role="alert">
          <span>
            Changed by somebody else meanwhile: it is <code>{conflict.theirs}</code> now.
          </span>
          <Button size="xs" variant="default" onClick={conflict.take}>
            Use theirs
          </Button>
          <Button size="xs" variant="default" onClick={conflict.keep}>
            Keep mine
          </Button>
        </div>
      )}
    </>
  )
}
