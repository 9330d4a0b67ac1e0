// Converts inline and variable-based secrets and configs. Stacks support only files and external objects.
import { mayBeSecret } from '../../../../../shared/access/mayBeSecret.ts'
import { dotEnvOf } from '../../load/loadFiles.ts'
import { substitute } from '../../load/template.ts'
import { fromTop } from '../namedFiles.ts'
import { namesFile } from '../names.ts'
import { foldersOf, led } from '../relativePaths.ts'
import type { Scene } from '../scene.ts'
import { dropKey, hasKey, setKey, textIn, word } from '../yamlNodes.ts'

export function adaptFileObject(scene: Scene, kind: 'secrets' | 'configs', name: string): void {
  leadFile(scene)
  if (hasKey(scene.node, 'content')) content(scene, kind, name)
  if (hasKey(scene.node, 'environment')) variable(scene, kind, name)
}

function leadFile(scene: Scene): void {
  const file = textIn(scene.node, 'file')
  const [from, to] = foldersOf(scene)
  if (file === null || from === to || led(file, from, to) === file) return
  setKey(scene.node, 'file', word(led(file, from, to)))
  scene.touch()
}

function content(scene: Scene, kind: 'secrets' | 'configs', name: string): void {
  const { node } = scene
  const { text, filled, open } = filledContent(scene, textIn(node, 'content') ?? '')
  const path = freePath(scene, `${kind}/${namesFile(name)}`)
  scene.tell({
    key: 'content',
    effect: 'changed',
    title: `content becomes the file ${path}`,
    reason: 'A stack reads configs from files.',
    hint: [
      ...(filled.size === 0
        ? []
        : [`The file contains the current values of ${[...filled].join(', ')}. Update it if they change.`]),
      ...(open.size === 0
        ? []
        : [
            `Not replaced: ${[...open].join(', ')}. The value is not set or may be a secret from the stack’s variables. Enter it in the file manually.`,
          ]),
    ].join(' '),
    switchable: false,
  })
  addFile(scene, path, text)
  dropKey(node, 'content')
  setKey(node, 'file', word(`./${path}`))
}

/** Matches `$$`, `$A` and `${A…}`, including one nested variable. */
const variableUse = /\$(?:\$|[A-Za-z_]\w*|\{(?:[^{}]|\{[^{}]*\})*\})/g

/**
 * Interpolates as Compose would, because config files are not interpolated at deploy time. Unset variables and
 * stack variables that may be secret are left as written and returned in `unresolved`.
 */
function filledContent(
  { stack }: Scene,
  content: string,
): { readonly text: string; readonly filled: ReadonlySet<string>; readonly open: ReadonlySet<string> } {
  const inFile = dotEnvOf(stack.source)
  const filled = new Set<string>()
  const open = new Set<string>()
  const text = content.replace(variableUse, (written) => {
    const { text: value, uses, faults } = substitute(written, stack.lookup)
    const isOpen = uses.some(({ name, fallback }) => {
      const known = stack.lookup(name)
      return known === undefined
        ? fallback === null
        : // The main process masks a hidden value as `${NAME}`.
          known === `\${${name}}` || (inFile.get(name) !== known && mayBeSecret(name, known))
    })
    const isNested = written.includes('{', 2)
    if (isOpen || isNested || faults.some(({ kind }) => kind !== 'foreign')) {
      open.add(written)
      return written
    }
    for (const { name } of uses) filled.add(name)
    return value
  })
  return { text, filled, open }
}

function variable(scene: Scene, kind: 'secrets' | 'configs', name: string): void {
  const { node, stack } = scene
  const variableName = textIn(node, 'environment') ?? ''
  const value = stack.source.env[variableName] ?? dotEnvOf(stack.source).get(variableName) ?? null
  const what = kind === 'secrets' ? 'secret' : 'config'
  const external = { id: 'external', label: `A ${what} that already exists in the swarm` }
  const file = { id: 'file', label: `A file with the value of ${variableName}` }
  const path = freePath(scene, `${kind}/${namesFile(name)}`)
  const { way } = scene.tell({
    key: 'environment',
    effect: 'asked',
    title: (choice) =>
      choice.way === 'file'
        ? `The ${what} ${name} becomes the file ${path}`
        : `The ${what} ${name} becomes external`,
    reason: `A stack cannot read a ${what} from a variable.`,
    hint: (choice) =>
      choice.way === 'file' ? '' : `Create the ${what} ${name} before the stack is deployed.`,
    switchable: false,
    ways: value === null ? [external] : [external, file],
    way: 'external',
  })
  dropKey(node, 'environment')
  if (way === 'file' && value !== null) {
    addFile(scene, path, value)
    setKey(node, 'file', word(`./${path}`))
  } else setKey(node, 'external', word('true'))
}

/** Appends a number if the file exists. The path is relative to the Compose file. */
function freePath(scene: Scene, path: string): string {
  const isTaken = (each: string): boolean => scene.stack.files.has(fromTop(scene, each))
  if (!isTaken(path)) return path
  for (let count = 2; ; count++) if (!isTaken(`${path}_${count}`)) return `${path}_${count}`
}

function addFile(scene: Scene, written: string, text: string): void {
  const path = fromTop(scene, written)
  scene.stack.files.set(path, { path, text, encoding: 'utf8' })
}
