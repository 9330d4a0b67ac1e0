// Upgrades a stack to the current version of its template, keeping the user's edits.
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { byName } from '../../../../shared/text/naturalSort.ts'
import type { StackSource } from '../../../../shared/model/stack.ts'
import { createGitRunner, type GitDeps } from '../../../core/git/runGit.ts'
import { mergeFiles } from '../files/fetchNewestFiles.ts'
import { fillTemplate, type TemplateTarget } from './fillTemplate.ts'
import { digestOf, type TemplateOrigin, type Template } from './template.ts'

/**
 * Whether the template has changed since the stack was deployed. Returns false if the template's app version
 * is older than the deployed version, so that a downgrade is never offered.
 */
export const isNewer = ({ entry, digest }: Template, created: TemplateOrigin): boolean =>
  digest !== created.digest && byName(entry.version, created.version) >= 0

/**
 * Upgrades the stack's files and keeps its passwords and variables. The user's edits to the Compose file are
 * merged into the new version; in a conflict, the template's version wins. Any other file that the user has
 * edited stays unchanged. Throws the same errors as `fillTemplate`.
 */
export async function upgradeTemplate(
  template: Template,
  deployedSource: StackSource & Required<Pick<StackSource, 'template'>>,
  stack: string,
  previousValues: StackSource['env'],
  target: TemplateTarget,
  git: GitDeps,
  signal: AbortSignal,
): Promise<StackSource> {
  const { answers, compose, files } = deployedSource.template
  const created = await fillTemplate(template, { stack, answers, previousValues }, target, signal)
  const folder = await mkdtemp(join(tmpdir(), 'swarmdeck-template-'))
  try {
    const templateFiles = created.files.filter(({ path }) => deployedSource.kept?.includes(path) !== true)
    const mergedFiles = await Promise.all(
      templateFiles.map(async (theirs) => {
        const ours = deployedSource.files.find(({ path }) => path === theirs.path)
        if (ours === undefined || digestOf(ours.text) === files[theirs.path]) return theirs
        if (theirs.path !== created.compose[0]) return ours
        const text = await mergeFiles(
          ours,
          { text: compose },
          theirs,
          folder,
          createGitRunner(folder, git, signal),
        )
        return { ...theirs, text }
      }),
    )
    const userFiles = deployedSource.files.filter(
      ({ path }) => !Object.hasOwn(files, path) && mergedFiles.every((each) => each.path !== path),
    )
    return {
      ...deployedSource,
      files: [...mergedFiles, ...userFiles],
      // Return only changed variables. The others are inherited from the previous revision.
      env: Object.fromEntries(
        Object.entries(created.env).filter(([name, value]) => previousValues[name] !== value),
      ),
      ...(created.template === undefined ? {} : { template: created.template }),
    }
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}
