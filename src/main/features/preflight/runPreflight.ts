// Gathers the facts about a proposed change, and runs every check on it.
import { withPath } from '#shared/util/json.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import { isSpecChange, type Proposal, type ProposedService } from '#core/actions/proposal.ts'
import { lookUpImage } from '#core/images/resolveImage.ts'
import { readMountedTasks, type MountedTask } from '../services/index.ts'
import { assessData, createAssessmentDeps, mayAffectData } from './data/assessDataLocation.ts'
import { assessNodeChange } from './data/assessNodeChange.ts'
import type { Facts, PreflightContext, PreflightProblem } from './check.ts'
import { CHECKS } from './checks.ts'

export interface PreflightResult extends Pick<Facts, 'assessments' | 'nodes'> {
  /** Includes the services that a node change affects. */
  readonly services: readonly ProposedService[]
  /** The problems that the change causes. */
  readonly problems: readonly PreflightProblem[]
  /** The problems that the services already have. These never refuse a change. */
  readonly existingProblems: readonly PreflightProblem[]
}

const LOOKUP_TIMEOUT_MS = 15_000

export async function runPreflight(proposal: Proposal, context: PreflightContext): Promise<PreflightResult> {
  const proposed = await Promise.all((proposal.services ?? []).map((each) => withLookup(each, context)))
  const { services, ...location } = await locateData({ ...proposal, services: proposed }, context)
  const facts = {
    replacedProject: proposal.replacedProject,
    ...context,
    ...location,
    managesData: proposal.managesData === true,
    managesStack: proposal.managesStack === true,
    mayCreateFolders: proposal.mayCreateFolders === true,
    skipsFiles: proposal.skipsFiles,
    removedIds: new Set(proposal.removedIds),
    projectServices: proposal.projectServices ?? [],
    leftOutMounts: proposal.projectServices ? undefined : context.leftOutMounts,
    checkNewMount: proposal.hasUntestedShares ? context.checkNewMount : undefined,
    readRunningTasks: createTaskReader(context),
  }
  const found = await runChecks(services, facts)
  const unchanged = (found.length === 0 ? [] : services)
    .filter(isSpecChange)
    .map(({ id, name, before }) => ({ id, name, before, after: before, restarts: false, lookup: null }))
  const baseline = await runChecks(unchanged, {
    ...facts,
    nodes: context.state.nodes,
    projectServices: [],
    leftOutMounts: undefined,
    assessments: [],
    hostPaths: undefined,
    isPreview: false,
  })
  const known = new Set(baseline.map(keyOf))
  return {
    services,
    ...location,
    problems: found.filter((each) => !known.has(keyOf(each))),
    existingProblems: found.flatMap((each) => (known.has(keyOf(each)) ? { ...each, harm: undefined } : [])),
  }
}

export async function createPreflightContext(
  { engine, tools, signal }: ActionContext,
  lastLocation: PreflightContext['lastLocation'] = () => null,
): Promise<PreflightContext> {
  return {
    engine,
    signal,
    state: await tools.clusterState(signal),
    isUnattended: tools.caller.ruleId !== undefined,
    isViewer: tools.caller.access?.role === 'viewer',
    lastLocation,
    leftOutMounts: tools.leftOutMounts,
    checkNewMount: (mount, each) => tools.checkNewMount(mount, each),
    nodeHost: (nodeId, each) => tools.nodeHost(nodeId, each),
    readVolumes: (names, nodeIds) => tools.findVolumes(names, nodeIds, signal),
    lookUpImage: async (image) =>
      lookUpImage(engine, image, await tools.logins(image), LOOKUP_TIMEOUT_MS, signal),
  }
}

/** Looks up a changed image. An update will take the image's platforms, but a rollback restores the saved ones. */
async function withLookup(service: ProposedService, context: PreflightContext): Promise<ProposedService> {
  const { before, after, isRollback = false } = service
  if (service.lookup !== undefined || (before !== null && imageOf(before) === imageOf(after))) return service
  const lookup = await context.lookUpImage(imageOf(after))
  if (isRollback || !lookup?.platforms) return { ...service, lookup }
  return {
    ...service,
    lookup,
    after: withPath(after, ['TaskTemplate', 'Placement', 'Platforms'], lookup.platforms),
  }
}

const keyOf = ({ code, item, message }: PreflightProblem): string => `${code} ${item} ${message}`

async function runChecks(services: readonly ProposedService[], facts: Facts): Promise<PreflightProblem[]> {
  if (services.length + facts.removedIds.size === 0 && facts.nodes === facts.state.nodes) return []
  return (await Promise.all(CHECKS.map(async (check) => check(services, facts)))).flat()
}

async function locateData(
  { services = [], node, managesData = false }: Proposal,
  context: PreflightContext,
): Promise<Pick<PreflightResult, 'services' | 'nodes' | 'assessments'>> {
  const { nodes } = context.state
  const changes = managesData ? [] : services.filter(isSpecChange).filter(mayAffectData)
  if (node === undefined && changes.length === 0) return { services, nodes, assessments: [] }
  if (node !== undefined) return assessNodeChange(node, managesData, nodes, context)
  const deps = createAssessmentDeps(changes, nodes, context)
  return { services, nodes, assessments: await assessData(changes, deps, context.signal) }
}

function createTaskReader({ engine, signal }: PreflightContext): Facts['readRunningTasks'] {
  const cache = new Map<string, Promise<MountedTask[]>>()
  return async ({ id }) => {
    if (id === null) return []
    const tasks =
      cache.get(id) ?? readMountedTasks(engine, { service: [id], 'desired-state': ['running'] }, signal)
    cache.set(id, tasks)
    return (await tasks).filter(({ state }) => state === 'running' || state === 'starting')
  }
}
