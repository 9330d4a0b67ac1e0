// The body of a confirmation dialog. It shows the fields, the warnings and one sentence about the outcome, and folds
// everything else under Details.
// To confirm an irreversible action, the user must type a name.
// Initial focus goes to a field or to Cancel, never to a destructive button.
import { Button, Menu, TextInput } from '@mantine/core'
import { IconChevronDown } from '@tabler/icons-react'
import {
  useEffect,
  useEffectEvent,
  useState,
  type FormEvent,
  type KeyboardEvent,
  type ReactNode,
} from 'react'
import type { AppErrorData } from '#shared/errors.ts'
import type { Consequence, ServiceRow } from '#shared/state/operation.ts'
import type { PlanField } from '#shared/model/swarm/stack.ts'
import { ChangedSettings } from './ChangedSettings.tsx'
import { CommandLine } from '../CommandLine.tsx'
import { ConsequenceList, splitConsequences } from './ConsequenceList.tsx'
import { ServiceTable } from './ServiceTable.tsx'
import { toServiceTable } from './toServiceTable.ts'
import { Details } from './Details.tsx'
import { ErrorNotice } from '../notice/ErrorNotice.tsx'
import { useFormState } from '../form/useFormState.ts'
import { validIf } from '../form/validation.ts'
import { useDialogAnchor } from './useDialogAnchor.ts'
import classes from './ConfirmDialog.module.css'

export interface ConfirmFormProps {
  readonly onClose: () => void
  /** Called with the name that the user typed to confirm, or with an empty string if no name is required. */
  readonly onConfirm: (enteredName: string) => void
  /** One sentence about the outcome. Default: the first consequence that is not a warning. */
  readonly intro?: ReactNode
  /** Only `bad` and `warn` consequences are shown outside Details. A `bad` one makes the action destructive. */
  readonly consequences?: readonly Consequence[]
  /** Facts for the table, which also shows the consequences that name a service. */
  readonly services?: readonly ServiceRow[]
  /** The changed settings with their old and new values. */
  readonly changed?: readonly PlanField[]
  readonly commands?: readonly string[]
  /** The name that the user must type to enable the confirm button. */
  readonly typedName?: string | null
  /** A short status in the footer. */
  readonly note?: string | null
  /** The label of the confirm button, such as `Remove web`. */
  readonly confirm: string
  /** Items for a menu on the confirm button. */
  readonly confirmMenu?: ReactNode
  readonly destructive?: boolean
  /** Shows a loading state while the action runs. */
  readonly busy?: boolean
  /** The reason why the action is unavailable. Disables the confirm button and is shown instead of `note`. */
  readonly blocked?: string | null
  /** Disables the confirm button and shows no explanation. Use it while loading or while a field shows an error. */
  readonly waiting?: boolean
  /**
   * True while the action's preview is loading. Pressing Enter in a field queues the submit until the preview
   * has loaded. Destructive actions are never queued.
   */
  readonly pending?: boolean
  readonly error?: AppErrorData | null
  readonly errorTitle?: string
  readonly errorAction?: ReactNode
  /** Shown below the error's place, for example an option to continue anyway. */
  readonly afterError?: ReactNode
  /**
   * Inputs shown above `intro` and `consequences`. Use this for inputs that change that text, so that they do
   * not move when its length changes.
   */
  readonly fields?: ReactNode
  /** Certain harm, shown before the consequences. */
  readonly risks?: ReactNode
  /** Additional fields, shown below the outcome. */
  readonly children?: ReactNode
  /** Rare options, shown under Details. */
  readonly details?: ReactNode
  /** Opens Details. Set it if an option there is invalid, or starts with a value other than its default. */
  readonly showDetails?: boolean
  /** Set to true if `fields` or `children` contains a `data-autofocus` field, which then gets the initial focus. */
  readonly hasField?: boolean
}

export function ConfirmForm({
  onClose,
  onConfirm,
  intro,
  consequences = [],
  services = [],
  changed = [],
  commands = [],
  typedName = null,
  note = null,
  confirm,
  confirmMenu,
  destructive = false,
  busy = false,
  blocked = null,
  waiting = false,
  pending = false,
  error = null,
  errorTitle,
  errorAction,
  afterError,
  fields,
  risks,
  children,
  details,
  showDetails = false,
  hasField = false,
}: ConfirmFormProps) {
  const form = useFormState({
    initial: { enteredName: '' },
    validate: (values) => validIf(typedName === null || values.enteredName.trim() === typedName, values),
  })
  const { enteredName } = form.values
  const footer = useDialogAnchor()
  const { rows, rest } = toServiceTable(consequences, services)
  const { warnings, notes: allNotes } = splitConsequences(rest)
  // A note about only some rows of the table is not the outcome.
  const hasOutcome = Boolean(intro) || (rows.length > 0 && allNotes[0]?.service !== undefined)
  const [outcome, notes] = hasOutcome ? [intro || null, allNotes] : takeOutcome(allNotes)
  const isDestructive = destructive || consequences.some(({ tone }) => tone === 'bad')
  const color = isDestructive ? { color: 'red' } : {}
  const canConfirm = form.isValid && !busy && !waiting && blocked === null
  // True if the user pressed Enter before the preview was ready.
  const [isQueued, setQueued] = useState(false)
  const isDisabled = !canConfirm && !busy && !isQueued
  const submit = (event: FormEvent) => {
    event.preventDefault()
    if (canConfirm) onConfirm(enteredName)
  }
  // Handle Enter manually, because browsers do not submit a form while its submit button is disabled.
  const queueEnter = (event: KeyboardEvent) => {
    const isField = event.target instanceof HTMLInputElement && event.target.type !== 'checkbox'
    if (event.key !== 'Enter' || !isField || !pending || busy || blocked !== null) return
    event.preventDefault()
    setQueued(true)
  }
  // If the user pressed Enter while the preview was loading, confirm once it has loaded. Destructive actions
  // are excluded, because the user must see the preview first.
  const shouldConfirm = isQueued && !pending && canConfirm && !isDestructive
  if (isQueued && !pending && !shouldConfirm) setQueued(false)
  const confirmQueued = useEffectEvent(() => onConfirm(enteredName))
  useEffect(() => {
    if (shouldConfirm) confirmQueued()
  }, [shouldConfirm])
  return (
    <form
      onSubmit={submit}
      onKeyDown={queueEnter}
      onChange={() => setQueued(false)}
      className={classes.form}
      data-fields-first={Boolean(fields) || undefined}
      noValidate
    >
      {fields}
      {risks}
      <ConsequenceList label="Warnings" items={warnings} />
      <ServiceTable rows={rows} />
      {outcome !== null && <p className={classes.intro}>{outcome}</p>}
      {changed.length > 0 && (
        <div className={classes.changed}>
          <ChangedSettings fields={changed} />
        </div>
      )}
      {children}
      {typedName !== null && (
        <TextInput
          label={
            <>
              Type <code className={classes.typed}>{typedName}</code> to confirm
            </>
          }
          {...form.text('enteredName')}
          classNames={{ input: classes.mono ?? '' }}
          autoComplete="off"
          spellCheck={false}
          autoFocus={!hasField}
        />
      )}
      {error !== null && (
        <ErrorNotice
          error={error}
          scrollIntoView
          action={errorAction}
          {...(errorTitle === undefined ? {} : { title: errorTitle })}
        />
      )}
      {afterError}
      {(Boolean(details) || notes.length > 0 || commands.length > 0) && (
        <Details forceOpen={showDetails}>
          {details}
          <ConsequenceList label="Effects" items={notes} />
          <CommandLine commands={commands} />
        </Details>
      )}
      <div className={classes.foot} ref={footer}>
        <span className={classes.note}>{blocked ?? note}</span>
        <Button
          variant="default"
          size="md"
          onClick={onClose}
          data-autofocus={(typedName === null && !hasField) || undefined}
        >
          Cancel
        </Button>
        <Button.Group className={classes.confirm}>
          <Button type="submit" size="md" {...color} disabled={isDisabled} loading={busy || isQueued}>
            {confirm}
          </Button>
          {Boolean(confirmMenu) && (
            <Menu position="top-end" withinPortal>
              <Menu.Target>
                <Button
                  size="md"
                  {...(isDisabled ? { variant: 'default' } : color)}
                  className={classes.menuButton}
                  disabled={busy}
                  aria-label="More options"
                >
                  <IconChevronDown size={14} aria-hidden />
                </Button>
              </Menu.Target>
              <Menu.Dropdown>{confirmMenu}</Menu.Dropdown>
            </Menu>
          )}
        </Button.Group>
      </div>
    </form>
  )
}

/** Returns the first note's sentence, and the notes that remain for Details. */
function takeOutcome([first, ...rest]: readonly Consequence[]): [string | null, Consequence[]] {
  if (first === undefined) return [null, []]
  return [first.text, first.detail === '' ? rest : [{ ...first, text: first.detail, detail: '' }, ...rest]]
}
