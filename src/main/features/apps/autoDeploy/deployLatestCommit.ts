// Deploys the latest commit of an app's repository unattended, using the saved settings.
import { action, type Action } from '#shared/actions/index.ts'
import type { App } from '#shared/model/apps/app.ts'
import type { BuildContext, ExpiringStore } from '../../images/index.ts'
import type { GitDeps } from '#core/git/runGit.ts'
import { inspectSource } from '../build/inspectSource.ts'

export interface DeployLatestCommitDeps {
  readonly git: GitDeps
  readonly contexts: ExpiringStore<BuildContext>
  readonly run: (action: Action) => Promise<unknown>
}

/** If the app has a saved `dockerfile`, it is used instead of the generated Dockerfile. */
export const toBuildFields = (
  { commit, subject, plan }: Omit<Awaited<ReturnType<typeof inspectSource>>, 'context'>,
  dockerfile: App['dockerfile'],
) => ({
  commit,
  subject: subject.slice(0, 500),
  type: plan.type,
  dockerfile: dockerfile ?? plan.dockerfile,
  keepsDockerfile: dockerfile !== undefined,
})

/**
 * Resolves once the deploy has started.
 * @throws AppError `git.*` if the repository cannot be read, or `engine.conflict` if the commit is already
 * being deployed
 */
export async function deployLatestCommit(
  { name, source, type, dockerfile, port }: App,
  { git, contexts, run }: DeployLatestCommitDeps,
  signal: AbortSignal,
): Promise<void> {
  const found = await inspectSource(source, { type, port }, git, signal)
  await run(
    action.parse({
      kind: 'app.deploy',
      app: name,
      source,
      context: contexts.add(found.context),
      ...toBuildFields(found, dockerfile),
      port,
      automatic: true,
    }),
  )
}
