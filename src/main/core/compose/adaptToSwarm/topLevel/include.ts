// Stack files do not support `include`, so the included files are added to the list of files to merge.
// Relative paths and variables in those files still resolve to the same values.
import { isMap, isSeq, visit } from 'yaml'
import { mayBeSecret } from '../../../../../shared/access/mayBeSecret.ts'
import { dotEnvOf } from '../../load/loadFiles.ts'
import { substitute } from '../../load/substituteVariables.ts'
import { folderOf, foldersOf, joinPath } from '../relativePaths.ts'
import type { RuleContext } from '../ruleContext.ts'
import { dropKey, hasKey, pairOf, textsOf, valueOf } from '../../../../../shared/yaml/yamlNodes.ts'

interface Inclusion {
  readonly paths: readonly string[]
  /** The base folder for relative paths in the included files. */
  readonly folder: string
  readonly envFiles: readonly string[]
}

/** Parses an `include` section. Its paths are resolved against the folder `base`. */
function parseInclusions(value: unknown, base: string): readonly Inclusion[] {
  return (isSeq(value) ? value.items : [value]).flatMap((item) => {
    const pathsAt = (key: string): readonly string[] =>
      textsOf(isMap(item) ? valueOf(item, key) : null).map((path) => joinPath(base, path))
    const paths = isMap(item) ? pathsAt('path') : textsOf(item).map((path) => joinPath(base, path))
    const [first] = paths
    if (first === undefined) return []
    const folder = pathsAt('project_directory')[0] ?? folderOf(first)
    const hasEnvFile = isMap(item) && hasKey(item, 'env_file')
    // `env_file: /dev/null` makes Compose skip all env files, including .env.
    const scoped = pathsAt('env_file').filter((path) => path !== 'dev/null')
    return [{ paths, folder, envFiles: hasEnvFile ? scoped : [joinPath(folder, '.env')] }]
  })
}

/**
 * As in Compose, later env files override earlier ones. The variables of the including file override all env
 * files.
 */
function variablesFor(
  { file, stack }: RuleContext,
  envFiles: readonly string[],
): ReadonlyMap<string, string> {
  const { files, source, included } = stack
  const scoped = envFiles.flatMap((path) => {
    const envFile = files.get(path)
    if (envFile === undefined) return []
    return [
      ...dotEnvOf({ ...source, files: [{ ...envFile, path: '.env' }], compose: ['.env'], readsDotEnv: true }),
    ]
  })
  return new Map([...scoped, ...(included.get(file.path)?.variables ?? [])])
}

/**
 * In Compose, an included file can have its own variables, but a stack has one set of variables for all
 * files. Each value is therefore written into the included file as a default: `${NAME:-value}`. Secrets are
 * skipped.
 */
export function inlineIncludedVariables(context: RuleContext): void {
  const { file, stack, node } = context
  const inclusion = stack.included.get(file.path)
  if (inclusion === undefined) return
  const scoped = new Map([...inclusion.variables].filter(([name]) => stack.lookup(name) === undefined))
  const inlinedNames = new Set<string>()
  const secretNames = new Set<string>()
  visit(file.document, {
    Scalar: (key, scalar) => {
      if (key === 'key' || typeof scalar.value !== 'string') return
      scalar.value = scalar.value.replace(variablePattern, (raw: string, braced?: string, bare?: string) => {
        const name = braced ?? bare ?? ''
        const value = scoped.get(name)
        if (value === undefined) return raw
        const isSecret = mayBeSecret(name, value)
        ;(isSecret ? secretNames : inlinedNames).add(name)
        return isSecret ? raw : withDefault(raw, name, value)
      })
    },
  })
  const from = inclusion.envFiles.join(', ')
  if (inlinedNames.size > 0) {
    context.propose({
      key: 'variables',
      effect: 'changed',
      title: `The values of these variables are written into ${file.path} as defaults: ${[...inlinedNames].join(', ')}`,
      reason: `The values come from ${from}. In a stack, an included file cannot have its own env file.`,
      switchable: false,
    })
  }
  if (secretNames.size === 0) return
  stack.problems.push({
    severity: 'warning',
    code: 'adapt.includedVariables',
    message: `${file.path} uses ${[...secretNames].join(', ')} from ${from}, but stacks do not read env files listed under “include”.`,
    hint: 'Set the values as stack variables. Swarmdeck does not write them to the stack file because they may contain secrets.',
    path: '',
    place: file.locate(node),
  })
}

/**
 * Rewrites a variable reference as `${NAME:-value}`. Inserting the plain value would not work for numbers and
 * booleans, because the loader converts only strings that contain a variable.
 */
function withDefault(raw: string, name: string, value: string): string {
  const isAlternative = /^\$\{\w+:?\+/.test(raw)
  if (isAlternative || /[$}]/.test(value)) return substitute(raw, () => value).text.replaceAll('$', '$$$$')
  if (value !== '') return `\${${name}:-${value}}`
  // Write an empty value as `${NAME-}`. Forms with a colon, such as `${NAME:-x}`, need no change, because
  // they already treat unset as empty.
  return /^\$\{\w+:/.test(raw) ? raw : `\${${name}-}`
}

/**
 * Matches `${NAME…}` and `$NAME`. Also matches the escape `$$`, so that `$$NAME` is not read as a variable.
 */
const variablePattern = /\$(?:\$|\{([A-Za-z_]\w*)[^{}]*\}|([A-Za-z_]\w*))/g

function warnMissingEnvFiles(
  context: RuleContext,
  paths: readonly string[],
  envFiles: readonly string[],
): void {
  const { file, node, stack } = context
  const missing = envFiles.filter((path) => !stack.files.has(path))
  if (missing.length === 0) return
  stack.problems.push({
    severity: 'warning',
    code: 'adapt.includedEnvMissing',
    message: `${paths.join(', ')} ${paths.length === 1 ? 'uses' : 'use'} variables from ${missing.join(', ')}, which could not be found.`,
    hint: 'Add the missing env files and adapt the stack again, or set the variables on the stack.',
    path: 'include',
    place: file.locate(pairOf(node, 'include')?.key),
  })
}

/** Adds included files to the merge list, after the including file. */
export function adaptInclude(context: RuleContext): void {
  const { node, file, stack } = context
  if (!hasKey(node, 'include')) return
  const inclusions = parseInclusions(valueOf(node, 'include'), foldersOf(context)[0])
  const paths = [...new Set(inclusions.flatMap((each) => each.paths))]
  const missing = paths.filter((path) => !stack.files.has(path))
  context.propose({
    key: 'include',
    effect: missing.length === 0 ? 'changed' : 'refused',
    title:
      missing.length === 0
        ? `The “include” section is removed, and ${paths.length === 1 ? 'its file is' : `its ${paths.length} files are`} merged into the stack: ${paths.join(', ')}`
        : `The “include” section is removed because ${missing.join(', ')} ${missing.length === 1 ? 'was' : 'were'} not found`,
    reason: 'Stack files do not support “include”, but several files can be merged.',
    hint: missing.length > 0 ? 'Add the missing files, then adapt the stack again.' : '',
    switchable: false,
  })
  const index = stack.compose.indexOf(file.path)
  const added = paths.filter((path) => stack.files.has(path) && !stack.compose.includes(path))
  // Included files must not come first, because relative paths are resolved against the first file's folder.
  stack.compose.splice(index + 1, 0, ...added)
  for (const { paths: includedPaths, folder, envFiles } of inclusions) {
    warnMissingEnvFiles(
      context,
      includedPaths,
      envFiles.filter((path) => path !== joinPath(folder, '.env')),
    )
    const variables = variablesFor(context, envFiles)
    for (const path of includedPaths)
      if (added.includes(path)) stack.included.set(path, { folder, envFiles, variables })
  }
  dropKey(node, 'include')
}
