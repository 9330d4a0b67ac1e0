// Names the person or pipeline that runs a command, for the stack's history.
import { hostname } from 'node:os'
import type { Caller } from '#shared/contract/index.ts'
import type { Terminal } from './terminal.ts'

/** The first match applies. Gitea also sets GitHub's variables, and all of them set `CI`. */
const PIPELINES = [
  { name: 'Gitea Actions', flag: 'GITEA_ACTIONS', project: 'GITHUB_REPOSITORY', commit: 'GITHUB_SHA' },
  { name: 'GitHub Actions', flag: 'GITHUB_ACTIONS', project: 'GITHUB_REPOSITORY', commit: 'GITHUB_SHA' },
  { name: 'GitLab CI', flag: 'GITLAB_CI', project: 'CI_PROJECT_PATH', commit: 'CI_COMMIT_SHA' },
  { name: 'Pipeline', flag: 'CI', project: 'CI_REPO', commit: 'CI_COMMIT_SHA' },
]

/** A pipeline has the same author in every run, so that a plan can find its previous deploy. */
export function identifyCaller(user: string, env: Terminal['env']): Caller {
  const caller = { via: 'rest', user: `${user} (command line)` } as const
  const pipeline = PIPELINES.find(({ flag }) => !/^(|0|false)$/i.test(env[flag] ?? ''))
  if (pipeline === undefined) return { ...caller, author: `${user}@${hostname()} (command line)` }
  const project = env[pipeline.project]
  const commit = env[pipeline.commit] ?? ''
  return {
    ...caller,
    author: project ? `${pipeline.name} (${project})` : pipeline.name,
    ...(/^[0-9a-f]{7,64}$/i.test(commit) && { commit }),
  }
}
