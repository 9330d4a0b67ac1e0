// Replaces `build` with an image, because Swarm cannot build. A project's builds move to its record.
import { UNBUILT_IMAGE, type ProjectBuild } from '../../../../../shared/compose/projectRecord.ts'
import {
  hasKey,
  pairOf,
  plainOf,
  plainScalar,
  setKey,
  textIn,
  valueOf,
  type PlainValue,
} from '../../../../../shared/yaml/yamlNodes.ts'
import { definitionsOf, dropEverywhere, expandVariables, imageOf, type RuleContext } from '../ruleContext.ts'
import { dropBuildSecrets, readBuildSecrets } from './buildSecrets.ts'

type BuildSection = Readonly<Record<string, PlainValue>>

/** Keys that Swarmdeck supports, or that do not change the image. */
const HARMLESS_KEYS =
  /^(context|dockerfile(_inline)?|target|args|secrets|cache_(from|to)|no_cache|pull|tags|provenance|sbom|x-.*)$/

/** Merges the service's `build` sections. Later files win, except that arguments and secrets are combined. */
export function buildSectionOf(context: RuleContext): BuildSection | null {
  const sections = definitionsOf(context).flatMap(({ node }) => {
    if (!hasKey(node, 'build')) return []
    const value = plainOf(valueOf(node, 'build'))
    const section: BuildSection =
      typeof value === 'string' ? { context: value } : value === null || isList(value) ? {} : value
    return [section]
  })
  if (sections.length === 0) return null
  const merged = Object.fromEntries(sections.flatMap((section) => Object.entries(section)))
  return {
    ...merged,
    args: sections.flatMap(({ args }) => listArguments(args)),
    secrets: sections.flatMap(({ secrets = null }) => (isList(secrets) ? secrets : [])),
  }
}

function listArguments(args: PlainValue = null): readonly PlainValue[] {
  if (args === null || typeof args === 'string') return []
  if (isList(args)) return args
  return Object.entries(args).map(([key, value]) => (typeof value === 'string' ? `${key}=${value}` : key))
}

const isList = (value: PlainValue): value is readonly PlainValue[] => Array.isArray(value)

/** Must run before any `build` or `image` is replaced. As in Compose, a service can use another's built image. */
export function recordBuild(context: RuleContext): void {
  const { stack, service } = context
  const withTag = (image: string) => (/[:@][^/]*$/.test(image) ? image : `${image}:latest`)
  const builders = [...stack.services.values()]
    .flatMap(([first]) => first ?? [])
    .filter(
      (each) => withTag(imageOf(each) || `${stack.stack}-${each.service}`) === withTag(imageOf(context)),
    )
  const section = [context, ...(stack.asProject ? builders : [])]
    .map(buildSectionOf)
    .find((each) => each !== null)
  if (section === undefined) return
  const read = (key: string) => (typeof section[key] === 'string' ? section[key] : undefined)
  const build: ProjectBuild = {
    context: (read('context') ?? '.').replace(/^\$(\{PWD\}|PWD\b)/, '.'),
    dockerfile: read('dockerfile') ?? 'Dockerfile',
    inline: read('dockerfile_inline'),
    target: read('target'),
    args: listArguments(section['args']).filter((each) => typeof each === 'string'),
    secrets: readBuildSecrets(context, section['secrets']),
  }
  stack.builds.set(service ?? '', build)
}

export function adaptBuild(context: RuleContext): void {
  const { stack, service } = context
  const having = (key: string) => definitionsOf(context).filter(({ node }) => hasKey(node, key))
  const build = stack.builds.get(service ?? '')
  const isBuilt = stack.asProject !== undefined && stack.project === undefined
  if (isBuilt) dropBuildSecrets(context)
  if (build === undefined || context !== (having('build')[0] ?? (isBuilt ? definitionsOf(context)[0] : null)))
    return
  const named = having('image').findLast(({ node }) => textIn(node, 'image'))
  if (named !== undefined && textIn(named.node, 'image') === UNBUILT_IMAGE) return
  const image = isBuilt
    ? UNBUILT_IMAGE
    : (textIn(named?.node ?? null, 'image') ?? `${stack.stack}_${service ?? ''}:latest`.toLowerCase())
  const ignored = Object.keys(buildSectionOf(context) ?? {}).filter((key) => !HARMLESS_KEYS.test(key))
  context.propose({
    key: 'build',
    effect: ignored.length > 0 ? 'refused' : 'changed',
    title: isBuilt
      ? `The image is built from ${expandVariables(context, build.context)}${ignored.length > 0 ? ` without these options: ${ignored.join(', ')}` : ''}`
      : `The “build” section is replaced with the image ${image}`,
    reason: `Swarm does not build images${isBuilt ? ', so Swarmdeck builds them before it deploys' : ''}.`,
    switchable: false,
  })
  const pair = pairOf(context.node, 'build')
  // Turn the `build` entry into the `image` entry, so that it keeps its position in the file.
  if (named === undefined && pair !== undefined && !hasKey(context.node, 'image'))
    pair.key = plainScalar('image')
  dropEverywhere(context, 'build')
  if (!isBuilt && named !== undefined) return
  const { node } = named ?? context
  const comment = isBuilt && node.flow !== true ? ' Swarmdeck builds this image' : null
  setKey(node, 'image', Object.assign(plainScalar(image), { comment }))
  named?.markChanged()
}
