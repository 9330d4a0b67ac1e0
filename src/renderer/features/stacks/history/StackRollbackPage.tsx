// Shows the plan for rolling a stack back to an earlier revision, and lets the user deploy it.
import { Button } from '@mantine/core'
import { IconCode } from '@tabler/icons-react'
import { useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'
import { useNavigate, useParams } from 'react-router'
import { address } from '#api/pageUrls.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useConnectionId } from '#api/clusterHooks.ts'
import { DetailHeader } from '#ui/page/DetailHeader.tsx'
import { DetailPage } from '#ui/page/DetailPage.tsx'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { useDraft } from '../../drafts/useDraft.ts'
import { stackDraftKey } from '../../stackDrafts/stackDraft.ts'
import { revisionQuery } from '../../stackDrafts/initialStackSource.ts'
import { PlanStep } from '../plan/PlanStep.tsx'
import { useFollowRevisions } from '../useFollowRevisions.ts'

export function StackRollbackPage() {
  const { stack = '', revision: id = '' } = useParams()
  const connectionId = useConnectionId()
  const client = useClient()
  const navigate = useNavigate()
  useFollowRevisions(connectionId, stack)
  const { data, error, refetch } = useQuery(revisionQuery(client, connectionId, stack, id))
  const planned = useMemo(() => ({ revision: id }), [id])
  const [{ value: edits, isLoaded }, draft] = useDraft(stackDraftKey(connectionId, stack))
  const history = address.stackHistory(connectionId, stack)
  const crumb = { label: stack, to: history }
  if (data === undefined || !isLoaded) {
    return (
      <DetailPage
        head={<DetailHeader crumb={crumb} title="Roll back" />}
        loading="Reading the revision"
        error={error}
        onRetry={() => void refetch()}
      />
    )
  }
  const { revision, source, plan } = data
  const editBlockedReason =
    edits !== null && edits.isUnedited !== true
      ? `The editor has undeployed changes to ${stack}. Discard those changes first`
      : null
  const edit = () => {
    draft.replace({ name: stack, source })
    void navigate(address.editStack(connectionId, stack))
  }
  return (
    <PlanStep
      connectionId={connectionId}
      stack={stack}
      planned={planned}
      choices={{ prune: undefined, resolveImage: plan?.resolveImage ?? 'always' }}
      confirmLabel={`Roll back to revision ${revision.number}`}
      renderHead={(note) => (
        <DetailHeader
          crumb={crumb}
          title={`Roll back to revision ${revision.number}`}
          note={
            <>
              {note}
              {(source.kept ?? []).length > 0 && ' · the stack’s secrets will keep their current values'}
            </>
          }
          actions={
            <DisabledReason reason={editBlockedReason}>
              <Button
                variant="default"
                leftSection={<IconCode size={15} stroke={1.6} aria-hidden />}
                onClick={edit}
              >
                Edit these files
              </Button>
            </DisabledReason>
          }
        />
      )}
      onCancel={() => void navigate(history)}
      onAccepted={(accepted) => {
        const query = new URLSearchParams({ step: 'deploy', operation: accepted.id })
        void navigate(`${address.editStack(connectionId, stack)}?${query.toString()}`, { replace: true })
      }}
    />
  )
}
