// Converts single-host Compose files to stack files and lists each change. Has no side effects.
import { isAlias, isMap, isNode, isScalar, visit, YAMLMap, type Pair } from 'yaml'
import type { ShareProfile } from '../../../../shared/model/data/networkShare.ts'
import type {
  AdaptChoices,
  Adaptation,
  ComposeProblem,
  StackSource,
} from '../../../../shared/model/swarm/stack.ts'
import { TRANSLATOR_VERSION } from '../../../../shared/compose/projectRecord.ts'
import { variablesOf } from '../load/loadFiles.ts'
import { readDeployedProject } from './deployedProject.ts'
import { inlineExtends } from './extendsService.ts'
import { serviceKeySupport, topLevelKeySupport } from './keySupport.ts'
import { rebaseIncluded } from './relativePaths.ts'
import { getMergeTag, adaptResets, findResetServices } from './resetTags.ts'
import {
  createRuleContext,
  definitionsOf,
  expandVariables,
  type RuleContext,
  type AdaptContext,
} from './ruleContext.ts'
import { recordBuild } from './service/build.ts'
import { dropUnsupportedKeys } from './service/unsupportedKeys.ts'
import { adaptMounts } from './service/mounts.ts'
import { adaptNetworking, recordSharedNetwork } from './service/networking.ts'
import { dropOverriddenMounts, recordBinds } from './service/relativeBind.ts'
import { adaptResources } from './service/resources.ts'
import { adaptSettings } from './service/settings.ts'
import { adaptLifecycle, proposeRestartPolicy, recordOneOffServices } from './service/lifecycle.ts'
import { adaptVolumesFrom } from './service/volumesFrom.ts'
import { adaptFileObject } from './topLevel/secretsAndConfigs.ts'
import { adaptName, wrapServices } from './topLevel/nameAndLegacyFormat.ts'
import { adaptInclude, inlineIncludedVariables } from './topLevel/include.ts'
import { adaptNetwork } from './topLevel/networks.ts'
import { adaptVersions } from './topLevel/version.ts'
import { adaptVolume } from './topLevel/volumes.ts'
import { createYamlReader } from '../../../../shared/yaml/yamlFile.ts'
import { keyOf, mapIn, dropKey, hasKey, textIn, textsOf, valueOf } from '../../../../shared/yaml/yamlNodes.ts'
import { adaptEndpoints } from './service/ports.ts'
import { adaptStartOrder } from './service/startOrder.ts'
import { adaptUnrunnable } from './service/unrunnable.ts'
import { adaptOverride, proposeRegistry, writeRecord } from './topLevel/project.ts'
import { keepRunningProject } from './service/runningProject.ts'
import { keepRunningPorts } from './service/runningPorts.ts'
import { keepConversion } from './service/adoptedConversion.ts'
import { labelBuiltDatabase } from './service/builtImage.ts'
import { addPortRelay } from './topLevel/portRelay.ts'

export interface AdaptResult {
  readonly adaptations: Adaptation[]
  /** The files with all enabled adaptations applied. Unaffected files keep their exact text. */
  readonly source: StackSource
  readonly problems: ComposeProblem[]
  /** The project's own name, from COMPOSE_PROJECT_NAME or `name`. */
  readonly name: string | null
  /** The mounted folders whose files are needed, but are not in the source. */
  readonly unread?: AdaptContext['unread']
}

/**
 * This function is idempotent. It leaves invalid YAML unchanged, so that validation can report the errors.
 *
 * @param stack the stack name, used in image names and paths
 * @param choices the user's choices by adaptation ID
 * @param env the variables that rules can inspect. Pass this if `source.env` is
 * incomplete.
 * @param options.deployed the files of the stack's last revision
 * @param shares saved network shares that the user can choose as storage for volumes
 */
export function adaptStack(
  source: StackSource,
  stack: string,
  choices: AdaptChoices,
  env: StackSource['env'] = source.env,
  shares: readonly ShareProfile[] = [],
  {
    keepsDatabasePorts = false,
    project,
    asProject,
    deployed,
  }: Partial<Pick<AdaptContext, 'keepsDatabasePorts' | 'project' | 'asProject'>> & {
    readonly deployed?: StackSource | undefined
  } = {},
): AdaptResult {
  const files = new Map(source.files.map((file) => [file.path, file]))
  const yaml = createYamlReader(files)
  const main = source.compose.map(yaml).find((file) => file !== null)?.root ?? null
  if (main === null) return { adaptations: [], source, problems: [], name: null }
  const adaptations: Adaptation[] = []
  const problems: ComposeProblem[] = []
  const compose = [...source.compose]
  const unread: AdaptContext['unread'] = new Map()
  const own = variablesOf({ ...source, env }, asProject && { variables: {} })
  const writtenName =
    source.compose.flatMap((path) => textIn(yaml(path)?.root ?? null, 'name') ?? []).at(-1) ?? ''
  const name = own.lookup('COMPOSE_PROJECT_NAME') || own.substitute(writtenName, own.lookup).text || null
  const builtIn = {
    COMPOSE_PROJECT_NAME: project?.name ?? stack,
    ...(own.lookup('PWD') === undefined && { PWD: project?.folder ?? '.' }),
  }
  const variables = Object.fromEntries(
    Object.entries(builtIn).filter(([key]) =>
      source.files.some(({ text }) => text.includes(`$${key}`) || text.includes(`\${${key}`)),
    ),
  )
  const { lookup, substitute } = variablesOf({ ...source, env }, asProject && { variables })
  try {
    adaptFiles(
      {
        source,
        stack,
        choices: { ...choices },
        shares,
        lookup,
        substitute,
        asProject,
        notes: [],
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
        networkSharers: new Map(),
        builds: new Map(),
        relayedPorts: [],
        binds: new Map(),
        targets: new Map(),
        mountRecord: { leftOut: {}, sources: {} },
        unread,
        deployed: deployed && asProject && !project ? readDeployedProject(deployed) : null,
        mounted: new Map(),
        keepsDatabasePorts,
        project,
        isChanged: asProject !== undefined,
      },
      variables,
    )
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
    return { adaptations: [], source, problems, name }
  }
  return { adaptations, problems, name, unread, source: { ...source, files: [...files.values()], compose } }
}

function adaptFiles(stack: AdaptContext, variables: Record<string, string>): void {
  const files = prepareFiles(stack)
  const definitions = files.flatMap(collectServiceDefinitions)
  for (const definition of definitions) {
    inlineExtends(definition)
    rebaseIncluded(definition)
  }
  for (const definition of definitions) adaptResets(definition)
  const removed = new Set([...findResetServices(definitions), ...adaptProfiles(definitions)])
  const listServices = () =>
    definitions.filter((each) => !removed.has(each.service) && definitionsOf(each)[0] === each)
  const omitted = stack.asProject
    ? listServices()
        .filter(adaptUnrunnable)
        .map(({ service }) => service)
    : []
  for (const service of omitted) removed.add(service)
  const remaining = definitions.filter(({ service }) => !removed.has(service))
  for (const rule of [recordOneOffServices, recordSharedNetwork])
    for (const definition of definitions) rule(definition)
  for (const service of listServices()) recordBuild(service)
  for (const service of listServices()) keepConversion(service)
  if (stack.asProject) adaptStartOrder(listServices(), omitted)
  for (const rule of [adaptVolumesFrom, dropOverriddenMounts, recordBinds, keepRunningProject, adaptService])
    for (const definition of remaining) rule(definition)
  if (stack.project || stack.deployed?.isConverted)
    for (const service of listServices()) keepRunningPorts(service)
  if (stack.asProject) for (const service of listServices()) labelBuiltDatabase(service)
  if (stack.asProject) adaptEndpoints(listServices())
  for (const file of files) adaptTopLevel(file)
  adaptVersions(files, remaining, stack.isChanged)
  // If no rule changed anything, the files were already written for Swarm, so skip the optional suggestions
  // below.
  if (!stack.isChanged) return
  for (const definition of remaining) proposeRestartPolicy(definition)
  writeBackServices(definitions, removed)
  addPortRelay(stack)
  if (files[0] !== undefined) recordProject(files[0], variables)
  for (const { file } of files)
    stack.files.set(file.path, { path: file.path, text: file.text(), encoding: 'utf8' })
}

function recordProject(top: RuleContext, variables: Record<string, string>): void {
  const { asProject, project, source, choices, problems, notes, main, mountRecord, deployed } = top.stack
  if (asProject === undefined) return
  const builds = project ? [] : [...top.stack.builds]
  if (builds.length > 0) proposeRegistry(top)
  writeRecord(main, {
    origin: asProject.origin,
    translator: TRANSLATOR_VERSION,
    files: source.compose,
    local: asProject.isLocal,
    choices,
    variables,
    notes: [
      ...notes,
      ...problems.map(({ severity, code, message, hint }) => ({
        severity,
        code: code.replace('adapt.', ''),
        message,
        hint,
      })),
    ],
    ...mountRecord,
    ...(deployed?.isConverted && { adopted: true }),
    builds: Object.fromEntries(builds),
  })
}

function adaptService(context: RuleContext): void {
  adaptSettings(context)
  adaptLifecycle(context)
  adaptResources(context)
  adaptNetworking(context)
  adaptMounts(context)
  dropUnsupportedKeys(context, serviceKeySupport)
}

const topLevelRules: readonly (readonly [string, (context: RuleContext, name: string) => void])[] = [
  ['networks', adaptNetwork],
  ['volumes', adaptVolume],
  ['secrets', (context, name) => adaptFileObject(context, 'secrets', name)],
  ['configs', (context, name) => adaptFileObject(context, 'configs', name)],
]

function adaptTopLevel(top: RuleContext): void {
  dropUnsupportedKeys(top, topLevelKeySupport)
  for (const [kind, rule] of topLevelRules) {
    for (const pair of mapIn(top.node, kind)?.items ?? []) {
      const name = keyOf(pair.key)
      if (name.startsWith('x-')) continue
      const expanded = isNode(pair.value) ? top.file.expand(pair.value) : null
      const node = isMap(expanded) ? expanded : new YAMLMap()
      const context = createRuleContext(top.stack, top.file, {
        path: `${kind}.${name}`,
        service: null,
        node,
        key: pair.key,
      })
      rule(context, name)
      if (context.isChanged()) pair.value = node
    }
  }
}

// Stacks do not support profiles, so services with no enabled profile are removed from the files.

/**
 * Returns the names of the removed services. All files are processed together, because a service's profiles
 * are merged across files.
 */
function adaptProfiles(definitions: readonly RuleContext[]): ReadonlySet<string> {
  const byService = new Map<string, Set<string>>()
  for (const definition of definitions) {
    const name = definition.service ?? ''
    byService.set(name, new Set([...(byService.get(name) ?? []), ...profilesOf(definition)]))
  }
  const enabledByProfile = new Map<string, boolean>()
  for (const definition of definitions) {
    for (const profile of profilesOf(definition)) {
      if (enabledByProfile.has(profile)) continue
      const members = [...byService].flatMap(([name, serviceProfiles]) =>
        serviceProfiles.has(profile) ? [name] : [],
      )
      enabledByProfile.set(profile, isProfileEnabled(definition, profile, members))
    }
  }
  const removed = new Set(
    [...byService].flatMap(([name, serviceProfiles]) =>
      serviceProfiles.size > 0 &&
      ![...serviceProfiles].some((profile) => enabledByProfile.get(profile) === true)
        ? [name]
        : [],
    ),
  )
  for (const { service, node, markChanged } of definitions) {
    if (removed.has(service ?? '') || !hasKey(node, 'profiles')) continue
    dropKey(node, 'profiles')
    // `propose` marks only the first service of each profile as changed, so mark the other services here.
    markChanged()
  }
  return removed
}

const profilesOf = ({ node }: RuleContext): readonly string[] => textsOf(valueOf(node, 'profiles'))

function isProfileEnabled(context: RuleContext, profile: string, members: readonly string[]): boolean {
  const { source, asProject } = context.stack
  const fromVariable = asProject ? expandVariables(context, '$COMPOSE_PROFILES').split(/\s*,\s*/) : []
  const profiles = source.profiles.length > 0 ? source.profiles : fromVariable
  const services = members.join(', ')
  const isRunning = members.some((member) =>
    context.stack.project?.services.some(({ name }) => name === member),
  )
  const { way } = context.propose({
    key: 'profiles',
    id: `profiles.${profile}`,
    effect: 'asked',
    title: (choice) =>
      choice.way === 'in'
        ? `The profile ${profile} is included: ${services}`
        : `The profile ${profile} is excluded: ${services}`,
    reason: 'Its services are deployed only if the profile is included.',
    switchable: false,
    ways: [
      { id: 'out', label: 'Exclude its services' },
      { id: 'in', label: 'Include its services' },
    ],
    way: isRunning || profiles.includes(profile) || profiles.includes('*') ? 'in' : 'out',
  })
  return way === 'in'
}

// Service definitions are copied out of each file, adapted, and written back only if they changed.

/** Applies the rules that affect a whole file, such as `include`. Returns one context per file, in merge order. */
function prepareFiles(stack: AdaptContext): readonly RuleContext[] {
  const fileContexts = new Map<string, RuleContext>()
  // `adaptInclude` inserts included files into `stack.compose` after the current file, so they are visited next.
  for (const path of stack.compose) {
    const file = stack.yaml(path)
    if (file === null || file.root === null || fileContexts.has(path)) continue
    const top = createRuleContext(stack, file, { path: '', service: null, node: file.root })
    fileContexts.set(path, top)
    if (stack.asProject && fileContexts.size === 1) adaptOverride(top)
    inlineIncludedVariables(top)
    wrapServices(top)
    adaptName(top)
    adaptInclude(top)
  }
  return [...fileContexts.values()]
}

interface ServiceDefinition extends RuleContext {
  readonly service: string
  /** The `services` mapping that contains this definition. */
  readonly services: YAMLMap
  readonly pair: Pair
}

/** Returns the file's service definitions. Also adds them to `stack.services`, where the rules look them up. */
function collectServiceDefinitions({ stack, file, node: root }: RuleContext): readonly ServiceDefinition[] {
  const services = mapIn(root, 'services')
  if (services === null) return []
  return services.items.flatMap((pair) => {
    const service = keyOf(pair.key)
    if (!isNode(pair.value) || service.startsWith('x-')) return []
    const expanded = file.expand(pair.value)
    // Do not skip `web: !reset null`. It removes a service that an earlier file defined.
    const node = !isMap(expanded) && getMergeTag(expanded) === '!reset' ? createResetNode() : expanded
    if (!isMap(node)) return []
    const location = { path: `services.${service}`, service, node, key: pair.key }
    const definition = { ...createRuleContext(stack, file, location), service, services, pair }
    stack.services.set(service, [...(stack.services.get(service) ?? []), definition])
    return [definition]
  })
}

function createResetNode(): YAMLMap {
  const node = new YAMLMap()
  node.tag = '!reset'
  return node
}

/** Writes changed services back to their files. Other services keep their original text and YAML aliases. */
function writeBackServices(definitions: readonly ServiceDefinition[], removed: ReadonlySet<string>): void {
  markOrphanedAliases(definitions, removed)
  for (const { service, services, pair, node, isChanged } of definitions) {
    if (removed.has(service)) services.items = services.items.filter((each) => each !== pair)
    else if (isChanged()) {
      pair.value = node
      if (isScalar(pair.key)) delete pair.key.anchor
    }
  }
}

/**
 * If service A is changed or removed, its YAML anchors are lost, which breaks any alias to them in service B.
 * Marks B as changed too, so that its aliases are expanded when the file is written.
 */
function markOrphanedAliases(definitions: readonly ServiceDefinition[], removed: ReadonlySet<string>): void {
  const removedAnchors = new Set<string>()
  for (const { file, service, pair, markChanged, isChanged } of definitions) {
    const anchors = new Set<string>()
    let usesRemovedAnchor = false
    const idOf = (name: string): string => `${file.path}#${name}`
    if (isNode(pair.value))
      visit(pair.value, {
        Node: (_, node) => {
          if (isAlias(node)) usesRemovedAnchor ||= removedAnchors.has(idOf(node.source))
          else if (node.anchor !== undefined) anchors.add(idOf(node.anchor))
        },
      })
    if (usesRemovedAnchor) markChanged()
    if (removed.has(service) || isChanged()) for (const anchor of anchors) removedAnchors.add(anchor)
  }
}
