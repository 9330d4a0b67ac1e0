// Writes a project into a temporary folder, and loads it as `swarmdeck up` does.
import { mkdir, mkdtemp, realpath, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { parseOptions } from '../../../cli/stack/options.ts'
import { readProject } from '../../../cli/stack/readProject.ts'
import { loadStack } from '#core/compose/loadStack.ts'
import { translateProject } from '../../../main/features/stacks/files/translateProject.ts'
import { OVERRIDE_CHOICE } from '#shared/compose/projectRecord.ts'
import { fakeStreams } from '../../stacks/fakeStreams.ts'

/** Replaces a command's `root` in all paths. */
export const FOLDER_PLACEHOLDER = '/project'
const HOME = '/home/ada'

export interface ProjectFiles {
  readonly files: Readonly<Record<string, string>>
  /** Options that Compose and `up` share, such as `-f`. */
  readonly args?: readonly string[]
  /** The shell's variables. */
  readonly env?: Readonly<Record<string, string>>
}

export interface Command {
  /** Contains all of the project's files. */
  readonly root: string
  readonly folder: string
  readonly args: readonly string[]
  readonly env: Readonly<Record<string, string>>
}

export const commandIn = (
  root: string,
  folder: string,
  { args = [], env }: Omit<ProjectFiles, 'files'>,
): Command => ({
  root,
  folder,
  args,
  env: { HOME, PWD: folder, ...env },
})

export async function withProjectFolder<T>(
  project: ProjectFiles,
  work: (command: Command) => Promise<T>,
): Promise<T> {
  const parent = await realpath(await mkdtemp(join(tmpdir(), 'parity-')))
  const folder = join(parent, 'shop')
  try {
    for (const [path, text] of Object.entries(project.files)) {
      await mkdir(dirname(join(folder, path)), { recursive: true })
      await writeFile(join(folder, path), text)
    }
    return await work(commandIn(parent, folder, project))
  } finally {
    await rm(parent, { recursive: true })
  }
}

export type LoadedProject = Awaited<ReturnType<typeof loadProject>>

export async function loadProject({ root, folder, args, env }: Command) {
  const options = parseOptions('up', args)
  if (options === null) throw new Error('The options ask for help.')
  const { stack, source, choices } = await readProject(options, {
    env,
    homeDir: HOME,
    cwd: folder,
    out: () => {},
    err: () => {},
    ...fakeStreams(),
    confirm: null,
    interrupt: new AbortController().signal,
  })
  const translated = translateProject(source, {
    stack,
    choices: { ...choices, [OVERRIDE_CHOICE]: { way: 'in' } },
    env: source.env,
  })
  const { file, problems } = loadStack(translated.source)
  return { ...translated, stack, root, file, problems: [...translated.problems, ...problems] }
}
