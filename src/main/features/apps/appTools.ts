import type { AppSource, RepositoryCommit } from '#shared/model/apps/app.ts'
import type { AppStore } from '#core/store/appStore.ts'
import type { BuildContext, ImageTools } from '../images/index.ts'
import type { StackActionTools } from '../stacks/index.ts'
import type { buildVersion } from './build/buildVersion.ts'
import type { BuildSecrets } from './build/buildSecrets.ts'
import type { Repositories } from './previewEnvironments/repositories.ts'

export interface AppTools extends ImageTools, StackActionTools {
  readonly appStore: Pick<AppStore, 'addBuild' | 'builds' | 'commits' | 'forget'>
  /** Lets the swarm's apps read this address from now on, even if it is a local folder. */
  readonly allowRepository: (url: string) => void
  readonly buildSecrets: BuildSecrets
  /** Builds the image of a commit and delivers it to the nodes. */
  readonly buildVersion: typeof buildVersion
  /** Commits a Dockerfile to the app's branch and pushes it. Throws AppError `git.*` or `input.invalid`. */
  saveDockerfile(
    file: { readonly source: AppSource; readonly commit: string; readonly text: string },
    signal: AbortSignal,
  ): Promise<Pick<RepositoryCommit, 'commit' | 'subject'>>
  readonly repositories: Repositories
  /** Caches a build context and returns an ID for retrieving it. */
  cacheContext(context: BuildContext): string
  /** Whether this process is currently running an operation on the named service. */
  isChanging(name: string): boolean
}
