// Clones a repository and detects the app in its latest commit.
import { dirname, join } from 'node:path'
import { isRecord } from '#shared/util/json.ts'
import { parseComposeRoot } from '#shared/yaml/parseComposeRoot.ts'
import type { AppPlan, AppSource, AppOverrides, RepositoryCommit } from '#shared/model/apps/app.ts'
import {
  applyIgnoreFile,
  contextFromFolder,
  loadIntoMemory,
  getSubcontext,
  readContextFile,
  withFile,
  type BuildContext,
} from '../../images/index.ts'
import { readDockerignore } from '#core/compose/dockerignore.ts'
import { tryParseJson } from '#core/platform/tryParseJson.ts'
import { relativePosixPath } from '#core/platform/paths.ts'
import { withClone } from '#core/git/cloneRepository.ts'
import { readLinkedText, type GitIndex } from '#core/git/gitIndex.ts'
import { getHeadCommit } from '#core/git/queryGit.ts'
import type { GitDeps } from '#core/git/runGit.ts'
import { detectApp } from './detectApp.ts'
import { envExampleFiles, subfolderOf, type AppFolder } from '../detectors/detectorHelpers.ts'

export interface InspectedSource extends RepositoryCommit {
  readonly plan: AppPlan
  readonly context: BuildContext
}

/** Throws AppError `git.*` if the repository cannot be read, or `input.invalid` if no app is detected. */
export const inspectSource = (
  source: AppSource,
  overrides: AppOverrides,
  git: GitDeps,
  signal: AbortSignal,
): Promise<InspectedSource> =>
  withClone({ ...source, withSubmodulesAndLfs: true }, git, signal, async (folder, root, _git, index) => {
    const read = async (from: string, alwaysInclude: readonly string[]): Promise<BuildContext> => {
      const whole = await contextFromFolder(from, signal, {
        dockerfile: 'Dockerfile',
        alwaysInclude,
        index,
      })
      const entries = whole.entries.filter(({ path }) => path !== '.git' && !path.startsWith('.git/'))
      return loadIntoMemory({ ...whole, entries })
    }
    const commit = await getHeadCommit(root, git, signal)
    const appContext = await read(folder, envExampleFiles)
    const plan = await detectAppInContext(appContext, overrides)
    const workspaceRoot = plan.type === 'nodejs' ? await findWorkspaceRoot(folder, root, index) : null
    if (workspaceRoot === null) return { plan, context: appContext, ...commit }
    const appPath = `${relativePosixPath(workspaceRoot, folder)}/`
    const context = {
      ...(await read(
        workspaceRoot,
        envExampleFiles.map((name) => `${appPath}${name}`),
      )),
      appPath,
    }
    return { plan: await detectAppInContext(context, overrides), context, ...commit }
  })

/** Throws the same errors as `detectApp`. */
export const detectAppInContext = (context: BuildContext, overrides: AppOverrides): Promise<AppPlan> =>
  detectApp(folderOf(context), overrides)

export function folderOf(context: BuildContext): AppFolder {
  const { entries, appPath } = context
  const whole: AppFolder = {
    paths: new Set(entries.filter(({ content }) => content.kind === 'file').map(({ path }) => path)),
    read: (path) => readContextFile(context, path),
  }
  return appPath === undefined
    ? whole
    : { ...subfolderOf(whole, appPath), workspace: { ...whole, appFolder: appPath } }
}

/**
 * Prepares the Docker build context. In a monorepo, this is normally just the app's folder. If the Dockerfile
 * mentions the app's path, such as `/apps/web`, the whole monorepo is used.
 */
export async function prepareBuildContext(context: BuildContext, dockerfile: string): Promise<BuildContext> {
  const { appPath } = context
  const file = { path: 'Dockerfile', text: dockerfile, encoding: 'utf8' } as const
  if (appPath === undefined) return applyIgnoreFile(withFile(context, file), file.path)
  if (!dockerfile.includes(`/${appPath.slice(0, -1)}`))
    return applyIgnoreFile(withFile(getSubcontext(context, appPath), file), file.path)
  // The app folder's own .dockerignore still applies.
  const ignores = readDockerignore((await readContextFile(context, `${appPath}.dockerignore`)) ?? '')
  const entries = context.entries.filter(
    ({ path }) => !path.startsWith(appPath) || !ignores(path.slice(appPath.length)),
  )
  return applyIgnoreFile(withFile({ ...context, entries }, file), file.path)
}

/**
 * Searches the parent folders, up to `root`, for a Node.js workspace that includes the app. Returns the
 * workspace folder, or null.
 */
async function findWorkspaceRoot(folder: string, root: string, index: GitIndex): Promise<string | null> {
  const textOf = async (path: string): Promise<string> => (await readLinkedText(path, index)) ?? ''
  for (let workspaceRoot = folder; workspaceRoot !== root;) {
    workspaceRoot = dirname(workspaceRoot)
    const pnpm = parseComposeRoot(await textOf(join(workspaceRoot, 'pnpm-workspace.yaml')))['packages']
    const manifest = tryParseJson(await textOf(join(workspaceRoot, 'package.json')))
    const workspaces = isRecord(manifest) ? manifest['workspaces'] : undefined
    const patterns = pnpm ?? (isRecord(workspaces) ? workspaces['packages'] : workspaces)
    // Reuse the .dockerignore matcher, because workspace patterns have the same syntax.
    const texts = Array.isArray(patterns) ? patterns.filter((each) => typeof each === 'string') : []
    const isMember = readDockerignore(texts.join('\n'), 'the list of workspaces')
    if (isMember(relativePosixPath(workspaceRoot, folder))) return workspaceRoot
  }
  return null
}
