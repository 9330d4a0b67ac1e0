// `build`: Swarm pulls images and builds none, so the service gets the name of one that is built and pushed before. The file
// keeps its variables; what is told for the build has them filled in, since an engine knows none.
import type { Adaptation } from '../../../../../shared/model/stack.ts'
import { substitute } from '../../load/template.ts'
import type { Lookup } from '../../load/variables.ts'
import { fromTop } from '../namedFiles.ts'
import { filledPath, partsOf, type Scene } from '../scene.ts'
import { dropKey, hasKey, pairOf, plainOf, setKey, textIn, valueOf, word, type Plain } from '../yamlNodes.ts'

/** Remembers what the service’s image is built from: `build` itself goes. */
export function noteContext({ node, service, stack }: Scene): void {
  if (!hasKey(node, 'build')) return
  const { context } = recordOf(plainOf(valueOf(node, 'build')))
  const known = stack.contexts.get(service ?? '')
  if (typeof context === 'string' || known === undefined) {
    const path = filledPath({ stack }, typeof context === 'string' ? context : '.')
    stack.contexts.set(service ?? '', fromTop({ stack }, path))
  }
}

export function build(scene: Scene): void {
  const { node, stack, service } = scene
  if (!hasKey(node, 'build')) return
  // Another of the merged files may name it; the last one that does wins.
  const naming = partsOf(scene).findLast((part) => (textIn(part.node, 'image') ?? '') !== '')
  const image = naming === undefined ? null : textIn(naming.node, 'image')
  const building = partsOf(scene).filter((part) => hasKey(part.node, 'build'))
  const given = building.map((part) => plainOf(valueOf(part.node, 'build'))).reduce(mergedBuild)
  const proposed = image ?? `${stack.stack}_${service ?? ''}:latest`.toLowerCase()
  const named = (text: string | null): string => (text ?? '').trim() || proposed
  const { on, text } = scene.tell({
    key: 'build',
    effect: 'changed',
    title: (choice) => `build becomes the image ${choice.text ?? proposed}`,
    reason: 'Swarm builds nothing: every node pulls the image from a registry.',
    hint: `Name it with the registry that all nodes reach, as in registry.example.com/shop/web:1.0; then build it and push it there.${leftOut(given)}`,
    switchable: image !== null && typeof given === 'string',
    text: proposed,
    build: (choice) => buildOf(given, named(choice.text), stack.lookup),
  })
  if (!on) return
  for (const part of building) {
    if (part === scene) continue
    dropKey(part.node, 'build')
    part.touch()
  }
  const name = named(text)
  const pair = pairOf(node, 'build')
  if (naming === undefined && pair !== undefined) {
    // In its place, so that the service still begins with what it runs.
    pair.key = word('image')
    pair.value = word(name)
  } else {
    dropKey(node, 'build')
    if (name === image) return
    setKey(naming?.node ?? node, 'image', word(name))
    naming?.touch()
  }
}

/** What later files say of the build wins, and adds to the arguments. */
function mergedBuild(base: Plain, over: Plain): Plain {
  const [before, after] = [recordOf(base), recordOf(over)]
  return { ...before, ...after, args: [...argList(before['args']), ...argList(after['args'])] }
}

const recordOf = (given: Plain): Readonly<Record<string, Plain>> =>
  typeof given === 'string' ? { context: given } : given === null || isList(given) ? {} : given

function argList(args: Plain = null): readonly Plain[] {
  if (args === null || typeof args === 'string') return []
  if (isList(args)) return args
  return Object.entries(args).map(([key, value]) => (typeof value === 'string' ? `${key}=${value}` : key))
}

/** Keys of `build` that building from here knows. */
const known = new Set(['context', 'dockerfile', 'dockerfile_inline', 'target', 'args'])

function leftOut(given: Plain): string {
  const others = Object.keys(recordOf(given)).filter((key) => !known.has(key) && !key.startsWith('x-'))
  return others.length === 0
    ? ''
    : ` A build from here leaves out ${others.join(', ')}: where that matters, run docker compose build on a machine with these files, and push the image from there.`
}

function buildOf(given: Plain, image: string, lookup: Lookup): Adaptation['build'] {
  const filled = (text: string): string => substitute(text, lookup).text
  const record = recordOf(given)
  const text = (key: string): string | null => {
    const value = record[key]
    return typeof value === 'string' ? filled(value) : null
  }
  const inline = text('dockerfile_inline')
  return {
    image: filled(image),
    context: text('context') ?? '.',
    // By a name of its own, as the folder may have a Dockerfile, too.
    dockerfile: inline === null ? (text('dockerfile') ?? 'Dockerfile') : 'Dockerfile.inline',
    ...(inline === null ? {} : { inline }),
    target: text('target'),
    args: argsOf(record['args'] ?? null, filled, lookup),
  }
}

/**
 * Of `KEY: value` and `- KEY=value` alike. One without a value has that of the variable of its name; where there is none it
 * is left out, as Compose does, and the Dockerfile's default holds.
 */
function argsOf(given: Plain, filled: (text: string) => string, lookup: Lookup): Record<string, string> {
  if (given === null || typeof given === 'string') return {}
  const pairs = isList(given)
    ? given.filter((each) => typeof each === 'string').map((each) => filled(each).split(/=(.*)/s))
    : Object.entries(given).map(([key, value]) => [
        key,
        typeof value === 'string' ? filled(value) : undefined,
      ])
  return Object.fromEntries(
    pairs.flatMap(([key = '', value = lookup(key)]) =>
      key === '' || value === undefined ? [] : [[key, value]],
    ),
  )
}

const isList = (value: Plain): value is readonly Plain[] => Array.isArray(value)
