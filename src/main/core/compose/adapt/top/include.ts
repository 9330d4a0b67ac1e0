// `include`: the files that it names are merged, with their paths and variables as they had them.
import { isMap, isSeq, visit } from 'yaml'
import { mayBeSecret } from '../../../../../shared/access/mayBeSecret.ts'
import { dotEnvOf } from '../../load/loadFiles.ts'
import { substitute } from '../../load/template.ts'
import { folderOf, foldersOf, joined } from '../relativePaths.ts'
import type { Scene } from '../scene.ts'
import { dropKey, hasKey, pairOf, textsOf, valueOf } from '../yamlNodes.ts'

interface Inclusion {
  readonly paths: readonly string[]
  /** Where their relative paths begin. */
  readonly folder: string
  readonly envFiles: readonly string[]
}

/** @param base where the paths of the file that includes begin */
function inclusionsOf(value: unknown, base: string): readonly Inclusion[] {
  return (isSeq(value) ? value.items : [value]).flatMap((item) => {
    const pathsAt = (key: string): readonly string[] =>
      textsOf(isMap(item) ? valueOf(item, key) : null).map((path) => joined(base, path))
    const paths = isMap(item) ? pathsAt('path') : textsOf(item).map((path) => joined(base, path))
    const [first] = paths
    if (first === undefined) return []
    const folder = pathsAt('project_directory')[0] ?? folderOf(first)
    const hasOwn = isMap(item) && hasKey(item, 'env_file')
    // With /dev/null Compose reads none, not even .env.
    const own = pathsAt('env_file').filter((path) => path !== 'dev/null')
    return [{ paths, folder, envFiles: hasOwn ? own : [joined(folder, '.env')] }]
  })
}

/** As Compose does it: of several files the last one wins, and what the file that includes knows wins over all. */
function variablesFor({ file, stack }: Scene, envFiles: readonly string[]): ReadonlyMap<string, string> {
  const { files, source, included } = stack
  const own = envFiles.flatMap((path) => {
    const found = files.get(path)
    if (found === undefined) return []
    return [
      ...dotEnvOf({ ...source, files: [{ ...found, path: '.env' }], compose: ['.env'], readsDotEnv: true }),
    ]
  })
  return new Map([...own, ...(included.get(file.path)?.variables ?? [])])
}

/** A stack has one set of variables. What only an included file knew becomes its defaults, save what may be a secret. */
export function fillIncluded(scene: Scene): void {
  const { file, stack, node } = scene
  const how = stack.included.get(file.path)
  if (how === undefined) return
  const own = new Map([...how.variables].filter(([name]) => stack.lookup(name) === undefined))
  const filled = new Set<string>()
  const secret = new Set<string>()
  visit(file.document, {
    Scalar: (key, scalar) => {
      if (key === 'key' || typeof scalar.value !== 'string') return
      scalar.value = scalar.value.replace(variableUse, (written: string, braced?: string, bare?: string) => {
        const name = braced ?? bare ?? ''
        const value = own.get(name)
        if (value === undefined) return written
        const isSecret = mayBeSecret(name, value)
        ;(isSecret ? secret : filled).add(name)
        return isSecret ? written : withDefault(written, name, value)
      })
    },
  })
  const from = how.envFiles.join(', ')
  if (filled.size > 0) {
    scene.tell({
      key: 'variables',
      effect: 'changed',
      title: `The own variables of ${file.path} get their values as defaults: ${[...filled].join(', ')}`,
      reason: `It had them from ${from}. A stack has the same variables for all of its files.`,
      switchable: false,
    })
  }
  if (secret.size === 0) return
  stack.problems.push({
    severity: 'warning',
    code: 'adapt.includedVariables',
    message: `${file.path} had ${[...secret].join(', ')} from ${from}, which a stack does not read.`,
    hint: 'Give the values as variables of the stack: as they may be secret, they are not written into the file.',
    path: '',
    place: file.place(node),
  })
}

/** As a default, a value is read as what its place wants: a text, a number or yes and no. */
function withDefault(written: string, name: string, value: string): string {
  const isAlternative = /^\$\{\w+:?\+/.test(written)
  if (isAlternative || /[$}]/.test(value))
    return substitute(written, () => value).text.replaceAll('$', '$$$$')
  if (value !== '') return `\${${name}:-${value}}`
  // With a colon, what is empty counts as not given.
  return /^\$\{\w+:/.test(written) ? written : `\${${name}-}`
}

/** `$$` stands for a dollar, and begins no variable. */
const variableUse = /\$(?:\$|\{([A-Za-z_]\w*)[^{}]*\}|([A-Za-z_]\w*))/g

function noteMissing(scene: Scene, paths: readonly string[], envFiles: readonly string[]): void {
  const { file, node, stack } = scene
  const missing = envFiles.filter((path) => !stack.files.has(path))
  if (missing.length === 0) return
  stack.problems.push({
    severity: 'warning',
    code: 'adapt.includedEnvMissing',
    message: `${paths.join(', ')} ${paths.length === 1 ? 'has' : 'have'} variables from ${missing.join(', ')}, which is not there.`,
    hint: 'Add it beside the other files and adapt again, or give the variables.',
    path: 'include',
    place: file.place(pairOf(node, 'include')?.key),
  })
}

/** Files that are included are merged, after the file that includes them. */
export function adaptInclude(scene: Scene): void {
  const { node, file, stack } = scene
  if (!hasKey(node, 'include')) return
  const inclusions = inclusionsOf(valueOf(node, 'include'), foldersOf(scene)[0])
  const paths = [...new Set(inclusions.flatMap((each) => each.paths))]
  const missing = paths.filter((path) => !stack.files.has(path))
  scene.tell({
    key: 'include',
    effect: missing.length === 0 ? 'changed' : 'refused',
    title:
      missing.length === 0
        ? `include becomes ${paths.length === 1 ? 'a file that is' : `${paths.length} files that are`} merged: ${paths.join(', ')}`
        : `include goes: ${missing.join(', ')} ${missing.length === 1 ? 'is' : 'are'} not there`,
    reason: 'A stack file includes none; several files are merged.',
    hint: missing.length > 0 ? 'Add the missing files beside this one, and adapt again.' : '',
    switchable: false,
  })
  const at = stack.compose.indexOf(file.path)
  const fresh = paths.filter((path) => stack.files.has(path) && !stack.compose.includes(path))
  // After it: the folder of the first file is where relative paths begin, and what is included contradicts nothing.
  stack.compose.splice(at + 1, 0, ...fresh)
  for (const { paths: its, folder, envFiles } of inclusions) {
    noteMissing(
      scene,
      its,
      envFiles.filter((path) => path !== joined(folder, '.env')),
    )
    const variables = variablesFor(scene, envFiles)
    for (const path of its)
      if (fresh.includes(path)) stack.included.set(path, { folder, envFiles, variables })
  }
  dropKey(node, 'include')
}
