// Swarm cannot build images, so `build` is replaced with the name of an image to build and push first.
// The file keeps its variables, but the reported build settings are interpolated for the Docker API.
import type { Adaptation } from '../../../../../shared/model/stack.ts'
import { substitute } from '../../load/template.ts'
import type { Lookup } from '../../load/variables.ts'
import { fromTop } from '../namedFiles.ts'
import { filledPath, partsOf, type Scene } from '../scene.ts'
import { dropKey, hasKey, pairOf, plainOf, setKey, textIn, valueOf, word, type Plain } from '../yamlNodes.ts'

/** Records the build context before `build` is removed. */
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
  // The image may be set in another file. The last file that sets it wins.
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
    reason: 'Swarm does not build images. Each node pulls the image from a registry.',
    hint: `Include a registry that all nodes can reach, such as registry.example.com/shop/web:1.0. Then build and push the image.${leftOut(given)}`,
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
    // Replace the key in place, so that the image stays at the top of the service.
    pair.key = word('image')
    pair.value = word(name)
  } else {
    dropKey(node, 'build')
    if (name === image) return
    setKey(naming?.node ?? node, 'image', word(name))
    naming?.touch()
  }
}

/** Later files override build settings and add to the arguments. */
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

/** The `build` keys that Swarmdeck supports. */
const known = new Set(['context', 'dockerfile', 'dockerfile_inline', 'target', 'args'])

function leftOut(given: Plain): string {
  const others = Object.keys(recordOf(given)).filter((key) => !known.has(key) && !key.startsWith('x-'))
  return others.length === 0
    ? ''
    : ` Building in Swarmdeck ignores ${others.join(', ')}. If you need these options, run docker compose build on a computer that has these files, and push the image from there.`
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
    // Use a distinct name, because the folder may also contain a Dockerfile.
    dockerfile: inline === null ? (text('dockerfile') ?? 'Dockerfile') : 'Dockerfile.inline',
    ...(inline === null ? {} : { inline }),
    target: text('target'),
    args: argsOf(record['args'] ?? null, filled, lookup),
  }
}

/**
 * Accepts both `KEY: value` and `- KEY=value`. As in Compose, an argument without a value uses the variable of
 * the same name. If that is unset, the argument is omitted and the Dockerfile's default applies.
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
