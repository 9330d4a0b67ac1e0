// Upgrades a stack to the current version of its template, keeping the user's edits.
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { byName } from '../../../../shared/text/byName.ts'
import type { StackSource } from '../../../../shared/model/stack.ts'
import { gitIn, type GitDeps } from '../../../core/git/cloneGit.ts'
import { merged } from '../files/newestFiles.ts'
import { fillTemplate, type Ground } from './fillTemplate.ts'
import { digestOf, type Origin, type Template } from './template.ts'

/** Also compares versions, so that an older Swarmdeck does not offer its templates as updates. */
export const isNewer = ({ entry, digest }: Template, made: Origin): boolean =>
  digest !== made.digest && byName(entry.version, made.version) >= 0

/**
 * Keeps passwords and variables. The Compose file is merged, and the template wins conflicts. Other edited files
 * are kept unchanged. Throws the same errors as `fillTemplate`.
 * @param before the source of the last deploy
 */
export async function newestOfTemplate(
  template: Template,
  before: StackSource & Required<Pick<StackSource, 'template'>>,
  stack: string,
  earlier: StackSource['env'],
  ground: Ground,
  git: GitDeps,
  signal: AbortSignal,
): Promise<StackSource> {
  const { answers, compose, files } = before.template
  const made = await fillTemplate(template, { stack, answers, earlier }, ground, signal)
  const folder = await mkdtemp(join(tmpdir(), 'swarmdeck-template-'))
  try {
    const newest = made.files.filter(({ path }) => before.kept?.includes(path) !== true)
    const next = await Promise.all(
      newest.map(async (theirs) => {
        const ours = before.files.find(({ path }) => path === theirs.path)
        if (ours === undefined || digestOf(ours.text) === files[theirs.path]) return theirs
        if (theirs.path !== made.compose[0]) return ours
        const text = await merged(ours, { text: compose }, theirs, folder, gitIn(folder, git, signal))
        return { ...theirs, text }
      }),
    )
    const added = before.files.filter(
      ({ path }) => !Object.hasOwn(files, path) && next.every((each) => each.path !== path),
    )
    return {
      ...before,
      files: [...next, ...added],
      // Unchanged variables are inherited in the main process.
      env: Object.fromEntries(Object.entries(made.env).filter(([name, value]) => earlier[name] !== value)),
      ...(made.template === undefined ? {} : { template: made.template }),
    }
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}
