// Shown when a stack's template has a newer version. Links to the upgrade plan.
import { useQuery } from '@tanstack/react-query'
import { Link } from 'react-router'
import { address } from '#api/pageUrls.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { keys } from '#api/queries.ts'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import classes from './StackPage.module.css'

export interface NewTemplateNoticeProps {
  readonly connectionId: string
  readonly stack: string
}

export function TemplateUpdateNotice({ connectionId, stack }: NewTemplateNoticeProps) {
  const client = useClient()
  const { data } = useQuery({
    queryKey: [...keys.stack(connectionId, stack), 'newTemplate'],
    queryFn: ({ signal }) => client.stacks.newTemplate({ connectionId, stack }, { signal }),
    retry: false,
  })
  if (!data) return null
  const { name, from, to } = data
  return (
    <div className={classes.drift} role="status" aria-label="New template version">
      <StatusGlyph status="warn" size={14} />
      <span>
        {from === to || from.startsWith(`${to}.`)
          ? `The template ${name} has changed since this stack was created.`
          : `Version ${to} of the ${name} template is available. This stack uses ${from}. Read the application’s upgrade notes and back up its data first.`}
      </span>
      <Link to={address.newestPlan(connectionId, stack)}>See the plan</Link>
    </div>
  )
}
