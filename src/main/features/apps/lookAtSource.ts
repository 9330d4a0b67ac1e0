// Clones a repository and detects the app in its latest commit.
import { dirname, join } from 'node:path'
import { isRecord } from '../../../shared/util/json.ts'
import type { AppPlan, AppSource, AppWishes, RepositoryCommit } from '../../../shared/model/app.ts'
import {
  contextFor,
  contextOfFolder,
  inMemory,
  partOf,
  readDockerignore,
  textIn,
  withFile,
  type BuildContext,
} from '../images/index.ts'
import { jsonOf } from '../../core/platform/jsonOf.ts'
import { relativePosixPath } from '../../core/platform/paths.ts'
import { readTextFile } from '../../core/platform/textFiles.ts'
import { commitIn, withClone, type GitDeps } from '../../core/git/cloneGit.ts'
import { topOf } from '../stacks/index.ts'
import { detectApp } from './detectApp.ts'
import { exampleNames, within, type AppFolder } from './types/detect.ts'

export interface FoundApp extends RepositoryCommit {
  readonly plan: AppPlan
  readonly context: BuildContext
}

/** Throws `git.*`, or `input.invalid` at `type` if no app is detected. */
export const lookAtSource = (
  source: AppSource,
  wishes: AppWishes,
  git: GitDeps,
  signal: AbortSignal,
): Promise<FoundApp> =>
  withClone({ ...source, whole: true }, git, signal, async (folder, root, _git, index) => {
    const read = async (from: string, kept: readonly string[]): Promise<BuildContext> => {
      const whole = await contextOfFolder(from, signal, { dockerfile: 'Dockerfile', kept, index })
      const entries = whole.entries.filter(({ path }) => path !== '.git' && !path.startsWith('.git/'))
      return inMemory({ ...whole, entries })
    }
    const commit = await commitIn(root, git, signal)
    const own = await read(folder, exampleNames)
    const plan = await planOf(own, wishes)
    const above = plan.type === 'nodejs' ? await workspaceAbove(folder, root) : null
    if (above === null) return { plan, context: own, ...commit }
    const place = `${relativePosixPath(above, folder)}/`
    const context = {
      ...(await read(
        above,
        exampleNames.map((name) => `${place}${name}`),
      )),
      place,
    }
    return { plan: await planOf(context, wishes), context, ...commit }
  })

/** Throws the same errors as `detectApp`. */
export const planOf = (context: BuildContext, wishes: AppWishes): Promise<AppPlan> =>
  detectApp(folderOf(context), wishes)

export function folderOf(context: BuildContext): AppFolder {
  const { entries, place } = context
  const whole: AppFolder = {
    paths: new Set(entries.filter(({ content }) => content.kind === 'file').map(({ path }) => path)),
    read: (path) => textIn(context, path),
  }
  return place === undefined ? whole : { ...within(whole, place), workspace: { ...whole, place } }
}

/** Includes the rest of the workspace only if the Dockerfile refers to the app's path within it. */
export async function sentFor(context: BuildContext, dockerfile: string): Promise<BuildContext> {
  const { place } = context
  const file = { path: 'Dockerfile', text: dockerfile, encoding: 'utf8' } as const
  if (place === undefined) return contextFor(withFile(context, file), file.path)
  if (!dockerfile.includes(`/${place.slice(0, -1)}`))
    return contextFor(withFile(partOf(context, place), file), file.path)
  // The app folder's own .dockerignore still applies.
  const ignores = readDockerignore((await textIn(context, `${place}.dockerignore`)) ?? '')
  const entries = context.entries.filter(
    ({ path }) => !path.startsWith(place) || !ignores(path.slice(place.length)),
  )
  return contextFor(withFile({ ...context, entries }, file), file.path)
}

/** Searches up to `root` for a workspace that includes the app. Returns its folder, or null. */
async function workspaceAbove(folder: string, root: string): Promise<string | null> {
  const textOf = async (path: string): Promise<string> => (await readTextFile(path)) ?? ''
  for (let above = folder; above !== root;) {
    above = dirname(above)
    const pnpm = topOf(await textOf(join(above, 'pnpm-workspace.yaml')))['packages']
    const manifest = jsonOf(await textOf(join(above, 'package.json')))
    const named = isRecord(manifest) ? manifest['workspaces'] : undefined
    const patterns = pnpm ?? (isRecord(named) ? named['packages'] : named)
    // Workspace globs use the same syntax as .dockerignore.
    const texts = Array.isArray(patterns) ? patterns.filter((each) => typeof each === 'string') : []
    if (readDockerignore(texts.join('\n'))(relativePosixPath(above, folder))) return above
  }
  return null
}
