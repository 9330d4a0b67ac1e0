// Compares the files, profiles and env files of `up` with those of the last deploy. A forgotten `-f` would deploy
// development settings to production.
import { isAbsolute, posix, relative, resolve } from 'node:path'
import { findDefaultFiles } from '#shared/compose/defaultFiles.ts'
import {
  ENV_FILES_CHOICE,
  FILES_FOLDER_CHOICE,
  NAMED_OVERRIDE_CHOICE,
  OVERRIDE_CHOICE,
  readProjectRecord,
} from '#shared/compose/projectRecord.ts'
import { AppError } from '#shared/errors.ts'
import { optionFix } from '#shared/fix.ts'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { toPosixPath } from '#shared/text/localPath.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import { parseOptions } from './options.ts'
import { canConfirm } from './plan.ts'
import { readProject, type Project } from './readProject.ts'
import type { Session } from './session.ts'

/** Returns the project to deploy. Throws AppError `stack.blocked` if flags are missing, unless the user adds them. */
export async function withForgottenFlags(
  session: Session,
  project: Project,
  last: StackSource,
): Promise<Project> {
  const { options, terminal } = session
  const missing = listForgottenFlags(project, last, terminal.cwd).filter(
    ([flag]) => !options.keepEnv || flag !== '--env-file',
  )
  if (missing.length === 0) return project
  const args = [...missing.flatMap(([flag, value = 'FILE']) => [flag, value]), ...options.args]
  const message = `${project.stack} was last deployed with ${shellLine(args.slice(0, missing.length * 2))}.`
  const command = shellLine(['swarmdeck', 'up', ...args])
  const canRun = canConfirm(session) && missing.every(([, value]) => value !== undefined)
  // --keep-env reuses the last deploy's options without asking, because a missing env file may have set them.
  const isAccepted = options.keepEnv || (canRun && (await terminal.confirm?.(`${message} Run ${command}?`)))
  const completed = isAccepted && parseOptions('up', args)
  if (completed) return readProject({ ...completed, stack: project.stack }, terminal)
  const none = [...new Set(missing.map(([flag]) => `${flag} none`))].join(' ')
  throw new AppError('stack.blocked', `${message} Nothing was changed.`, {
    hint: `To deploy it in the same way, run: ${command}\nTo stop using these options, pass ${none}.`,
    ...(missing.some(([flag]) => flag === '--env-file') && { fixes: [optionFix('keepEnv')] }),
  })
}

/** Any of the three flags replaces the profiles and env files of the last deploy, but only `-f` replaces its files. */
function listForgottenFlags({ source, named, root }: Project, last: StackSource, cwd: string) {
  const record = readProjectRecord(last)
  if (record?.origin !== 'folder') return []
  const { files, choices, local } = record
  const toArgument = (path: string) =>
    isAbsolute(path) ? path : toPosixPath(relative(cwd, resolve(root, path)), process.platform)
  const folder = choices[FILES_FOLDER_CHOICE]?.text
  const withoutOverride = (paths: readonly string[], isNamed = false) =>
    (choices[OVERRIDE_CHOICE]?.way ?? (isNamed || local ? 'in' : 'out')) === 'out' &&
    findDefaultFiles(paths).join() === paths.join()
      ? paths.slice(0, 1)
      : paths
  const isOverrideNamed = choices[NAMED_OVERRIDE_CHOICE]?.on === true
  // The window and version 0.4 record only the files.
  const wasNamed = folder !== undefined || isOverrideNamed || findDefaultFiles(files).join() !== files.join()
  const used = withoutOverride(files, isOverrideNamed).map((path) => posix.join(folder ?? '.', path))
  const lacksFiles = wasNamed && !named.files && used.join() !== withoutOverride(source.compose).join()
  const isBare = !named.files && !named.variables
  const profiles = last.profiles.filter((name) => choices[`profiles.${name}`]?.way !== 'in')
  const envFiles = choices[ENV_FILES_CHOICE]?.text?.split('\n') ?? [undefined]
  const lacksEnv = last.readsDotEnv === false && source.readsDotEnv !== false && envFiles.join() !== '.env'
  return [
    ...(lacksFiles ? used : []).map((path) => ['-f', toArgument(path)] as const),
    ...(isBare ? profiles : []).map((name) => ['--profile', name] as const),
    ...(isBare && lacksEnv ? envFiles : []).map((path) => ['--env-file', path && toArgument(path)] as const),
  ]
}
