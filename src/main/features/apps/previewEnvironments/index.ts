// Wires up preview environments: action tools, handlers and repository polling.
import { demoCommit, demoRepositories } from '../../../../demo/previewEnvironments.ts'
import { readPreviewMark } from '#shared/apps/appPreviews.ts'
import type { Action } from '#shared/actions/index.ts'
import type { Handlers } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import { isLive } from '#shared/model/connection.ts'
import { contextFromFiles, type BuildContext, type ExpiringStore } from '../../images/index.ts'
import type { Core } from '#core/core.ts'
import { readService } from '#core/state/read/rawService.ts'
import type { GitDeps } from '#core/git/runGit.ts'
import type { AppStore } from '#core/store/appStore.ts'
import { labelsOf } from '../appSpec.ts'
import { detectAppInContext } from '../build/inspectSource.ts'
import { environmentOf, getSharedResources } from './inheritedSettings.ts'
import { readParentApp } from './createPreview.ts'
import { createRepositories, type Repositories } from './repositories.ts'
import { PreviewReconciler } from './previewReconciler.ts'

interface PreviewsDeps {
  readonly gitFor: (connectionId: string) => GitDeps
  readonly contexts: ExpiringStore<BuildContext>
  readonly store: AppStore
  readonly run: (connectionId: string, action: Action) => Promise<unknown>
  readonly isChanging: (connectionId: string, name: string) => boolean
}

const fakeRepositories: Repositories = {
  ...demoRepositories,
  inspect: async ({ ref }, overrides) => {
    const { files, ...commit } = demoCommit(ref)
    const context = contextFromFiles(files)
    return { ...commit, context, plan: await detectAppInContext(context, overrides) }
  },
}

export function createPreviews(
  { clusters }: Core,
  { gitFor, contexts, store, run, isChanging }: PreviewsDeps,
) {
  // Each instance caches the responses of the Git servers.
  const byConnection = new Map<string, Repositories>()
  const getRepositories = (id: string): Repositories => {
    const repositories = byConnection.get(id) ?? createRepositories(gitFor(id))
    byConnection.set(id, repositories)
    return repositories
  }
  const reconciler = new PreviewReconciler(store)
  const tools = (id: string) => ({
    repositories: clusters.connection(id).demo ? fakeRepositories : getRepositories(id),
    cacheContext: (context: BuildContext) => contexts.add(context),
    isChanging: (name: string) => isChanging(id, name),
  })
  const handlers: Handlers['previews'] = {
    offers: async ({ connectionId, app }, { signal }) => {
      const { record } = await readParentApp(await clusters.engine(connectionId, signal), app, signal)
      const { url, ref } = record.source
      const client = tools(connectionId).repositories
      const [{ head, commits }, requests] = await Promise.all([
        client.branches(url, signal),
        client.pullRequests(url, 0, signal).then(
          (open) => ({ pullRequests: [...open], problem: null }),
          (error: unknown) => {
            if (!(error instanceof AppError)) throw error
            return { pullRequests: [], problem: `${error.message} ${error.hint}` }
          },
        ),
      ])
      return { branches: [...commits.keys()].filter((branch) => branch !== (ref || head)), ...requests }
    },
    report: async ({ connectionId, app }) => reconciler.report(connectionId, app),
    shares: async ({ connectionId, app }, { signal }) => {
      const engine = await clusters.engine(connectionId, signal)
      const { Spec: previewSpec } = await readService(engine, app, signal)
      const mark = readPreviewMark(labelsOf(previewSpec))
      if (mark === null) throw new AppError('engine.notFound', `${app} is not a preview.`)
      const { spec, record } = await readParentApp(engine, mark.of, signal)
      const state = await clusters.get(connectionId).feed.synced(signal)
      const buildSecrets = mark.isFork ? [] : record.buildSecrets
      return getSharedResources(environmentOf(spec, state), environmentOf(previewSpec, state), buildSecrets)
    },
  }
  return {
    tools,
    handlers,
    followed: () =>
      clusters.all().flatMap(({ id, readOnly }) => {
        if (readOnly || !isLive(clusters.snapshot(id))) return []
        const services = () => {
          const state = clusters.snapshot(id)
          // Report no services after a disconnect, so that previews are never removed based on outdated state.
          return isLive(state) ? [...state.services.values()] : []
        }
        return reconciler.followed({ id, services, ...tools(id), run: (action) => run(id, action) })
      }),
  }
}
