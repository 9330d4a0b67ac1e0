// Reads a stack's Compose files as `docker stack deploy` does. Relative paths in any of the files are
// resolved from the folder of the first file.
import { readFile } from 'node:fs/promises'
import { dirname, isAbsolute, resolve } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { abortable } from '#shared/rpc/flowControl.ts'
import { decodeText } from '#core/compose/load/decodeText.ts'
import { cleanPath } from '#core/compose/load/paths.ts'
import { Problems } from '#core/compose/load/problems.ts'
import { readEnvFile } from '#core/compose/load/variables.ts'
import { loadStack } from '#core/compose/loadStack.ts'
import { relativePosixPath } from '#core/platform/paths.ts'
import { stackFileOf } from '../../main/features/stacks/index.ts'
import { AppError } from '#shared/errors.ts'
import { optionFix, type Fix } from '#shared/fix.ts'
import type { ComposeProblem, StackFile, StackSource, StackCheck } from '#shared/model/swarm/stack.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { formatFinding } from './formatPlan.ts'
import type { Options } from './options.ts'
import type { Terminal } from './terminal.ts'

export const readInputFile = (path: string, fixes: Fix[] = []): Promise<Buffer> =>
  readFile(path).catch((error: unknown) => {
    throw new AppError('input.invalid', `${path} cannot be read (${errorMessage(error).split(',')[0]}).`, {
      hint: 'Check the path and its permissions.',
      ...(fixes.length > 0 && { fixes }),
    })
  })

/** Throws AppError `input.invalid` if a file cannot be read, and `compose.invalid` if a file has errors. */
export async function readSource(options: Options, terminal: Terminal): Promise<StackSource> {
  const { cwd, homeDir } = terminal
  const folder = dirname(resolve(cwd, options.files[0] ?? '-'))
  const files: StackFile[] = []
  for (const name of options.files) {
    const path = resolve(cwd, name)
    files.push(
      name === '-'
        ? stackFileOf('(stdin).yml', await abortable(buffer(terminal.stdin), terminal.interrupt))
        : stackFileOf(relativePosixPath(folder, path), await readInputFile(path)),
    )
  }
  const env = await readVariables(options, terminal)
  const source = {
    files,
    compose: files.map(({ path }) => path),
    env,
    profiles: [],
    readsDotEnv: false,
    origin: { folder, home: homeDir },
  }

  // Load the stack once to find out which other files it references. Their paths can contain variables, so
  // they are only known after interpolation.
  let loaded = loadStack(source)
  files.push(...(await readMissingFiles(loaded.check, folder, files)))
  if (loaded.check.missingFiles.length > 0) loaded = loadStack(source)
  assertValid(loaded.problems, terminal)
  // The variables are saved in the stack's revision history, so pass on only the variables that the stack uses.
  const used = Object.entries(env).filter(([name]) => loaded.file?.read.variables.has(name))
  return { ...source, env: Object.fromEntries(used) }
}

async function readMissingFiles(
  { missingFiles }: StackCheck,
  folder: string,
  known: readonly StackFile[],
): Promise<StackFile[]> {
  const files: StackFile[] = []
  for (const { path } of missingFiles) {
    const clean = cleanPath(path)
    const key = isAbsolute(clean) && clean.startsWith(`${folder}/`) ? relativePosixPath(folder, clean) : clean
    if (![...known, ...files].some((file) => file.path === key))
      files.push(stackFileOf(key, await readInputFile(resolve(folder, path))))
  }
  return files
}

/** As in Compose, the shell environment overrides all env files, and later env files override earlier ones. */
export async function readVariables(
  { envFiles, verb }: Options,
  terminal: Terminal,
): Promise<Record<string, string>> {
  const shell = Object.fromEntries(
    Object.entries(terminal.env).flatMap(([name, value]) =>
      value === undefined ? [] : [[name, value] as const],
    ),
  )
  const problems = new Problems()
  const variables = { ...shell }
  for (const path of envFiles) {
    const bytes = await readInputFile(
      resolve(terminal.cwd, path),
      verb === 'up' ? [optionFix('keepEnv')] : [],
    )
    const text = decodeText(stackFileOf(path, bytes), problems)
    if (text === null) continue
    // If two env files set HOST, `URL=$HOST` in the second file must use that file's value. Read the file
    // once to find the variables that it redefines, then again without their earlier values.
    const redefined = readEnvFile(text, variables, new Problems())
    const inherited = Object.fromEntries(Object.entries(variables).filter(([name]) => !redefined.has(name)))
    Object.assign(
      variables,
      Object.fromEntries(readEnvFile(text, { ...inherited, ...shell }, problems)),
      shell,
    )
  }
  assertValid(problems.all, terminal)
  terminal.err(...problems.all.map(formatFinding))
  return variables
}

export function assertValid(problems: readonly ComposeProblem[], { err }: Terminal, fixes: Fix[] = []): void {
  if (!problems.some(({ severity }) => severity === 'error')) return
  err(...problems.map(formatFinding))
  throw new AppError('compose.invalid', 'The files have errors.', {
    hint: 'Nothing was changed.',
    details: { problems },
    ...(fixes.length > 0 && { fixes }),
  })
}
