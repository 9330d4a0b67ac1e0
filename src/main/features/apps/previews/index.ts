// Wires up preview environments: action tools, handlers and repository polling.
import { demoCommit, demoRepositories } from '../../../../demo/previews.ts'
import { markIn } from '../../../../shared/apps/appPreviews.ts'
import type { Action } from '../../../../shared/actions/index.ts'
import type { Handlers } from '../../../../shared/contract/index.ts'
import { AppError } from '../../../../shared/errors.ts'
import { isLive } from '../../../../shared/model/connection.ts'
import { contextOfFiles, type BuildContext, type Held } from '../../images/index.ts'
import type { Core } from '../../../core/core.ts'
import { readService } from '../../../core/state/read/rawService.ts'
import type { GitDeps } from '../../../core/git/cloneGit.ts'
import type { AppBook } from '../../../core/store/appBook.ts'
import { labelsOf } from '../appSpec.ts'
import { planOf } from '../lookAtSource.ts'
import { environmentOf, sharesOf } from './inherit.ts'
import { previewedApp } from './makePreview.ts'
import { repositories, type Repositories } from './repositories.ts'
import { PreviewTending } from './tendPreviews.ts'

interface Parts {
  readonly git: GitDeps
  readonly contexts: Held<BuildContext>
  readonly book: AppBook
  readonly run: (connectionId: string, wish: Action) => Promise<unknown>
  readonly isChanging: (connectionId: string, name: string) => boolean
}

const madeUp: Repositories = {
  ...demoRepositories,
  look: async ({ ref }, wishes) => {
    const { files, ...commit } = demoCommit(ref)
    const context = contextOfFiles(files)
    return { ...commit, context, plan: await planOf(context, wishes) }
  },
}

export function openPreviews({ clusters }: Core, { git, contexts, book, run, isChanging }: Parts) {
  const real = repositories(git)
  const tending = new PreviewTending(book)
  const tools = (id: string) => ({
    repositories: clusters.connection(id).demo ? madeUp : real,
    keepContext: (context: BuildContext) => contexts.keep(context),
    isChanging: (name: string) => isChanging(id, name),
  })
  const handlers: Handlers['previews'] = {
    offers: async ({ connectionId, app }, { signal }) => {
      const { record } = await previewedApp(await clusters.engine(connectionId, signal), app, signal)
      const { url, ref } = record.source
      const asked = tools(connectionId).repositories
      const [{ head, commits }, requests] = await Promise.all([
        asked.branches(url, signal),
        asked.pullRequests(url, 0, signal).then(
          (open) => ({ pullRequests: [...open], problem: null }),
          (error: unknown) => {
            if (!(error instanceof AppError)) throw error
            return { pullRequests: [], problem: `${error.message} ${error.hint}` }
          },
        ),
      ])
      return { branches: [...commits.keys()].filter((branch) => branch !== (ref || head)), ...requests }
    },
    report: async ({ connectionId, app }) => tending.report(connectionId, app),
    shares: async ({ connectionId, app }, { signal }) => {
      const engine = await clusters.engine(connectionId, signal)
      const { Spec: own } = await readService(engine, app, signal)
      const mark = markIn(labelsOf(own))
      if (mark === null) throw new AppError('engine.notFound', `${app} is not a preview.`)
      const { spec, record } = await previewedApp(engine, mark.of, signal)
      const state = await clusters.get(connectionId).feed.synced(signal)
      const buildSecrets = mark.isFork ? [] : record.buildSecrets
      return sharesOf(environmentOf(spec, state), environmentOf(own, state), buildSecrets)
    },
  }
  return {
    tools,
    handlers,
    followed: () =>
      clusters.all().flatMap(({ id, readOnly }) => {
        if (readOnly || !isLive(clusters.picture(id))) return []
        const services = () => {
          const state = clusters.picture(id)
          // Without a live snapshot, every app would appear to have been removed.
          return isLive(state) ? [...state.services.values()] : []
        }
        return tending.followed({ id, services, ...tools(id), run: (wish) => run(id, wish) })
      }),
  }
}
