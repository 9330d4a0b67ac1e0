// The third phase of a plan: runs the preflight and the stack's own checks on the changes, and lists all findings.
import { posix } from 'node:path'
import { readProjectRecord } from '#shared/compose/projectRecord.ts'
import type { PlanFinding } from '#shared/model/swarm/stack.ts'
import { proxyNetwork } from '#shared/network/proxyService.ts'
import { FILE_CODES, listRisks, runPreflight, toPlanFindings } from '../../preflight/index.ts'
import { getAssignedPorts, planHostFolders, publishedPorts } from '../../services/index.ts'
import { findPortCycles } from '../startOrder/movePublishedPort.ts'
import { findLostEdits } from '../revisions/folderEdits.ts'
import { findOrderProblems } from '../startOrder/findOrderProblems.ts'
import type { StackChanges } from './compareStack.ts'
import type { PlanDeps, PlanOptions } from './createDeployPlan.ts'
import { describeUpdates } from './describeUpdates.ts'
import { findNetworkConflicts } from './findNetworkConflicts.ts'
import { findRetriedServices } from './findRetriedServices.ts'
import { findVirtualIpProblems } from './findVirtualIpProblems.ts'
import { listProjectServices } from './listProjectServices.ts'
import { lookUpImages } from '../model/lookUpImages.ts'
import type { ObservedSwarm } from './observeSwarm.ts'
import * as checks from './planChecks.ts'
import { toAddressPool } from './planNetworks.ts'
import { proposeDeploy } from './planServices.ts'

export async function checkChanges(
  changes: StackChanges,
  observed: ObservedSwarm,
  deps: PlanDeps,
  options: PlanOptions,
) {
  const { services, items, removed, keptOrphans } = changes
  const { engine, logins, imageCache, signal } = deps
  const context = { ...deps, state: observed.state }
  const proposal = proposeDeploy(services, items, removed)
  const projectServices = listProjectServices(changes, proposal, options, observed.liveRevisions)
  const { folders, findings: hostPaths } = await planHostFolders(proposal.services ?? [], {
    ...context,
    // A relative path names a folder on this computer. An empty folder on the node would hide that mistake.
    mayCreate:
      options.createFolders === true && !options.findings.some(({ code }) => code === 'compose.relativeBind'),
    retried: findRetriedServices(deps.history),
    existing: listLocalMounts(options),
  })
  const replaced = new Set([...services, ...removed].map(({ name }) => name))
  const remaining = observed.live.services.filter(({ name }) => !replaced.has(name))
  const checked = {
    ...proposal,
    projectServices,
    skipsFiles: options.skipsFiles === true,
  }
  const preflight = await runPreflight(checked, {
    ...context,
    // The deploy applies the stricter checks for rules.
    isUnattended: false,
    isPreview: options.isUnattended !== true,
    isRevert: options.rollbackTarget !== undefined,
    hostPaths,
    portHolders: observed.inspection.holders,
    readVolumes: async () => observed.inspection.volumes,
    lookUpImage: async (image) =>
      (await lookUpImages(engine, [image], logins, signal, imageCache)).get(image) ?? null,
    replacedProject: options.replacedProject,
    newNetworks: changes.networks.desired.map(toAddressPool),
    otherPorts: [
      ...remaining.flatMap(({ name, spec }) => publishedPorts(name, spec)),
      ...remaining.flatMap(({ name, spec, endpointPorts }) => getAssignedPorts(name, spec, endpointPorts)),
      ...services.flatMap(({ name, spec, live }) => getAssignedPorts(name, spec, live?.endpointPorts)),
    ],
  })
  return {
    ...listRisks(preflight.problems),
    folders,
    projectServices: projectServices.map((each) => ({
      ...each,
      copies: preflight.problems.flatMap(({ item, copy }) => (item === each.name && copy) || []),
      hadFilesAtRisk: preflight.problems.some(
        ({ code, item, harm }) => FILE_CODES.includes(code) && item === each.name && harm,
      ),
    })),
    findings: [
      ...listFindings(changes, observed, preflight, options),
      ...(options.rollbackTarget ? [] : findLostEdits(items, observed.liveRevisions, options)),
      ...options.findings,
      ...describeUpdates(services, { ...observed, images: changes.images }),
      ...checks.findOrphanedServices(keptOrphans, options.prune),
    ],
  }
}

/** On a local Engine, the node's paths are the ones that were just read from the project's folder. */
const listLocalMounts = ({ source, listings = {} }: PlanOptions): string[] =>
  readProjectRecord(source)?.local === true
    ? Object.keys(listings).map((path) => posix.resolve(source.origin?.folder ?? '/', path))
    : []

/** The plan shows the findings of one severity in this order. */
function listFindings(
  { services, localBuilds, findings }: StackChanges,
  { requests, live, liveRevisions, state, nodes, inspection, ...observed }: ObservedSwarm,
  { problems, existingProblems }: Awaited<ReturnType<typeof runPreflight>>,
  { stack, file, replacedProject, setsUpProxy }: PlanOptions,
): PlanFinding[] {
  const items = services.map(({ item }) => item)
  const unchanged = new Set(items.flatMap(({ name, verb }) => (verb === 'leave' ? name : [])))
  // Only for checks whose result cannot be caused by a change to another service.
  const markUnrelated = (each: PlanFinding): PlanFinding =>
    (each.kind ?? 'service') === 'service' && unchanged.has(each.item ?? '')
      ? { ...each, isUnrelated: true }
      : each
  return [
    ...findNetworkConflicts(requests, {
      stack,
      live: live.networks,
      localNetworks: inspection.localNetworks,
      managerId: state.info?.nodeId,
      nodes,
      replacedProject,
    }).filter(
      ({ code, item }) => !(setsUpProxy && code === 'plan.networkMissing' && item === proxyNetwork.name),
    ),
    ...checks.findMissingExternals(requests, live),
    ...checks.findLongNames(requests),
    ...checks.findNameConflicts(services, stack),
    ...checks.findModeChanges(services),
    ...observed.built.findings,
    ...findings.objects,
    ...toPlanFindings(problems),
    ...toPlanFindings(existingProblems).map(markUnrelated),
    ...findPortCycles(services),
    ...findOrderProblems(services),
    ...findings.migrations,
    ...findVirtualIpProblems(services, stack, state),
    ...checks.findSharedNames(services, stack, live),
    ...checks.findUncheckedBuilds(services, localBuilds),
    ...checks.findKeptCredentials(services),
    ...checks.findIgnoredSecurityOptions(services, file, nodes).map(markUnrelated),
    ...findings.keptImages,
    ...observed.findings.held,
    ...observed.findings.passwords,
    ...checks.findCronjobLabels(services, state).map(markUnrelated),
    ...findings.volumes.map(markUnrelated),
    ...findings.movedTags,
    ...findings.volumeFiles,
    ...checks.findOlderObjects(items, live, stack),
    ...checks.findDrift(liveRevisions, services),
    ...observed.findings.scaled,
  ]
}
