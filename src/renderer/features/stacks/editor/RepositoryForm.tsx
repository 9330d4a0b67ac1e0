// The form for the location of a stack's files in Git.
import { Button } from '@mantine/core'
import { useEffect, useEffectEvent, type ReactNode } from 'react'
import { z } from 'zod'
import type { AppErrorData } from '#shared/errors.ts'
import type { GitLocation } from '#shared/model/swarm/stack.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { useFormState } from '#ui/form/useFormState.ts'
import { validIf } from '#ui/form/validation.ts'
import { GitFields } from '#ui/form/GitFields.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { GitCredentialsForm } from '../../apps/GitCredentialsForm.tsx'
import classes from './Editor.module.css'

interface RepositoryFormProps {
  readonly title: string
  readonly submitLabel: string
  readonly initial: GitLocation
  readonly onSubmit: (location: GitLocation, signal: AbortSignal) => Promise<void>
  readonly submitsAtOnce?: boolean
  /** Offered if the repository has Compose files only in other folders. */
  readonly onApp?: ((location: GitLocation) => void) | undefined
  readonly children?: ReactNode
}

/** The Compose files to choose from, if the error is that no default file was found. */
export const listComposeChoices = (error: AppErrorData | null): string[] | undefined =>
  z.array(z.string()).safeParse(error?.details?.['choices']).data

export function RepositoryForm(props: RepositoryFormProps) {
  const { title, submitLabel, initial, onSubmit: read, onApp, children } = props
  const form = useFormState({ initial, validate: (values) => validIf(values.url.trim() !== '', values) })
  const error = form.failure
  const composeFiles = listComposeChoices(error) ?? []
  const start = useEffectEvent(() => props.submitsAtOnce && form.submit(read))
  useEffect(() => void start(), [])
  const choose = (path: string) => {
    form.set({ path })
    form.submit(read)
  }
  return (
    <Panel title={title}>
      <form onSubmit={form.onSubmit(read)} className={classes.form} noValidate aria-label={title}>
        {children}
        <GitFields autoFocus value={form.values} onChange={form.set} />
        {error !== null && (
          <ErrorNotice
            error={error}
            action={
              composeFiles.length > 0 && (
                <>
                  {composeFiles.map((path) => (
                    <Button key={path} size="xs" variant="default" onClick={() => choose(path)}>
                      {path}
                    </Button>
                  ))}
                  {onApp && (
                    <Button size="xs" variant="default" onClick={() => onApp(form.values)}>
                      Deploy as an app instead
                    </Button>
                  )}
                </>
              )
            }
          />
        )}
        <div>
          <Button type="submit" variant="default" size="sm" loading={form.isPending} disabled={!form.isValid}>
            {submitLabel}
          </Button>
        </div>
      </form>
      {error?.code === 'git.loginNeeded' && (
        <GitCredentialsForm url={form.values.url} onSaved={() => form.submit(read)} />
      )}
    </Panel>
  )
}
