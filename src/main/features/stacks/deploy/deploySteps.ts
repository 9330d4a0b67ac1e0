// A deploy first derives all of its steps and their order from the plan, without a request to Docker. Then `runSteps`
// runs them. The steps within a phase run in parallel, as far as the services' start order and ports allow.
import type { StepStatus, StepTools } from '../../../core/actions/acceptedAction.ts'
import type { ActionTools } from '../../../core/actions/actionTools.ts'
import { withSiteGuard, type SiteGuard } from '../../../core/actions/siteCheckAfterDeploy.ts'
import { runSteps, type Step, type StepsSummary } from '../../../core/actions/steps.ts'
import { createBatchReader } from '../../../core/actions/watchServiceUpdate.ts'
import type { ObjectIds } from '../../../core/compose/convert/secretsAndConfigs.ts'
import { bindHelper } from '../folders/folderHelper.ts'
import { fillVolume, updateFolder } from '../folders/updateFolder.ts'
import type { PendingPlan } from '../plan/pendingPlans.ts'
import type { DesiredObject } from '../model/desiredObjects.ts'
import { orderSteps } from '../startOrder/orderSteps.ts'
import { createMigrationWait } from '../startOrder/waitForMigrations.ts'
import { applyObject, createNetwork } from './applyObjects.ts'
import { confirmSpecs } from './confirmSpecs.ts'
import { createContainerFileSteps } from './containerFileSteps.ts'
import { describeOutcome, describeProgress, type DeployProgress } from './deployProgress.ts'
import { withPruning } from './pruneLast.ts'
import type { DeployRecorder } from './recordDeploy.ts'
import { RequestLog } from './requestLog.ts'
import {
  applyServiceStep,
  checkDependencyStep,
  checkUnchangedStep,
  removeServiceStep,
  waitForExitStep,
} from './serviceSteps.ts'
import { watchUnchangedServices } from './watchUnchangedServices.ts'
import { withConversionCheck } from './withConversionCheck.ts'

/** The state that the steps of one deploy share. */
export interface DeployRun extends DeployProgress {
  readonly pending: PendingPlan
  readonly tools: Pick<ActionTools, 'logins' | 'nodeHost' | 'createMountFolder'> &
    Partial<Pick<ActionTools, 'caller' | 'guardSites'>>
  readonly callbacks: Partial<Pick<DeployRecorder, 'onObject' | 'onCredentialsChange' | 'onService'>>
  readonly order: ReturnType<typeof orderSteps>
  /** Receives the IDs of new secrets and configs. */
  readonly ids: Record<keyof ObjectIds, Record<string, string>>
  readonly requests: RequestLog
  readonly read: ReturnType<typeof createBatchReader>
  readonly waitForMigrations: ReturnType<typeof createMigrationWait>
}

/**
 * Runs the deploy. After the first error, it sends no more requests and reports which changes were applied.
 * @param existingIds IDs of the swarm's secrets and configs, by name
 * @param first the steps to run before all others, and those to run after them
 */
export function runDeploySteps(
  pending: PendingPlan,
  existingIds: ObjectIds,
  tools: DeployRun['tools'],
  stepTools: StepTools,
  signal: AbortSignal,
  callbacks: DeployRun['callbacks'] = {},
  [first, last]: readonly [readonly Step[], readonly Step[]] = [[], []],
  siteGuard?: SiteGuard,
): AsyncGenerator<StepStatus> {
  const order = orderSteps(pending)
  const waitReasons = new Map<string, string>()
  const run: DeployRun = {
    pending,
    tools,
    callbacks,
    order,
    ids: { secrets: { ...existingIds.secrets }, configs: { ...existingIds.configs } },
    requests: new RequestLog(),
    read: createBatchReader(),
    waitForMigrations: createMigrationWait(pending, waitReasons),
    results: new Map(),
    waitReasons,
  }
  const replacement = pending.replacement?.start(pending, tools.logins)
  const steps = inPhases([first, ...listPhases(run, replacement?.steps ?? []), last])
  const { changed } = order
  const summary: StepsSummary = {
    now: () =>
      changed.length > 0 && run.unchangedResult === undefined ? describeProgress(changed, run) : null,
    done: () => describeOutcome(pending, changed, run),
    describeState: () =>
      `${replacement?.mayBeDown() ? 'The Compose project may be down; undo this deploy to start it again. ' : ''}${run.requests.summarize()}`,
  }
  const updates = withConversionCheck(runSteps(steps, summary, stepTools, signal), replacement, signal)
  const checked = withSiteGuard(confirmSpecs(updates, pending, stepTools, signal), siteGuard, signal)
  return withPruning(checked, run, stepTools, signal)
}

/** @param takeDown the steps that stop a Compose project that this deploy replaces */
function listPhases(run: DeployRun, takeDown: readonly Step[]): Step[][] {
  const { pending, tools, order, requests } = run
  const { plan, networks, objects, folders = [], fills = [], folderUpdates = [] } = pending
  const files = createContainerFileSteps(run)
  const unchangedPoller = watchUnchangedServices(pending.services, tools.caller?.ruleId !== undefined)
  return [
    ...folders.map((folder) => [
      requests.step(`Create folder ${folder.path} on ${folder.node.hostname}`, (_, signal) =>
        tools.createMountFolder(folder, signal),
      ),
    ]),
    ...takeDown.map((step) => [step]),
    order.replacedServers.map((each) => removeServiceStep(run, each)),
    order.replacedServers.map(waitForExitStep),
    networks.map((network) =>
      requests.step(`Create network ${network.name}`, (engine, signal) =>
        createNetwork(engine, network, plan.stack, signal),
      ),
    ),
    objects.filter(({ verb }) => verb !== 'leave').map((each) => applyObjectStep(run, each)),
    fills.map((each) =>
      requests.transfer(`Copy files into ${each.volume.name} on ${each.node.hostname}`, (signal) =>
        fillVolume(each, tools, signal),
      ),
    ),
    folderUpdates.map((each) =>
      requests.transfer(
        each.isFilled
          ? `Save the version of ${each.folder} on ${each.node.hostname}`
          : `Update the files in ${each.volume} on ${each.node.hostname}`,
        (signal) => updateFolder(each, bindHelper(tools), signal),
      ),
    ),
    ...files.copies,
    [
      ...order.unchanged.map((each) => order.inOrder(each.name, checkDependencyStep(run, each))),
      ...order.removedFirst.map((each) => order.inOrder(each.name, removeServiceStep(run, each))),
      ...order.changed.map((each) =>
        order.inOrder(each.name, files.afterHold(each.name, applyServiceStep(run, each))),
      ),
    ],
    files.releases,
    order.pruned.map((each) => order.afterDependencies(removeServiceStep(run, each))),
    unchangedPoller === null ? [] : [checkUnchangedStep(run, unchangedPoller)],
  ]
}

/** Each phase starts after every step of the previous phase has finished. */
function inPhases(phases: ReadonlyArray<readonly Step[]>): Step[] {
  let previousPhaseIds: readonly string[] = []
  return phases.flatMap((phase, phaseIndex) => {
    const steps = phase.map((step, index) => ({
      ...step,
      id: step.id ?? `${phaseIndex}.${index}`,
      needs: [...previousPhaseIds, ...(step.needs ?? [])],
    }))
    if (steps.length > 0) previousPhaseIds = steps.map(({ id }) => id)
    return steps
  })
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
