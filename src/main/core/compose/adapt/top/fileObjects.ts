// Secrets and configs whose content stands in the file or in a variable: a stack reads them from files, or has them already.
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
        : [`It has the values of now: where ${[...filled].join(', ')} changes, change the file, too.`]),
      ...(open.size === 0
        ? []
        : [
            `As written stays ${[...open].join(', ')}: no value is known, or it may be a secret that was given beside the files. Write there what it stands for.`,
          ]),
    ].join(' '),
    switchable: false,
  })
  addFile(scene, path, text)
  dropKey(node, 'content')
  setKey(node, 'file', word(`./${path}`))
}

/** `$$`, `$A`, and `${A}` with whatever stands in it, also another variable. */
const variableUse = /\$(?:\$|[A-Za-z_]\w*|\{(?:[^{}]|\{[^{}]*\})*\})/g

/**
 * As Compose fills it in, since nobody does that in a file. What is given beside the files and may be a secret stays out of
 * them; that and what has no value stay as they are written. @returns the names of `filled`, and `open` as written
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
        : // Its name stands for what main does not show.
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
  const external = { id: 'external', label: `A ${what} that is in the swarm already` }
  const file = { id: 'file', label: `A file with the value of ${variableName}` }
  const path = freePath(scene, `${kind}/${namesFile(name)}`)
  const { way } = scene.tell({
    key: 'environment',
    effect: 'asked',
    title: (choice) =>
      choice.way === 'file'
        ? `The ${what} ${name} becomes the file ${path}`
        : `The ${what} ${name} becomes external`,
    reason: `A stack reads no ${what} from a variable.`,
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

/** As the Compose file writes it: `path`, or with a number where something is there. */
function freePath(scene: Scene, path: string): string {
  const isTaken = (each: string): boolean => scene.stack.files.has(fromTop(scene, each))
  if (!isTaken(path)) return path
  for (let count = 2; ; count++) if (!isTaken(`${path}_${count}`)) return `${path}_${count}`
}

function addFile(scene: Scene, written: string, text: string): void {
  const path = fromTop(scene, written)
  scene.stack.files.set(path, { path, text, encoding: 'utf8' })
}
