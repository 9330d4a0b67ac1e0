// Replaces `build` with an image, because Swarm cannot build. A project's builds move to its record.
import { isMap, isSeq } from 'yaml'
import { describeContext, UNBUILT_IMAGE, type ProjectBuild } from '#shared/compose/projectRecord.ts'
import {
  dropKey,
  hasKey,
  keyOf,
  mapIn,
  pairOf,
  plainOf,
  plainScalar,
  setKey,
  textIn,
  textsOf,
  valueOf,
  type PlainValue,
} from '#shared/yaml/yamlNodes.ts'
import { expandVariables, imageOf, type RuleContext } from '../ruleContext.ts'
import { readBuildSecrets } from './buildSecrets.ts'
import { readStages } from './builtImage.ts'
import { readAsText } from './values.ts'

type BuildSection = Readonly<Record<string, PlainValue>>

/** Keys that Swarmdeck supports, or that do not change the image. */
const HARMLESS_KEYS =
  /^(context|dockerfile(_inline)?|target|args|secrets|cache_(from|to)|no_cache|pull|tags|provenance|sbom)$/

export function buildSectionOf({ node }: RuleContext): BuildSection | null {
  if (!hasKey(node, 'build')) return null
  const value = plainOf(valueOf(node, 'build'))
  return typeof value === 'string' ? { context: value } : value === null || isList(value) ? {} : value
}

function listArguments({ node }: RuleContext): string[] {
  const args = valueOf(mapIn(node, 'build'), 'args')
  if (!isMap(args)) return isSeq(args) ? [...textsOf(args)] : []
  return args.items.map(({ key, value }) => {
    const text = readAsText(value)
    return text === null ? keyOf(key) : `${keyOf(key)}=${text}`
  })
}

const isList = (value: PlainValue): value is readonly PlainValue[] => Array.isArray(value)

const withTag = (image: string) => (/[:@][^/]*$/.test(image) ? image : `${image}:latest`)

/** Returns the services whose build Compose would tag as `image`. */
const findBuilders = ({ stack }: RuleContext, image: string): RuleContext[] =>
  [...stack.services.values()].filter(
    (each) =>
      hasKey(each.node, 'build') &&
      withTag(imageOf(each) || `${stack.name}-${each.service}`) === withTag(image),
  )

/** Must run before any `build` or `image` is replaced. As in Compose, a service can use another's built image. */
export function recordBuild(context: RuleContext): void {
  const { stack, service } = context
  const builder = [context, ...findBuilders(context, imageOf(context))].find(({ node }) =>
    hasKey(node, 'build'),
  )
  const section = builder && buildSectionOf(builder)
  if (!section) return
  const read = (key: string) => (typeof section[key] === 'string' ? section[key] : undefined)
  const build: ProjectBuild = {
    context: (read('context') ?? '.').replace(/^\$(\{PWD\}|PWD\b)/, '.'),
    dockerfile: read('dockerfile') ?? 'Dockerfile',
    inline: read('dockerfile_inline'),
    target: read('target'),
    pull: read('pull'),
    noCache: read('no_cache'),
    args: listArguments(builder),
    secrets: readBuildSecrets(context, section['secrets']),
  }
  stack.builds.set(service ?? '', build)
  if (stack.conversion === undefined) refuseBuiltBase(context)
}

/** No image gets its name from the Compose file, so the build would fail, or use an old image of that name. */
function refuseBuiltBase(context: RuleContext): void {
  const bases = readStages(context)?.usedImages.filter((each) => withTag(each) !== withTag(imageOf(context)))
  const [base] = bases?.flatMap((image) => findBuilders(context, image)) ?? []
  if (base === undefined) return
  context.propose({
    key: 'build',
    idSuffix: 'base',
    effect: 'refused',
    title: ({ way }) =>
      `The build starts from ${way === 'accept' ? 'an existing image instead of the build' : 'the image'} of ${base.service}`,
    reason: 'Swarmdeck builds each image separately, under its own name.',
    hint: 'Make both images stages of one Dockerfile, and choose each stage with “target”.',
    switchable: false,
    ways: [
      { id: 'refuse', label: 'Not decided (blocks the deploy)' },
      { id: 'accept', label: 'Use the image of that name in its registry or on the node' },
    ],
    report: ({ way }) => [way === 'accept' ? 'warning' : 'error', 'unsupported'],
  })
}

export function adaptBuild(context: RuleContext): void {
  const { stack, service, node } = context
  const build = stack.builds.get(service ?? '')
  const isBuilt = stack.conversion === undefined
  const named = textIn(node, 'image') || undefined
  if (build === undefined || named === UNBUILT_IMAGE || !(isBuilt || hasKey(node, 'build'))) return
  const image = isBuilt ? UNBUILT_IMAGE : (named ?? `${stack.name}_${service ?? ''}:latest`.toLowerCase())
  const ignored = Object.keys(buildSectionOf(context) ?? {}).filter((key) => !HARMLESS_KEYS.test(key))
  context.propose({
    key: 'build',
    effect: ignored.length > 0 ? 'refused' : 'changed',
    title: isBuilt
      ? `The image is built from ${describeContext(expandVariables(context, build.context))}${ignored.length > 0 ? ` without these options: ${ignored.join(', ')}` : ''}`
      : `The “build” section is replaced with the image ${image}`,
    reason: `Swarm does not build images${isBuilt ? ', so Swarmdeck builds them before it deploys' : ''}.`,
    switchable: false,
  })
  const pair = pairOf(node, 'build')
  // Turn the `build` entry into the `image` entry, so that it keeps its position in the file.
  if (pair !== undefined && !hasKey(node, 'image')) pair.key = plainScalar('image')
  dropKey(node, 'build')
  const comment = isBuilt && node.flow !== true ? ' Swarmdeck builds this image' : null
  if (image !== named) setKey(node, 'image', Object.assign(plainScalar(image), { comment }))
}
