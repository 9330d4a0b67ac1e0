// The layout of a dialog form that submits an API request: fields, the request error, and buttons.
import { Button } from '@mantine/core'
import type { ReactNode } from 'react'
import { Details } from '../dialog/Details.tsx'
import { ErrorNotice } from '../notice/ErrorNotice.tsx'
import type { FormState, SubmitHandler } from './useFormState.ts'
import classes from './DialogForm.module.css'

interface DialogFormProps<Data> extends Omit<DialogFooterProps, 'isPending'> {
  readonly form: Pick<FormState<object, Data>, 'onSubmit' | 'failure' | 'isPending'>
  readonly onSubmit: SubmitHandler<Data>
  readonly intro?: ReactNode
  readonly errorTitle?: string
  readonly children: ReactNode
  /** Rare options, shown under Details. */
  readonly details?: ReactNode
  /** Opens Details. Set it if an option there is invalid. */
  readonly showDetails?: boolean
}

export function DialogForm<Data>({
  form,
  onSubmit,
  intro,
  errorTitle,
  children,
  details,
  showDetails = false,
  ...footer
}: DialogFormProps<Data>) {
  return (
    <form className={classes.form} onSubmit={form.onSubmit(onSubmit)} noValidate>
      {intro !== undefined && <p className={classes.intro}>{intro}</p>}
      {children}
      {form.failure !== null && (
        <ErrorNotice
          error={form.failure}
          scrollIntoView
          {...(errorTitle !== undefined && { title: errorTitle })}
        />
      )}
      {Boolean(details) && <Details forceOpen={showDetails}>{details}</Details>}
      <DialogFooter {...footer} isPending={form.isPending} />
    </form>
  )
}

interface DialogFooterProps {
  readonly submitLabel: string
  readonly cancelLabel?: string
  readonly onCancel: () => void
  readonly disabled?: boolean
  readonly isPending?: boolean
  readonly note?: ReactNode
  /** Shown before the Cancel button. */
  readonly extraButton?: ReactNode
}

export function DialogFooter(props: DialogFooterProps) {
  const { cancelLabel = 'Cancel', disabled = false, isPending = false } = props
  return (
    <div className={classes.foot}>
      <div className={classes.note}>{props.note}</div>
      {props.extraButton}
      <Button variant="default" size="md" onClick={props.onCancel}>
        {cancelLabel}
      </Button>
      <Button type="submit" size="md" disabled={disabled} loading={isPending}>
        {props.submitLabel}
      </Button>
    </div>
  )
}
