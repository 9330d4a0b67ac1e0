// Finds and reads a Compose project as `docker compose` does.
import { readdir, readFile } from 'node:fs/promises'
import { basename, delimiter, dirname, isAbsolute, join, parse, resolve } from 'node:path'
import { dotEnvOf, variablesOf } from '#core/compose/load/loadFiles.ts'
import { ProjectFiles } from '#core/compose/resolve/projectReader.ts'
import { findProjectName } from '#core/compose/resolve/resolveProject.ts'
import { isInsideFolder, relativePosixPath } from '#core/platform/paths.ts'
import { readComposeFiles, stackFileOf } from '../../main/features/stacks/index.ts'
import { findDefaultFiles } from '#shared/compose/defaultFiles.ts'
import {
  ENV_FILES_CHOICE,
  FILES_FOLDER_CHOICE,
  KEEP_ENV_CHOICE,
  NAMED_OVERRIDE_CHOICE,
} from '#shared/compose/projectRecord.ts'
import { AppError } from '#shared/errors.ts'
import { stackName, type StackFile, type StackSource, type AdaptChoices } from '#shared/model/swarm/stack.ts'
import type { Options } from './options.ts'
import { readInputFile, readVariables } from './readStackFiles.ts'
import type { Terminal } from './terminal.ts'

export interface Project {
  readonly stack: string
  readonly folder: string
  /** Its `env` has all of the shell's variables, because only the translated files show which are used. */
  readonly source: StackSource
  /** They record the named files. An override file is included if it was named, and not merely found. */
  readonly choices: AdaptChoices
  /** The folder that `up` uses without `-f`. Recorded paths are relative to it, so that they fit every clone. */
  readonly root: string
  /** Whether a flag or its variable is set. `variables` stands for the profiles and the env files. */
  readonly named: { readonly files: boolean; readonly variables: boolean }
}

const withoutNone = (values: readonly string[]): string[] => values.filter((each) => each !== 'none')

async function locateProject(flags: Options, terminal: Terminal) {
  const options = { ...flags, files: withoutNone(flags.files) }
  const { COMPOSE_ENV_FILES: listed, COMPOSE_DISABLE_ENV_FILE: disabled = '' } = terminal.env
  const envFiles = options.envFiles.length > 0 || !listed ? withoutNone(options.envFiles) : listed.split(',')
  const readsDotEnv = envFiles.length === 0 && !/^(1|t|true)$/i.test(disabled)
  const given = await readVariables({ ...options, envFiles }, terminal)
  // Without -f, the current folder's `.env` can set COMPOSE_FILE. Its values override the `.env` next to those files.
  const local = readsDotEnv && options.files.length === 0 ? await readDotEnv(terminal.cwd, given) : {}
  const { paths, hasNamedFiles } = await findFiles(
    options,
    { ...(!options.keepEnv && local), ...given },
    terminal,
  )
  const folder = dirname(paths[0] ?? '')
  const env = options.keepEnv || folder === resolve(terminal.cwd) ? given : { ...local, ...given }
  const compose = paths.map((path) => relativePosixPath(folder, path))
  return { folder, compose, env, envFiles, readsDotEnv, hasNamedFiles }
}

/** Throws AppError `input.invalid` if there is no project, or if a file cannot be read. */
export async function readProject(options: Options, terminal: Terminal): Promise<Project> {
  const { folder, compose, env, envFiles, readsDotEnv, hasNamedFiles } = await locateProject(
    options,
    options.keepEnv ? { ...terminal, env: readOverrides(options, terminal) } : terminal,
  )
  // Unlike a caller of the browser host, the user of a terminal may read any file.
  const read = await readComposeFiles(folder, compose, terminal.interrupt, parse(folder).root, env)
  // `--env-file` replaces `.env`, which a service may still use as its `env_file`.
  const isUsed = ({ path }: StackFile): boolean =>
    path !== '.env' || readsDotEnv || read.files.some(({ text }) => /(^|[\s/"'[])\.env(?![\w.-])/.test(text))
  const source = {
    ...read,
    files: read.files.filter(isUsed),
    env,
    profiles: withoutNone(options.profiles),
    origin: { folder: read.origin?.folder ?? folder, home: terminal.homeDir },
    ...(!readsDotEnv && { readsDotEnv }),
  }

  const root = dirname((await findDefaultPaths(terminal.cwd))[0] ?? join(terminal.cwd, 'compose.yaml'))
  const toRecorded = (path: string) =>
    isAbsolute(path) && !isInsideFolder(root, path)
      ? path
      : relativePosixPath(root, resolve(terminal.cwd, path))
  // An empty choice removes the stored one.
  const choices = {
    [FILES_FOLDER_CHOICE]: hasNamedFiles ? { text: relativePosixPath(root, folder) || '.' } : {},
    [ENV_FILES_CHOICE]: envFiles.length > 0 ? { text: envFiles.map(toRecorded).join('\n') } : {},
    ...((options.keepEnv !== undefined || envFiles.length + options.envFiles.length > 0) && {
      [KEEP_ENV_CHOICE]: { on: options.keepEnv === true },
    }),
    [NAMED_OVERRIDE_CHOICE]: { on: hasNamedFiles && /\.override\.ya?ml$/.test(compose[1] ?? '') },
  }
  const profiles = options.keepEnv
    ? env['COMPOSE_PROFILES']
    : variablesOf(source, { variables: {} }).lookup('COMPOSE_PROFILES')
  const named = {
    files: hasNamedFiles || options.files.length > 0,
    variables: [options.profiles, options.envFiles, envFiles].flat().length > 0 || Boolean(profiles),
  }
  // The shell can still select the stack, as it does for the other commands.
  const stack = options.keepEnv
    ? await findStackName(options, terminal)
    : options.stack || nameStack(source, folder)
  return { stack, folder, source, choices, root, named }
}

function readOverrides({ variables }: Options, { env }: Terminal): Record<string, string> {
  return Object.fromEntries(
    variables.map((each) => {
      const [name = '', value = env[name]] = each.split(/=(.*)/s)
      if (value !== undefined && /^[\w.-]+$/.test(name)) return [name, value]
      throw new AppError(
        'input.invalid',
        '-e needs NAME=VALUE, or the name of a variable that the shell has.',
      )
    }),
  )
}

/** Reads only the files that can name the project, so that a mistake in another file does not block `logs`. */
export async function findStackName(options: Options, terminal: Terminal): Promise<string> {
  if (options.stack !== '') return options.stack
  const { folder, compose, env, readsDotEnv } = await locateProject(options, terminal)
  const files = await Promise.all(
    compose.map(async (path) => stackFileOf(path, await readInputFile(join(folder, path)))),
  )
  const variables = readsDotEnv ? { ...(await readDotEnv(folder, env)), ...env } : env
  return nameStack({ files, compose, env: variables, profiles: [] }, folder)
}

function nameStack(source: StackSource, folder: string): string {
  const files = ProjectFiles.of(source)
  const name = findProjectName(files, source.compose, variablesOf(source, { variables: {} }).lookup)
  const stack = stackName.safeParse(
    (name ?? basename(folder)).toLowerCase().replaceAll(/[^a-z0-9_-]|^[_-]+/g, ''),
  ).data
  if (stack !== undefined) return stack
  throw new AppError('input.invalid', 'The project’s name is not a valid stack name.', {
    hint: 'Pass a name with -p.',
  })
}

async function readDotEnv(folder: string, env: StackSource['env']): Promise<StackSource['env']> {
  const bytes = await readFile(join(folder, '.env')).catch(() => Buffer.of())
  return Object.fromEntries(
    dotEnvOf({ files: [stackFileOf('.env', bytes)], compose: ['compose.yaml'], env, profiles: [] }),
  )
}

async function findFiles({ verb, files }: Options, env: StackSource['env'], { cwd }: Terminal) {
  const listed = env['COMPOSE_FILE']?.split(env['COMPOSE_PATH_SEPARATOR'] || delimiter) ?? []
  const named = files.length > 0 ? files : listed.filter((path) => path !== '')
  if (named.length > 0) return { paths: named.map((path) => resolve(cwd, path)), hasNamedFiles: true }
  const paths = await findDefaultPaths(cwd)
  if (paths.length > 0) return { paths, hasNamedFiles: false }
  throw new AppError('input.invalid', `There is no Compose file in ${cwd} or its parent folders.`, {
    hint: `Run the command in the project’s folder, or ${verb === 'up' ? 'pass the file with -f' : 'name the stack with -p'}.`,
  })
}

async function findDefaultPaths(folder: string): Promise<string[]> {
  const found = findDefaultFiles(await readdir(folder).catch(() => []))
  if (found.length === 0 && folder !== dirname(folder)) return findDefaultPaths(dirname(folder))
  return found.map((name) => join(folder, name))
}
