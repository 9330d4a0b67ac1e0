// Finds and reads a Compose project as `docker compose` does.
import { readdir } from 'node:fs/promises'
import { basename, delimiter, dirname, join, parse, resolve } from 'node:path'
import { adaptStack } from '../../main/core/compose/adaptToSwarm/adaptStack.ts'
import { dotEnvOf } from '../../main/core/compose/load/loadFiles.ts'
import { loadStack } from '../../main/core/compose/loadStack.ts'
import { relativePosixPath } from '../../main/core/platform/paths.ts'
import { readTextFile } from '../../main/core/platform/textFiles.ts'
import { findDefaultFiles, readComposeFiles } from '../../main/features/stacks/index.ts'
import { NAMED_OVERRIDE_CHOICE } from '../../shared/compose/projectRecord.ts'
import { AppError } from '../../shared/errors.ts'
import {
  stackName,
  type StackFile,
  type StackSource,
  type AdaptChoices,
} from '../../shared/model/swarm/stack.ts'
import type { Options } from './options.ts'
import { readMissingFiles, readVariables } from './readStackFiles.ts'
import type { Terminal } from './terminal.ts'

export interface Project {
  readonly stack: string
  /** Its `env` has all of the shell's variables, because only the translated files show which are used. */
  readonly source: StackSource
  /** Includes the override file if it was named, and not merely found. */
  readonly choices: AdaptChoices
}

/** Throws AppError `input.invalid` if there is no project, or if a file cannot be read. */
export async function readProject(options: Options, terminal: Terminal): Promise<Project> {
  const env = await readVariables(options, terminal)
  const { paths, hasNamedFiles } = await findFiles(options, env, terminal)
  const folder = dirname(paths[0] ?? '')
  const compose = paths.map((path) => relativePosixPath(folder, path))
  // Unlike a caller of the browser host, the user of a terminal may read any file.
  const read = await readComposeFiles(folder, compose, terminal.interrupt, parse(folder).root, env)
  // `--env-file` replaces `.env`, which a service may still use as its `env_file`.
  const isUsed = ({ path }: StackFile): boolean =>
    path !== '.env' ||
    options.envFiles.length === 0 ||
    read.files.some(({ text }) => /(^|[\s/"'[])\.env(?![\w.-])/.test(text))
  const source = {
    ...read,
    files: read.files.filter(isUsed),
    env,
    profiles: options.profiles,
    origin: { folder: read.origin?.folder ?? folder, home: terminal.homeDir },
    ...(options.envFiles.length > 0 && { readsDotEnv: false }),
  }

  const asProject = { origin: 'folder', isLocal: false } as const
  const choices = {
    [NAMED_OVERRIDE_CHOICE]: { on: hasNamedFiles && /\.override\.ya?ml$/.test(compose[1] ?? '') },
  }
  const draft = adaptStack(source, options.stack || 'stack', choices, env, [], { asProject })
  // A path with a variable is known only now.
  source.files.push(...(await readMissingFiles(loadStack(draft.source).check, folder, source.files)))
  const name = (draft.name ?? basename(folder)).toLowerCase().replaceAll(/[^a-z0-9_-]|^[_-]+/g, '')
  const stack = options.stack || stackName.safeParse(name).data
  if (stack === undefined)
    throw new AppError('input.invalid', 'The project’s name is not a valid stack name.', {
      hint: 'Pass a name with -p.',
    })
  return { stack, source, choices }
}

async function findFiles({ files, envFiles }: Options, env: StackSource['env'], { cwd }: Terminal) {
  const text = envFiles.length === 0 ? await readTextFile(join(cwd, '.env')) : null
  const dotEnv = dotEnvOf({
    files: [{ path: '.env', text: text ?? '', encoding: 'utf8' }],
    compose: ['compose.yaml'],
    env,
    profiles: [],
  })
  const lookUp = (name: string): string | undefined => env[name] ?? dotEnv.get(name)
  const listed = lookUp('COMPOSE_FILE')?.split(lookUp('COMPOSE_PATH_SEPARATOR') || delimiter) ?? []
  const named = files.length > 0 ? files : listed.filter((path) => path !== '')
  if (named.length > 0) return { paths: named.map((path) => resolve(cwd, path)), hasNamedFiles: true }
  for (let folder = cwd; ; folder = dirname(folder)) {
    const found = findDefaultFiles(await readdir(folder).catch(() => []))
    if (found.length > 0) return { paths: found.map((name) => join(folder, name)), hasNamedFiles: false }
    if (folder === dirname(folder))
      throw new AppError('input.invalid', `There is no Compose file in ${cwd} or its parent folders.`, {
        hint: 'Run the command in the project’s folder, or pass the file with -f.',
      })
  }
}
