// Shows a preview environment's source, when it will be removed, and what it shares with its parent app.
import { useQuery } from '@tanstack/react-query'
import { Link } from 'react-router'
import type { ActionInput } from '#shared/actions/index.ts'
import type { PreviewMark, PreviewShares } from '#shared/model/apps/appPreview.ts'
import { address } from '#api/pageUrls.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useConnectionId } from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { keys } from '#api/queries.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { DescriptionList } from '#ui/DescriptionList.tsx'
import type { Fact } from '#ui/page/SummaryBar.tsx'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { ActionButton } from '../../actions/ActionButton.tsx'
import classes from '../Apps.module.css'

/** Returns the action that rebuilds a preview environment from its latest commit, with the current settings. */
export const toRebuildAction = ({ of: app, branch, pullRequest }: PreviewMark): ActionInput => ({
  kind: 'app.preview',
  app,
  ...(pullRequest === null ? { branch } : { pullRequest: pullRequest.number }),
})

export function PreviewDetailsPanel({ name, mark }: { readonly name: string; readonly mark: PreviewMark }) {
  const connectionId = useConnectionId()
  const client = useClient()
  const shares = useQuery({
    queryKey: [...keys.apps(connectionId), 'shares', name],
    queryFn: ({ signal }) => client.previews.shares({ connectionId, app: name }, { signal }),
    refetchInterval: 5_000,
  })
  const { of, branch, pullRequest, isFork } = mark
  const pullRequestLabel = pullRequest && `#${pullRequest.number} ${pullRequest.title}`
  return (
    <Panel
      title="Preview"
      count={
        <>
          of <Link to={address.app(connectionId, of)}>{of}</Link>
        </>
      }
      action={
        <ActionButton size="xs" action={toRebuildAction(mark)}>
          Rebuild…
        </ActionButton>
      }
    >
      <DescriptionList
        facts={[
          {
            label: 'Branch',
            value: (
              <>
                <span className={classes.mono}>{branch}</span>
                {isFork && ', from a fork (new commits must be built manually)'}
              </>
            ),
          },
          ...(pullRequest === null
            ? []
            : [
                {
                  label: 'Pull request',
                  value: /^https?:/i.test(pullRequest.url) ? (
                    <a href={pullRequest.url} target="_blank" rel="noreferrer">
                      {pullRequestLabel}
                    </a>
                  ) : (
                    pullRequestLabel
                  ),
                },
              ]),
          {
            label: 'Removed',
            value: `when ${pullRequest === null ? 'the branch is deleted' : 'the pull request closes'}, with its images and volumes`,
          },
          ...(shares.data === undefined ? [] : getSharingFacts(of, shares.data)),
        ]}
      />
      {shares.isPending && <LoadingRows label="Comparing with the parent app" rows={3} />}
      {shares.error !== null && (
        <ErrorNotice error={errorData(shares.error)} onRetry={() => void shares.refetch()} />
      )}
    </Panel>
  )
}

function getSharingFacts(app: string, shares: PreviewShares): Fact[] {
  const fact = (label: string, names: readonly string[]): Fact[] =>
    names.length === 0 ? [] : [{ label, value: <span className={classes.mono}>{names.join(', ')}</span> }]
  const { dataVariables, volumes, lacks } = shares
  const sharedData = [...dataVariables, ...volumes]
  const sharedFacts = [
    ...fact('Shared variables', shares.variables),
    ...fact('Shared secrets', shares.secrets),
    ...fact('Shared build secrets', shares.buildSecrets),
    ...fact('Shared networks', shares.networks),
    ...fact('Shared pre-deploy command', shares.before === '' ? [] : [shares.before]),
  ]
  return [
    ...(sharedData.length === 0
      ? []
      : [
          {
            label: 'Shared data',
            value: (
              <StatusLabel status="warn">{`This preview can change ${app}’s data: ${sharedData.join(', ')}`}</StatusLabel>
            ),
          },
        ]),
    ...(sharedFacts.length + sharedData.length === 0
      ? [{ label: 'Shared', value: 'no variables, secrets, networks or volumes' }]
      : sharedFacts),
    ...fact('Overrides', shares.ownVariables),
    ...fact('Not inherited', [...new Set([...lacks.variables, ...lacks.secrets, ...lacks.networks])]),
    ...fact('Command not inherited', lacks.before === '' ? [] : [lacks.before]),
  ]
}
