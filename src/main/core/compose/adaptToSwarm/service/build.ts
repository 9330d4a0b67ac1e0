// Replaces `build` with an image name, because Swarm cannot build images. The build settings are returned so
// that the image can be built and pushed before the deploy. Variables are expanded in those settings, which
// go to the Docker API, but not in the adapted file.
import type { Adaptation } from '../../../../../shared/model/swarm/stack.ts'
import { substitute } from '../../load/substituteVariables.ts'
import type { Lookup } from '../../load/variables.ts'
import { toProjectPath } from '../referencedFiles.ts'
import { expandPath, definitionsOf, type RuleContext } from '../ruleContext.ts'
import {
  dropKey,
  hasKey,
  pairOf,
  plainOf,
  setKey,
  textIn,
  valueOf,
  plainScalar,
  type PlainValue,
} from '../../../../../shared/yaml/yamlNodes.ts'

/** Records the build context before `build` is removed. */
export function recordBuildContext({ node, service, stack }: RuleContext): void {
  if (!hasKey(node, 'build')) return
  const { context } = recordOf(plainOf(valueOf(node, 'build')))
  const recordedContext = stack.buildContexts.get(service ?? '')
  if (typeof context === 'string' || recordedContext === undefined) {
    const path = expandPath({ stack }, typeof context === 'string' ? context : '.')
    stack.buildContexts.set(service ?? '', toProjectPath({ stack }, path))
  }
}

export function adaptBuild(context: RuleContext): void {
  const { node, stack, service } = context
  if (!hasKey(node, 'build')) return
  // The image may be set in another file. The last file that sets it wins.
  const imageDefinition = definitionsOf(context).findLast(
    (definition) => (textIn(definition.node, 'image') ?? '') !== '',
  )
  const image = imageDefinition === undefined ? null : textIn(imageDefinition.node, 'image')
  const buildDefinitions = definitionsOf(context).filter((definition) => hasKey(definition.node, 'build'))
  const config = buildDefinitions
    .map((definition) => plainOf(valueOf(definition.node, 'build')))
    .reduce(mergeBuilds)
  const proposed = image ?? `${stack.stack}_${service ?? ''}:latest`.toLowerCase()
  const imageName = (text: string | null): string => (text ?? '').trim() || proposed
  const { on, text } = context.propose({
    key: 'build',
    effect: 'changed',
    title: (choice) => `The “build” section is replaced with the image ${choice.text ?? proposed}`,
    reason: 'Swarm does not build images. Each node pulls the image from a registry.',
    hint: `Start the image name with a registry that all nodes can reach, as in registry.example.com/shop/web:1.0. Then build and push the image.${describeIgnoredKeys(config)}`,
    switchable: image !== null && typeof config === 'string',
    text: proposed,
    build: (choice) => buildOf(config, imageName(choice.text), stack.lookup),
  })
  if (!on) return
  for (const definition of buildDefinitions) {
    if (definition === context) continue
    dropKey(definition.node, 'build')
    definition.markChanged()
  }
  const name = imageName(text)
  const pair = pairOf(node, 'build')
  if (imageDefinition === undefined && pair !== undefined) {
    // Turn the `build` entry into the `image` entry, so that it keeps its position in the file.
    pair.key = plainScalar('image')
    pair.value = plainScalar(name)
  } else {
    dropKey(node, 'build')
    if (name === image) return
    setKey(imageDefinition?.node ?? node, 'image', plainScalar(name))
    imageDefinition?.markChanged()
  }
}

/** Settings in `override` replace the settings in `base`, except for build arguments, which are combined. */
function mergeBuilds(base: PlainValue, override: PlainValue): PlainValue {
  const [before, after] = [recordOf(base), recordOf(override)]
  return { ...before, ...after, args: [...argList(before['args']), ...argList(after['args'])] }
}

const recordOf = (config: PlainValue): Readonly<Record<string, PlainValue>> =>
  typeof config === 'string' ? { context: config } : config === null || isList(config) ? {} : config

function argList(args: PlainValue = null): readonly PlainValue[] {
  if (args === null || typeof args === 'string') return []
  if (isList(args)) return args
  return Object.entries(args).map(([key, value]) => (typeof value === 'string' ? `${key}=${value}` : key))
}

const supportedBuildKeys = new Set(['context', 'dockerfile', 'dockerfile_inline', 'target', 'args'])

function describeIgnoredKeys(config: PlainValue): string {
  const others = Object.keys(recordOf(config)).filter(
    (key) => !supportedBuildKeys.has(key) && !key.startsWith('x-'),
  )
  return others.length === 0
    ? ''
    : ` Swarmdeck ignores these build options: ${others.join(', ')}. If you need them, run docker compose build on a computer that has the source files, then push the image.`
}

function buildOf(config: PlainValue, image: string, lookup: Lookup): Adaptation['build'] {
  const expand = (text: string): string => substitute(text, lookup).text
  const record = recordOf(config)
  const text = (key: string): string | null => {
    const value = record[key]
    return typeof value === 'string' ? expand(value) : null
  }
  const inline = text('dockerfile_inline')
  return {
    image: expand(image),
    context: text('context') ?? '.',
    // An inline Dockerfile gets a different file name, because the build context may contain a Dockerfile
    // too.
    dockerfile: inline === null ? (text('dockerfile') ?? 'Dockerfile') : 'Dockerfile.inline',
    ...(inline === null ? {} : { inline }),
    target: text('target'),
    args: argsOf(record['args'] ?? null, expand, lookup),
  }
}

/**
 * Accepts both `KEY: value` and `- KEY=value`. As in Compose, an argument without a value uses the variable of
 * the same name. If that is unset, the argument is omitted and the Dockerfile's default applies.
 */
function argsOf(
  config: PlainValue,
  expand: (text: string) => string,
  lookup: Lookup,
): Record<string, string> {
  if (config === null || typeof config === 'string') return {}
  const pairs = isList(config)
    ? config.filter((each) => typeof each === 'string').map((each) => expand(each).split(/=(.*)/s))
    : Object.entries(config).map(([key, value]) => [
        key,
        typeof value === 'string' ? expand(value) : undefined,
      ])
  return Object.fromEntries(
    pairs.flatMap(([key = '', value = lookup(key)]) =>
      key === '' || value === undefined ? [] : [[key, value]],
    ),
  )
}

const isList = (value: PlainValue): value is readonly PlainValue[] => Array.isArray(value)
