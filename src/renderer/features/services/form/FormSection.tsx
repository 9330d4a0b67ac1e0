// A collapsible group of settings. Its header shows a summary and the number of changed settings.
import { IconChevronDown, IconChevronRight } from '@tabler/icons-react'
import { useId, useState, type ReactNode } from 'react'
import { formatPlural } from '#ui/format.ts'
import { matchesQuery, FormPageContext, isInField, getFieldChanges, useFormPage } from './formPageContext.ts'
import { hasCustomValue } from './hasCustomValue.ts'
import classes from './ServiceForm.module.css'

export interface FormSectionProps {
  readonly title: string
  readonly summary?: ReactNode
  /** Paths of the form fields in this section. */
  readonly fields: readonly string[]
  /** Shown at the right end of the header. */
  readonly action?: ReactNode
  /** If true, the section starts expanded even if it has only default values. */
  readonly isOpen?: boolean
  readonly children: ReactNode
}

export function FormSection({ title, summary, fields, action, isOpen = false, children }: FormSectionProps) {
  const pageState = useFormPage()
  const { query, invalidPaths } = pageState
  const id = useId()
  const [open, setOpen] = useState(isOpen)
  const changes = fields.flatMap((field) => getFieldChanges(pageState, field))
  const needsAttention =
    changes.some(([, { conflict }]) => conflict !== null) ||
    invalidPaths.some((path) => fields.some((field) => isInField(path, field)))
  const hasValues = changes.length > 0 || fields.some((field) => hasCustomValue(pageState, field))
  const [hadValues, setHadValues] = useState(false)
  if (hasValues !== hadValues) setHadValues(hasValues)
  // Only the user collapses a section, because they may still be typing after a value or error is gone.
  if (!open && (needsAttention || (hasValues && !hadValues))) setOpen(true)
  const isExpanded = open || query !== ''
  const Chevron = isExpanded ? IconChevronDown : IconChevronRight
  const titleMatches = query !== '' && matchesQuery(query, title)
  return (
    <section className={classes.section} aria-labelledby={id} data-finding={query !== '' || undefined}>
      <div className={classes.head}>
        <h2>
          <button type="button" aria-expanded={isExpanded} onClick={() => setOpen(!isExpanded)}>
            <Chevron size={14} stroke={1.8} aria-hidden />
            <span id={id}>{title}</span>
          </button>
        </h2>
        <div className={classes.summary}>{summary}</div>
        {changes.length > 0 && (
          <span className={classes.count}>{formatPlural(changes.length, 'change')}</span>
        )}
        {action}
      </div>
      {isExpanded && (
        <div className={classes.body} data-setting={titleMatches || undefined}>
          {/* If the title matches the search, show the whole section. */}
          <FormPageContext value={titleMatches ? { ...pageState, query: '' } : pageState}>
            {children}
          </FormPageContext>
        </div>
      )}
    </section>
  )
}
