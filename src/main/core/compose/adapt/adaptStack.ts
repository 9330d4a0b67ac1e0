// Converts single-host Compose files to stack files and lists each change. Has no side effects.
import { isAlias, isMap, isNode, isScalar, visit, YAMLMap, type Pair } from 'yaml'
import type { ShareProfile } from '../../../../shared/model/share.ts'
import type { AdaptChoices, Adaptation, ComposeProblem, StackSource } from '../../../../shared/model/stack.ts'
import { variablesOf } from '../load/loadFiles.ts'
import { writeOutExtends } from './extendsService.ts'
import { serviceKeys, topKeys } from './keyFates.ts'
import { leadIncluded } from './relativePaths.ts'
import { placeTag, adaptResets, resetServices } from './resetTags.ts'
import { sceneOf, type Scene, type StackScene } from './scene.ts'
import { noteContext } from './service/build.ts'
import { pinToData } from './service/dataPlace.ts'
import { dropGone } from './service/gone.ts'
import { adaptMounts } from './service/mounts.ts'
import { adaptReach, noteSharer } from './service/reach.ts'
import { dropCovered } from './service/relativeBind.ts'
import { adaptResources } from './service/resources.ts'
import { adaptSettings } from './service/settings.ts'
import { adaptStartAndEnd, askForRestart, noteRunOnce } from './service/startAndEnd.ts'
import { adaptVolumesFrom } from './service/volumesFrom.ts'
import { adaptFileObject } from './top/fileObjects.ts'
import { adaptName, wrapServices } from './top/head.ts'
import { adaptInclude, fillIncluded } from './top/include.ts'
import { adaptNetwork } from './top/networks.ts'
import { adaptVersions } from './top/version.ts'
import { adaptVolume } from './top/volumes.ts'
import { yamlReader } from './yamlFile.ts'
import { keyOf, mapIn, dropKey, hasKey, textsOf, valueOf } from './yamlNodes.ts'

export interface Adapted {
  readonly adaptations: Adaptation[]
  /** The files with all enabled adaptations applied. Unaffected files keep their exact text. */
  readonly source: StackSource
  readonly problems: ComposeProblem[]
}

/**
 * Idempotent. Invalid YAML is left unchanged for validation to report.
 *
 * @param stack the stack name, used in image names and paths
 * @param choices the user's choices by adaptation ID
 * @param env variables for image names and build arguments, if the source does not have them all
 * @param shares saved shares to offer for volumes
 * @param nodes candidate nodes for placement, best first
 * @param managers the subset of `nodes` that are managers
 */
export function adaptStack(
  source: StackSource,
  stack: string,
  choices: AdaptChoices,
  env: StackSource['env'] = source.env,
  shares: readonly ShareProfile[] = [],
  nodes: readonly string[] = [],
  managers: readonly string[] = [],
): Adapted {
  const files = new Map(source.files.map((file) => [file.path, file]))
  const yaml = yamlReader(files)
  const main = source.compose.map(yaml).find((file) => file !== null)?.root ?? null
  if (main === null) return { adaptations: [], source, problems: [] }
  const adaptations: Adaptation[] = []
  const problems: ComposeProblem[] = []
  const compose = [...source.compose]
  const { lookup } = variablesOf({ ...source, env })
  try {
    adaptFiles({
      source,
      stack,
      choices,
      shares,
      lookup,
      adaptations,
      ids: new Set(),
      problems,
      files,
      yaml,
      main,
      compose,
      included: new Map(),
      services: new Map(),
      runOnce: new Set(),
      sharers: new Map(),
      contexts: new Map(),
      mounted: new Map(),
      nodes,
      managers,
      localVolumes: new Set(),
      isChanged: false,
    })
  } catch (error) {
    if (!(error instanceof RangeError)) throw error
    problems.push({
      severity: 'error',
      code: 'adapt.tooMuch',
      message: `The files cannot be adapted: ${error.message}`,
      hint: 'Replace the YAML aliases with their values.',
      path: '',
      place: null,
    })
    return { adaptations: [], source, problems }
  }
  return { adaptations, problems, source: { ...source, files: [...files.values()], compose } }
}

function adaptFiles(stack: StackScene): void {
  const files = mergedFiles(stack)
  const parts = files.flatMap(servicePartsOf)
  for (const part of parts) {
    writeOutExtends(part)
    leadIncluded(part)
  }
  for (const part of parts) adaptResets(part)
  for (const part of parts) {
    noteRunOnce(part)
    noteContext(part)
    noteSharer(part)
  }
  const left = new Set([...resetServices(parts), ...adaptProfiles(parts)])
  const staying = parts.filter(({ service }) => !left.has(service))
  for (const rule of [adaptVolumesFrom, dropCovered, adaptService]) for (const part of staying) rule(part)
  for (const file of files) adaptTop(file)
  adaptVersions(files, staying, stack.isChanged)
  // Skip the optional suggestions if the files are already Swarm-compatible: their author knows the defaults.
  if (!stack.isChanged) return
  pinToData(staying)
  for (const part of staying) askForRestart(part)
  putBack(parts, left)
  for (const { file } of files)
    stack.files.set(file.path, { path: file.path, text: file.text(), encoding: 'utf8' })
}

function adaptService(scene: Scene): void {
  adaptSettings(scene)
  adaptStartAndEnd(scene)
  adaptResources(scene)
  adaptReach(scene)
  adaptMounts(scene)
  dropGone(scene, serviceKeys)
}

const topRules: readonly (readonly [string, (scene: Scene, name: string) => void])[] = [
  ['networks', adaptNetwork],
  ['volumes', adaptVolume],
  ['secrets', (scene, name) => adaptFileObject(scene, 'secrets', name)],
  ['configs', (scene, name) => adaptFileObject(scene, 'configs', name)],
]

function adaptTop(top: Scene): void {
  dropGone(top, topKeys)
  for (const [kind, rule] of topRules) {
    for (const pair of mapIn(top.node, kind)?.items ?? []) {
      const name = keyOf(pair.key)
      if (name.startsWith('x-')) continue
      const given = isNode(pair.value) ? top.file.spelledOut(pair.value) : null
      const node = isMap(given) ? given : new YAMLMap()
      const scene = sceneOf(top.stack, top.file, {
        path: `${kind}.${name}`,
        service: null,
        node,
        key: pair.key,
      })
      rule(scene, name)
      if (scene.isChanged()) pair.value = node
    }
  }
}

// Stacks do not support profiles, so services with no enabled profile are removed from the files.

/** Returns the names of the removed services. Takes all files at once, because profiles add up across files. */
function adaptProfiles(parts: readonly Scene[]): ReadonlySet<string> {
  const byService = new Map<string, Set<string>>()
  for (const part of parts) {
    const name = part.service ?? ''
    byService.set(name, new Set([...(byService.get(name) ?? []), ...profilesOf(part)]))
  }
  const decided = new Map<string, boolean>()
  for (const part of parts) {
    for (const profile of profilesOf(part)) {
      if (decided.has(profile)) continue
      const members = [...byService].flatMap(([name, own]) => (own.has(profile) ? [name] : []))
      decided.set(profile, goesIn(part, profile, members.join(', ')))
    }
  }
  const left = new Set(
    [...byService].flatMap(([name, own]) =>
      own.size > 0 && ![...own].some((profile) => decided.get(profile) === true) ? [name] : [],
    ),
  )
  for (const { service, node, touch } of parts) {
    if (left.has(service ?? '') || !hasKey(node, 'profiles')) continue
    dropKey(node, 'profiles')
    // The profile may have been reported for another service, so this one may not be marked as changed yet.
    touch()
  }
  return left
}

const profilesOf = ({ node }: Scene): readonly string[] => textsOf(valueOf(node, 'profiles'))

function goesIn(scene: Scene, profile: string, services: string): boolean {
  const { profiles } = scene.stack.source
  const { way } = scene.tell({
    key: 'profiles',
    as: `profiles.${profile}`,
    effect: 'asked',
    title: (choice) =>
      choice.way === 'in'
        ? `The profile ${profile} is included: ${services}`
        : `The profile ${profile} is excluded: ${services}`,
    reason: 'Stacks do not support profiles. Every service in the file is deployed.',
    switchable: false,
    ways: [
      { id: 'out', label: 'Exclude its services' },
      { id: 'in', label: 'Include its services' },
    ],
    way: profiles.includes(profile) || profiles.includes('*') ? 'in' : 'out',
  })
  return way === 'in'
}

// Service definitions are copied out of each file, adapted, and written back only if they changed.

/** Applies the file-level rules and returns one context per file, in merge order. */
function mergedFiles(stack: StackScene): readonly Scene[] {
  const tops = new Map<string, Scene>()
  // Included files are inserted after the current file, so the loop visits them next.
  for (const path of stack.compose) {
    const file = stack.yaml(path)
    if (file === null || file.root === null || tops.has(path)) continue
    const top = sceneOf(stack, file, { path: '', service: null, node: file.root })
    tops.set(path, top)
    fillIncluded(top)
    wrapServices(top)
    adaptName(top)
    adaptInclude(top)
  }
  return [...tops.values()]
}

interface ServicePart extends Scene {
  readonly service: string
  /** The `services` mapping that contains this definition. */
  readonly services: YAMLMap
  readonly pair: Pair
}

/** Also registers each definition in `stack.services`, so that rules can find it. */
function servicePartsOf({ stack, file, node: root }: Scene): readonly ServicePart[] {
  const services = mapIn(root, 'services')
  if (services === null) return []
  return services.items.flatMap((pair) => {
    const service = keyOf(pair.key)
    if (!isNode(pair.value) || service.startsWith('x-')) return []
    const said = file.spelledOut(pair.value)
    // `web: !reset null` counts as a definition, because it removes the service from earlier files.
    const node = !isMap(said) && placeTag(said) === '!reset' ? emptied() : said
    if (!isMap(node)) return []
    const at = { path: `services.${service}`, service, node, key: pair.key }
    const part = { ...sceneOf(stack, file, at), service, services, pair }
    stack.services.set(service, [...(stack.services.get(service) ?? []), part])
    return [part]
  })
}

function emptied(): YAMLMap {
  const node = new YAMLMap()
  node.tag = '!reset'
  return node
}

/** Unchanged services keep their original text, including aliases. */
function putBack(parts: readonly ServicePart[], left: ReadonlySet<string>): void {
  touchOrphans(parts, left)
  for (const { service, services, pair, node, isChanged } of parts) {
    if (left.has(service)) services.items = services.items.filter((each) => each !== pair)
    else if (isChanged()) {
      pair.value = node
      if (isScalar(pair.key)) delete pair.key.anchor
    }
  }
}

/** Changing or removing a service drops its anchors, so services that refer to them must be expanded too. */
function touchOrphans(parts: readonly ServicePart[], left: ReadonlySet<string>): void {
  const lost = new Set<string>()
  for (const { file, service, pair, touch, isChanged } of parts) {
    const anchors = new Set<string>()
    let needsLost = false
    const idOf = (name: string): string => `${file.path}#${name}`
    if (isNode(pair.value))
      visit(pair.value, {
        Node: (_, node) => {
          if (isAlias(node)) needsLost ||= lost.has(idOf(node.source))
          else if (node.anchor !== undefined) anchors.add(idOf(node.anchor))
        },
      })
    if (needsLost) touch()
    if (left.has(service) || isChanged()) for (const anchor of anchors) lost.add(anchor)
  }
}
