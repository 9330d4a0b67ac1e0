// Deploys the newest commit of an app's repository as it is set up, without anybody who looks on.
import { action, type Action } from '../../../shared/actions/index.ts'
import type { App } from '../../../shared/model/app.ts'
import type { BuildContext, Held } from '../images/index.ts'
import type { GitDeps } from '../../core/git/cloneGit.ts'
import { lookAtSource } from './lookAtSource.ts'

export interface DeployNewestParts {
  readonly git: GitDeps
  readonly contexts: Held<BuildContext>
  readonly run: (wish: Action) => Promise<unknown>
}

/** What a deploy builds of a commit. @param dockerfile the app's own, which it keeps */
export const buildOf = (
  { commit, subject, plan }: Omit<Awaited<ReturnType<typeof lookAtSource>>, 'context'>,
  dockerfile: App['dockerfile'],
) => ({
  commit,
  subject: subject.slice(0, 500),
  type: plan.type,
  dockerfile: dockerfile ?? plan.dockerfile,
  keepsDockerfile: dockerfile !== undefined,
})

/** Resolves once the deploy has begun. Errors: `git.*`, `engine.conflict` where somebody else is deploying it. */
export async function deployNewest(
  { name, source, type, dockerfile, port }: App,
  { git, contexts, run }: DeployNewestParts,
  signal: AbortSignal,
): Promise<void> {
  const found = await lookAtSource(source, { type, port }, git, signal)
  await run(
    action.parse({
      kind: 'app.deploy',
      app: name,
      source,
      context: contexts.keep(found.context),
      ...buildOf(found, dockerfile),
      port,
      automatic: true,
    }),
  )
}
