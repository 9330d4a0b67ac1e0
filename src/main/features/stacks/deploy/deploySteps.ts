// A deploy first derives all of its phases from the plan, without a request to Docker. Then `runPhases` runs them.
import type { StepStatus, StepTools } from '#core/actions/acceptedAction.ts'
import type { SiteGuard } from '#core/actions/siteCheckAfterDeploy.ts'
import type { Step, StepsSummary } from '#core/actions/steps.ts'
import { createBatchReader } from '#core/actions/watchServiceUpdate.ts'
import type { ObjectIds } from '#core/compose/convert/secretsAndConfigs.ts'
import { toProxySteps } from '../domains/proxySetupStep.ts'
import { fillVolume } from '../folders/updateFolder.ts'
import type { PendingPlan } from '../plan/pendingPlans.ts'
import type { DesiredObject } from '../model/desiredObjects.ts'
import type { Replacement } from '../plan/replacement.ts'
import type { StackActionTools } from '../plan/stackActionTools.ts'
import { orderSteps } from '../startOrder/orderSteps.ts'
import { createMigrationWait } from '../startOrder/waitForMigrations.ts'
import { applyObject, createNetwork } from './applyObjects.ts'
import { confirmSpecs, explainDownServices } from './confirmSpecs.ts'
import { createContainerFileSteps } from './containerFileSteps.ts'
import { describeOutcome, describeProgress, type DeployProgress } from './deployProgress.ts'
import { explainRemovals } from './explainRemovals.ts'
import { createFolderPhase } from './folderPhase.ts'
import { pruneBuilds } from './pruneBuilds.ts'
import type { DeployRecorder } from './recordDeploy.ts'
import { removeUnused } from './removeUnused.ts'
import { RequestLog } from './requestLog.ts'
import { runPhases, type Phase } from './runPhases.ts'
import {
  applyServiceStep,
  checkDependencyStep,
  checkUnchangedStep,
  removeServiceStep,
  waitForExitStep,
} from './serviceSteps.ts'
import { watchUnchangedServices } from './watchUnchangedServices.ts'

/** The state that the steps of one deploy share. */
export interface DeployRun extends DeployProgress {
  readonly pending: PendingPlan
  readonly tools: StackActionTools
  readonly callbacks: Partial<
    Pick<
      DeployRecorder,
      'onObject' | 'onCredentialsChange' | 'onService' | 'onFilesReverted' | 'saveFingerprints'
    >
  >
  readonly order: ReturnType<typeof orderSteps>
  /** Receives the IDs of new secrets and configs. */
  readonly ids: Record<keyof ObjectIds, Record<string, string>>
  readonly requests: RequestLog
  readonly read: ReturnType<typeof createBatchReader>
  readonly waitForMigrations: ReturnType<typeof createMigrationWait>
}

interface DeployOptions {
  /** IDs of the swarm's secrets and configs, by name. */
  readonly existingIds?: ObjectIds
  readonly callbacks?: DeployRun['callbacks']
  readonly siteGuard?: SiteGuard | undefined
}

/** Runs the deploy. After the first error, it sends no more requests and reports which changes were applied. */
export async function* runDeploySteps(
  pending: PendingPlan,
  tools: StackActionTools,
  stepTools: StepTools,
  signal: AbortSignal,
  { existingIds, callbacks = {}, siteGuard }: DeployOptions = {},
): AsyncGenerator<StepStatus> {
  const order = orderSteps(pending)
  const waitReasons = new Map<string, string>()
  const run: DeployRun = {
    pending,
    tools,
    callbacks,
    order,
    ids: { secrets: { ...existingIds?.secrets }, configs: { ...existingIds?.configs } },
    requests: new RequestLog(),
    read: createBatchReader(),
    waitForMigrations: createMigrationWait(pending, waitReasons),
    results: new Map(),
    waitReasons,
  }
  const conversion = pending.replacement?.start(pending, tools.logins)
  const { changed } = order
  const summary: StepsSummary = {
    now: () =>
      changed.length > 0 && run.unchangedResult === undefined ? describeProgress(changed, run) : null,
    done: () => describeOutcome(pending, changed, run),
    describeState: () =>
      `${conversion?.mayBeDown() ? 'The Compose project may be down; undo this deploy to start it again. ' : ''}${run.requests.summarize()}`,
  }
  let result: StepStatus
  try {
    result = yield* runPhases(listPhases(run, stepTools, conversion, siteGuard), summary, stepTools, signal)
  } finally {
    await callbacks.saveFingerprints?.()
  }
  yield result
}

/** @param conversion takes down the Compose project that this deploy replaces */
function listPhases(
  run: DeployRun,
  stepTools: StepTools,
  conversion: ReturnType<Replacement['start']> | undefined,
  siteGuard: SiteGuard | undefined,
): Phase[] {
  const { pending, tools, order, requests } = run
  const { plan, networks, objects, folders = [], fills = [] } = pending
  const [firstProxy, lastProxy] = toProxySteps(pending.proxySetup, tools)
  const files = createContainerFileSteps(run)
  const unchangedPoller = watchUnchangedServices(pending.services, tools.caller.ruleId !== undefined)
  const allServices = [...pending.services, ...order.prunedLast].map(({ name }) => name)
  const oneByOne = (steps: readonly Step[] = []) => steps.map((step) => ({ steps: [step] }))
  return [
    { steps: firstProxy },
    ...oneByOne(
      folders.map((folder) =>
        requests.step(`Create folder ${folder.path} on ${folder.node.hostname}`, (_, signal) =>
          tools.createMountFolder(folder, signal),
        ),
      ),
    ),
    ...oneByOne(conversion?.steps),
    // A project that was never stopped needs no return to Compose.
    { steps: [], explainFailure: () => (conversion?.mayBeDown() === false ? { undo: null } : {}) },
    { steps: order.replacedServers.map((each) => removeServiceStep(run, each)) },
    { steps: order.replacedServers.map(waitForExitStep) },
    {
      steps: networks.map((network) =>
        requests.step(`Create network ${network.name}`, (engine, signal) =>
          createNetwork(engine, network, plan.stack, signal),
        ),
      ),
    },
    { steps: objects.filter(({ verb }) => verb !== 'leave').map((each) => applyObjectStep(run, each)) },
    {
      steps: fills.map((each) =>
        requests.transfer(`Copy files into ${each.volume.name} on ${each.node.hostname}`, (signal) =>
          fillVolume(each, tools, signal),
        ),
      ),
    },
    createFolderPhase(run),
    ...files.phases,
    {
      steps: [
        ...order.unchanged.map((each) => order.inOrder(each.name, checkDependencyStep(run, each))),
        ...order.removedFirst.map((each) => order.inOrder(each.name, removeServiceStep(run, each))),
        ...order.changed.map((each) =>
          order.inOrder(each.name, files.afterHold(each.name, applyServiceStep(run, each))),
        ),
      ],
      // An error in this check must not replace the deploy's result.
      explainFailure: (failure) => explainDownServices(failure, stepTools).catch(() => ({})),
    },
    { steps: order.pruned.map((each) => order.afterDependencies(removeServiceStep(run, each))) },
    { steps: unchangedPoller === null ? [] : [checkUnchangedStep(run, unchangedPoller)] },
    { steps: lastProxy },
    ...(conversion ? [{ title: 'Check the ports and routes', check: conversion.verify }] : []),
    { check: (signal) => confirmSpecs(pending, stepTools, signal) },
    { check: siteGuard },
    {
      steps: order.prunedLast.map((each) => removeServiceStep(run, each)),
      // An old service with the same domain may have responded to the first check.
      guard: (signal) => tools.guardSites?.({ services: allServices, neverRollBack: true }, signal),
      explainFailure: (failure) => explainRemovals(run, failure),
    },
    { unused: 'images', remove: (signal) => pruneBuilds(pending, tools, stepTools, signal) },
    {
      unused: 'configs, secrets and volumes',
      remove: (signal) => removeUnused(pending, tools, stepTools, signal),
    },
  ]
}

function applyObjectStep({ pending, requests, ids, callbacks }: DeployRun, object: DesiredObject): Step {
  const { kind, name, verb } = object
  const verbLabel = verb === 'create' ? 'Create' : verb === 'update' ? 'Relabel' : 'Check'
  return requests.step(`${verbLabel} ${kind} ${name}`, async (engine, signal) => {
    const id = await applyObject(engine, object, pending.plan.stack, signal)
    ids[kind === 'secret' ? 'secrets' : 'configs'][name] = id
    callbacks.onObject?.(object, id)
    return verb === 'check' ? 'Value unchanged' : ''
  })
}
