// Translates a Compose project into a stack file, and lists each change. The project is resolved first, so that each
// rule handles one difference between Compose and Swarm, on one definition. Has no side effects.
import { isDeepStrictEqual } from 'node:util'
import { isMap, YAMLMap } from 'yaml'
import { readProjectRecord, TRANSLATOR_VERSION, type ProjectRecord } from '#shared/compose/projectRecord.ts'
import type { Adaptation, ComposeProblem, StackSource } from '#shared/model/swarm/stack.ts'
import { keyOf, mapIn, textIn } from '#shared/yaml/yamlNodes.ts'
import { variablesOf } from '../load/loadFiles.ts'
import { formatProject } from '../resolve/formatProject.ts'
import { ProjectFiles } from '../resolve/projectReader.ts'
import { findProjectName, resolveProject } from '../resolve/resolveProject.ts'
import { readDeployedProject } from './deployedProject.ts'
import { serviceKeySupport, topLevelKeySupport } from './keySupport.ts'
import {
  createRuleContext,
  expandVariables,
  type AdaptContext,
  type AdaptOptions,
  type RuleContext,
} from './ruleContext.ts'
import { keepConversion } from './service/adoptedConversion.ts'
import { keepAnonymousData } from './service/anonymousData.ts'
import { addBeforeCommands } from './service/beforeCommand.ts'
import { recordBuild } from './service/build.ts'
import { dropBuildSecrets } from './service/buildSecrets.ts'
import { labelBuiltDatabase, readStages } from './service/builtImage.ts'
import { addDataFolders } from './service/dataFolders.ts'
import { recordEmptiedMounts } from './service/emptiedMounts.ts'
import { ignoreUnsentModes } from './service/ignoredModes.ts'
import { keepFolders } from './service/keptFolders.ts'
import { moveFolderChoices } from './service/keptMount.ts'
import { adaptLifecycle, recordOneOffServices } from './service/lifecycle.ts'
import { adaptMounts, expandMounts } from './service/mounts.ts'
import { adaptNetworking } from './service/networking.ts'
import { adaptEndpoints, listContainerPorts } from './service/ports.ts'
import { recordBinds } from './service/relativeBind.ts'
import { adaptResources } from './service/resources.ts'
import { keepRunningPorts } from './service/runningPorts.ts'
import { keepRunningProject } from './service/runningProject.ts'
import { adaptSettings } from './service/settings.ts'
import { mayBeSetupService, proposeRestartPolicy } from './service/setupServices.ts'
import { adaptStartOrder } from './service/startOrder.ts'
import { adaptUnrunnable } from './service/unrunnable.ts'
import { dropNestedExtensions, dropUnsupportedKeys } from './service/unsupportedKeys.ts'
import { findUpstreams, proposeUpdateChoices, runsBroker } from './service/updateChoices.ts'
import { unquoteValues } from './service/values.ts'
import { adaptVolumesFrom } from './service/volumesFrom.ts'
import { adaptNetwork, keepNetworksAttachable } from './topLevel/networks.ts'
import { addPortRelay } from './topLevel/portRelay.ts'
import { chooseFiles, chooseProfiles, proposeBuildSettings, writeRecord } from './topLevel/project.ts'
import { separateNamedVolumes } from './topLevel/separateNamedVolumes.ts'
import { adaptFileObject } from './topLevel/secretsAndConfigs.ts'
import { adaptVolume } from './topLevel/volumes.ts'
import { takeSteps } from './service/preStart.ts'

export interface AdaptResult {
  readonly adaptations: Adaptation[]
  /** Its only Compose file has the path of the project's first file. */
  readonly source: StackSource
  readonly problems: ComposeProblem[]
  /** The project's own name, from COMPOSE_PROJECT_NAME or `name`. */
  readonly name: string | null
  /** The mounted folders whose files are needed, but are not in the source. */
  readonly unread?: AdaptContext['unread']
  /** The variables that the translation looked up. */
  readonly variables?: readonly string[]
}

/** Returns the source unchanged if its first file is not valid YAML, so that the loader can report the errors. */
export function adaptStack(source: StackSource, options: AdaptOptions): AdaptResult {
  const result = translate(source, options)
  // A project from Git keeps its variables anyway, and a merge would take a change of the lists for an edit.
  if (source.git || options.conversion) return result
  const text = result.source.files.find(({ path }) => path === source.compose[0])?.text ?? ''
  const remaining = ['PWD', 'HOME', 'COMPOSE_PROJECT_NAME', ...(text.match(/(?<=\$\{?)\w+/g) ?? [])]
  const { lookup } = variablesOf({ ...source, env: options.env ?? source.env })
  const droppedBefore = (options.deployed && readProjectRecord(options.deployed)?.dropped) ?? []
  const names = (result.variables ?? []).filter(
    (name) => !remaining.includes(name) && (lookup(name) !== undefined || droppedBefore.includes(name)),
  )
  if (names.length === 0) return result
  const findNeeded = (unset: string[]): string[] => {
    if (isDeepStrictEqual(translate(source, options, { unset }).source.files, result.source.files)) return []
    const half = unset.length >> 1
    return half === 0 ? unset : [unset.slice(0, half), unset.slice(half)].flatMap(findNeeded)
  }
  const expanded = findNeeded(names)
  return translate(source, options, { expanded, dropped: names.filter((name) => !expanded.includes(name)) })
}

/** @param unset the variables to treat as if they had no value */
function translate(
  source: StackSource,
  options: AdaptOptions,
  {
    unset = [],
    expanded = [],
    dropped = [],
  }: Partial<Record<'unset' | 'expanded' | 'dropped', string[]>> = {},
): AdaptResult {
  const { stack: name, conversion, deployed, env = source.env } = options
  const files = new Map(source.files.map((file) => [file.path, file]))
  const projectFiles = ProjectFiles.of(source)
  const first = projectFiles.parse(source.compose[0] ?? '')
  if (!first?.root || first.hasUnknownAlias) return { adaptations: [], source, problems: [], name: null }

  const own = variablesOf({ ...source, env }, { variables: {} })
  const builtIn = {
    COMPOSE_PROJECT_NAME: conversion?.name ?? name,
    ...(own.lookup('PWD') === undefined && { PWD: conversion?.folder ?? '.' }),
  }
  const variables = Object.fromEntries(
    Object.entries(builtIn).filter(([key]) =>
      source.files.some(({ text }) => text.includes(`$${key}`) || text.includes(`\${${key}`)),
    ),
  )
  const { lookup: lookupAll, substitute, referenced } = variablesOf({ ...source, env }, { variables })
  const lookup: typeof lookupAll = (key) => (unset.includes(key) ? undefined : lookupAll(key))
  const log = { choices: { ...options.choices }, adaptations: [], notes: [], locate: () => null }
  const project = resolveProject(projectFiles, chooseFiles(log, source.compose, options), lookup)
  if (project.root.items.length === 0)
    return { adaptations: [], source, problems: [...project.problems], name: null }
  const compose = [...new Set([...source.compose, ...project.composeFiles])]
  const { source: sent, ignoredModes } = ignoreUnsentModes(source, compose, deployed)
  const stack: AdaptContext = {
    ...log,
    source: sent,
    name,
    origin: conversion ? 'conversion' : source.git ? 'git' : source.origin ? 'folder' : 'files',
    isLocal: options.isLocal ?? false,
    keepsDatabasePorts: options.keepsDatabasePorts ?? false,
    shares: options.shares ?? [],
    conversion,
    deployed: deployed && !conversion ? readDeployedProject(deployed) : null,
    earlier: options.earlier ?? [],
    lookup,
    substitute,
    locate: project.locate,
    problems: [...project.problems, ...(options.problems ?? [])],
    files,
    root: project.root,
    compose,
    services: new Map(),
    runOnce: new Set(),
    builds: new Map(),
    relayedPorts: [],
    binds: new Map(),
    targets: new Map(),
    listensOn: {},
    upstreams: {},
    mountRecord: { leftOut: {}, sources: {}, folders: {}, undecidedFolders: [], emptied: {}, ignoredModes },
    unread: new Map(),
    mounted: new Map(),
  }
  const top = createRuleContext(stack, { path: '', service: null, node: stack.root })
  dropNestedExtensions(stack.root)
  unquoteValues(stack.root)
  const alwaysPulled = (mapIn(stack.root, 'services')?.items ?? []).flatMap(({ key, value }) =>
    isMap(value) && expandVariables(top, textIn(value, 'pull_policy') ?? '') === 'always' ? keyOf(key) : [],
  )
  const steps = translateServices(top)
  translateTopLevel(top)
  addBeforeCommands(top, steps)
  addPortRelay(stack)
  recordProject(top, { variables, alwaysPulled, expanded, dropped })

  const { adaptations, problems, unread } = stack
  const projectName = findProjectName(projectFiles, source.compose, own.lookup)
  const text = formatProject(first, stack.root)
  files.set(first.path, { path: first.path, text, encoding: 'utf8' })
  const translated = { ...sent, files: [...files.values()], compose: [first.path] }
  return { adaptations, problems, name: projectName, unread, variables: [...referenced], source: translated }
}

/** Returns the `pre_start` steps of each service. */
function translateServices(top: RuleContext): Map<RuleContext, RuleContext[]> {
  const { stack } = top
  const section = mapIn(top.node, 'services') ?? new YAMLMap()
  for (const { key, value: node } of section.items) {
    const service = keyOf(key)
    if (isMap(node))
      stack.services.set(
        service,
        createRuleContext(stack, { path: `services.${service}`, service, node, key }),
      )
  }
  chooseProfiles(top)
  const listServices = () => section.items.flatMap(({ key }) => stack.services.get(keyOf(key)) ?? [])
  const omitted = listServices().flatMap((each) => (adaptUnrunnable(each) ? (each.service ?? []) : []))
  section.items = section.items.filter(({ key }) => !omitted.includes(keyOf(key)))
  const services = listServices()
  const apply = (...rules: ((service: RuleContext) => void)[]) => {
    for (const rule of rules) for (const service of services) rule(service)
  }

  for (const service of stack.services.values()) recordOneOffServices(service)
  const steps = new Map(services.map((each) => [each, takeSteps(each)]))
  apply(recordBuild, keepConversion)
  if (!stack.conversion) dropBuildSecrets(stack)
  adaptStartOrder(services, omitted)
  for (const each of services) stack.listensOn[each.service ?? ''] = listContainerPorts(each)
  const possibleSetup = services.filter(mayBeSetupService)
  apply(expandMounts, adaptVolumesFrom, recordBinds)
  if (!stack.conversion) Object.assign(stack.upstreams, findUpstreams(services))
  addDataFolders(stack)
  moveFolderChoices(stack)
  separateNamedVolumes(stack)
  recordEmptiedMounts(stack)
  apply(keepRunningProject, adaptService, keepAnonymousData, keepFolders)
  if (stack.conversion || stack.deployed?.isConverted) apply(keepRunningPorts)
  apply(labelBuiltDatabase)
  adaptEndpoints(services)
  apply(proposeUpdateChoices)
  keepNetworksAttachable(top, services)
  apply((service) => proposeRestartPolicy(service, possibleSetup.includes(service)))
  return steps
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

function translateTopLevel(top: RuleContext): void {
  dropUnsupportedKeys(top, topLevelKeySupport)
  for (const [kind, rule] of topLevelRules) {
    for (const pair of mapIn(top.node, kind)?.items ?? []) {
      const { key, value } = pair
      const node = isMap(value) ? value : new YAMLMap()
      rule(
        createRuleContext(top.stack, { path: `${kind}.${keyOf(key)}`, service: null, node, key }),
        keyOf(key),
      )
      if (node.items.length > 0) pair.value = node
    }
  }
}

function recordProject(
  top: RuleContext,
  { alwaysPulled, ...variables }: Pick<ProjectRecord, 'variables' | 'expanded' | 'dropped' | 'alwaysPulled'>,
): void {
  const { origin, isLocal, conversion, source, compose, choices, problems, notes, root, deployed } = top.stack
  const builds = conversion ? [] : [...top.stack.builds]
  if (builds.length > 0) proposeBuildSettings(top)
  writeRecord(root, {
    origin,
    translator: TRANSLATOR_VERSION,
    files: source.compose,
    included: compose.filter((path) => !source.compose.includes(path)),
    local: isLocal,
    choices,
    ...variables,
    notes: [
      ...notes,
      ...problems.map(({ severity, code, message, hint, place }) => ({
        severity,
        code: code.replace(/^\w+\./, ''),
        message,
        hint,
        ...(severity === 'error' && place !== null && { place }),
      })),
    ],
    ...top.stack.mountRecord,
    listensOn: top.stack.listensOn,
    upstreams: top.stack.upstreams,
    builtBrokers: builds.flatMap(([key]) =>
      [top.stack.services.get(key) ?? []].flat().some(runsBroker) ? key : [],
    ),
    alwaysPulled,
    routes: {},
    imageChecks: [...top.stack.services].flatMap(([key, each]) =>
      !conversion && readStages(each)?.hasHealthCheck ? key : [],
    ),
    ...(deployed?.isConverted && { adopted: true }),
    builds: Object.fromEntries(builds),
  })
}
