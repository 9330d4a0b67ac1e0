// Names the Compose file that was found in a folder or repository, which may be only for development.
import { Button } from '@mantine/core'
import { useNavigate } from 'react-router'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { useApi } from '#api/ApiProvider.tsx'
import { address } from '#api/pageUrls.ts'
import { useStackScope } from '#api/useStackScope.ts'
import type { AppDraft } from '../../apps/new/NewAppPage.tsx'
import { prefillDraft } from '../../drafts/prefillDraft.ts'
import classes from './Editor.module.css'

interface AppInsteadNoticeProps {
  readonly connectionId: string
  readonly source: StackSource
}

export function AppInsteadNotice({ connectionId, source: { git, origin, compose } }: AppInsteadNoticeProps) {
  const { drafts } = useApi()
  const navigate = useNavigate()
  const url = git?.url ?? origin?.folder
  if (useStackScope() !== null || url === undefined) return null
  const source = { url, ref: git?.ref ?? '', path: git?.path.replace(/\/?[^/]*\.ya?ml$/i, '') ?? '' }
  const openApp = () =>
    void prefillDraft(
      drafts.open<AppDraft>({ connectionId, form: 'app', subject: '' }),
      { source, edits: {} },
      () => void navigate(address.newApp(connectionId)),
    )
  return (
    <div className={classes.banner}>
      <span>
        Found {compose[0]} in {url}.
      </span>
      <Button size="xs" variant="default" onClick={openApp}>
        Deploy as an app instead
      </Button>
    </div>
  )
}
