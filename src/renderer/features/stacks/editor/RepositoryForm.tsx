// The form for the location of a stack's files in Git.
import { Button } from '@mantine/core'
import type { ReactNode } from 'react'
import { z } from 'zod'
import type { GitLocation } from '../../../../shared/model/swarm/stack.ts'
import { ErrorNotice } from '../../../ui/notice/ErrorNotice.tsx'
import { useFormState } from '../../../ui/form/useFormState.ts'
import { validIf } from '../../../ui/form/validation.ts'
import { GitFields } from '../../../ui/form/GitFields.tsx'
import { Panel } from '../../../ui/page/Panel.tsx'
import { GitCredentialsForm } from '../../apps/GitCredentialsForm.tsx'
import classes from './Editor.module.css'

interface RepositoryFormProps {
  readonly title: string
  readonly submitLabel: string
  readonly initial: GitLocation
  readonly onSubmit: (location: GitLocation) => Promise<void>
  readonly children?: ReactNode
}

export function RepositoryForm(props: RepositoryFormProps) {
  const { title, submitLabel, initial, onSubmit: read, children } = props
  const form = useFormState({ initial, validate: (values) => validIf(values.url.trim() !== '', values) })
  const error = form.failure
  const composeFiles = z.array(z.string()).safeParse(error?.details?.['choices']).data ?? []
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
            action={composeFiles.map((path) => (
              <Button key={path} size="xs" variant="default" onClick={() => choose(path)}>
                {path}
              </Button>
            ))}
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
