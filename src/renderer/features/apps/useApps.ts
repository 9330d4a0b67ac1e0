// Queries and mutations shared by the app pages.
import { useMutation, useQuery, useQueryClient } from '@tanstack/react-query'
import { useMemo } from 'react'
import type { ActionInput } from '#shared/actions/index.ts'
import type { Client } from '#shared/contract/index.ts'
import type { App, AppBuild } from '#shared/model/apps/app.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useConnectionId, useOperations } from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { appBuildsQuery, appCommitsQuery, keys } from '#api/queries.ts'
import { useActionDialog } from '../actions/useActionDialog.tsx'
import { notifyError } from '#ui/notice/notifyError.ts'
import { formatClock } from '#ui/format.ts'
import { getCommitStatus, type CommitStatus } from './appDisplay.ts'

const none: readonly never[] = []

export function useAppCommits() {
  const { data, error } = useQuery(appCommitsQuery(useClient(), useConnectionId()))
  const builds = useAppBuilds()
  return useMemo(() => {
    const commitsByApp = new Map(data?.map((each) => [each.app, each]))
    const statusOf = (app: App): CommitStatus => {
      if (error !== null)
        return { status: 'warn', text: 'Commits unavailable', commit: null, detail: errorData(error).message }
      if (data === undefined) return { status: 'idle', text: 'Loading…', commit: null, detail: '' }
      return getCommitStatus(app, commitsByApp.get(app.name), builds, formatClock)
    }
    return { commits: data ?? none, isLoaded: data !== undefined, statusOf }
  }, [data, error, builds])
}

export const useAppBuildsQuery = () => useQuery(appBuildsQuery(useClient(), useConnectionId()))

export const useAppBuilds = (): readonly AppBuild[] => useAppBuildsQuery().data ?? none

export function useRunningOperation(app: string, kind: 'app.deploy' | 'app.beside' | 'app.settle') {
  const connectionId = useConnectionId()
  return useOperations().find(
    ({ state, action, connectionId: operationConnectionId }) =>
      state === 'running' &&
      operationConnectionId === connectionId &&
      action.kind === kind &&
      action.app === app,
  )
}

/** Returns the app's latest operation of this kind, including finished operations that are still in memory. */
export function useLatestOperation(app: string, kind: 'app.deploy' | 'app.remove') {
  const connectionId = useConnectionId()
  return useOperations()
    .filter(
      ({ action, connectionId: operationConnectionId }) =>
        operationConnectionId === connectionId && action.kind === kind && action.app === app,
    )
    .toSorted((a, b) => b.startedAt.localeCompare(a.startedAt))[0]
}

/** Checks the repository for new commits now and refreshes the app queries. */
export function useCheckCommits(app: string) {
  const client = useClient()
  const connectionId = useConnectionId()
  const cache = useQueryClient()
  return useMutation({
    mutationFn: () => client.apps.lookUp({ connectionId, app }),
    onError: notifyError,
    onSettled: () => cache.invalidateQueries({ queryKey: keys.apps(connectionId) }),
  })
}

/**
 * Reads the app's repository at a Git ref, then asks the user to confirm deploying that commit. Pass null as
 * the ref to use the branch or tag that the app is configured with.
 */
export function useDeployCommit(app: App) {
  const client = useClient()
  const act = useActionDialog()
  return useMutation({
    mutationFn: (ref: string | null) =>
      client.apps.look({ ...app.source, ref: ref ?? app.source.ref, type: app.type, port: app.port }),
    onSuccess: (found) => act(toDeployAction(app, found)),
  })
}

type InspectedSource = Awaited<ReturnType<Client['apps']['look']>>

export const toDeployAction = (
  app: App,
  { plan, context, commit, subject }: InspectedSource,
): ActionInput => ({
  kind: 'app.deploy',
  app: app.name,
  source: app.source,
  context,
  commit,
  subject: subject.slice(0, 500),
  type: plan.type,
  dockerfile: app.dockerfile ?? plan.dockerfile,
  keepsDockerfile: app.dockerfile !== undefined,
  port: app.port,
})

/** Runs an action without a confirmation dialog. Use it only for actions that restart nothing. */
export function useRunWithoutConfirm() {
  const client = useClient()
  const connectionId = useConnectionId()
  return useMutation({
    mutationFn: (action: ActionInput) => client.actions.run({ connectionId, action }),
    onError: notifyError,
  })
}
