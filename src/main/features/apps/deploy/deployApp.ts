// Deploys an app: builds it on one node, distributes the image, and creates or updates its service.
import { hash } from 'bcryptjs'
import { readDeployClaim, claimLabel, readAppRecord, type DeployClaim } from '#shared/apps/appStateLabels.ts'
import { AppError } from '#shared/errors.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import { formatList } from '#core/actions/previewText.ts'
import { runSiteGuard, unverifiedSuffix, type SiteVerdict } from '#core/actions/siteCheckAfterDeploy.ts'
import { runSteps, type Step } from '#core/actions/steps.ts'
import type { Engine } from '#core/docker/engine.ts'
import { createService } from '#core/docker/api/services.ts'
import { streamOutput } from '#core/actions/streamOutput.ts'
import { readService, replicasOf, type RawService, type RawSpec } from '#core/state/read/rawService.ts'
import { isShutdown } from '#core/jobs/runningWork.ts'
import { updateServiceSpec } from '../../services/index.ts'
import { labelsOf, withAssignedPorts, withRecord, type DeployApp } from '../appSpec.ts'
import { findService, requireTraefik3, runCanary } from '../canary/canary.ts'
import { canaryName } from '../canary/canarySpec.ts'
import { pruneVersions, getRetainedVersions } from '../images/pruneVersions.ts'
import { watchAppRollout } from './watchAppRollout.ts'
import { toHtpasswdEntry } from './resolveAppResources.ts'
import { createOnFreePort } from './freePort.ts'
import { planDeploy, withStageHint } from './planDeploy.ts'
import { proxySetupStep } from '../../stacks/index.ts'
import { shouldResumeDeploy, recordBuild } from '../build/recordBuild.ts'
import { runPreDeployJob } from './preDeployJob.ts'
import { findCommitToSkip, withSkipped } from '../autoDeploy/skippedCommit.ts'
import { buildAppRecord, buildVersionSpec } from './serviceSpecForVersion.ts'
import type { PortProblem } from './watchPort.ts'
import type { AppTools } from '../appTools.ts'
import { waitUntil } from '#core/jobs/waitUntil.ts'

const RESTART_TIMEOUT_MS = 12 * 60 * 60_000

/**
 * @throws AppError `input.invalid` if the cached build context has expired, `git.*` if the Dockerfile cannot
 * be saved, or any error from `planDeploy`
 */
export async function deployApp(
  engine: Engine,
  input: DeployApp,
  tools: AppTools,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  const resolvedInput = input.saveDockerfile ? await withSavedDockerfile(engine, input, tools, signal) : input
  const plan = await planDeploy(engine, resolvedInput, tools, signal)
  const { action, existing, currentRecord, registry, resources, image: tag } = plan
  const { app, port } = action
  tools.allowRepository(action.source.url)
  const commit = action.commit.slice(0, 12)
  const credentials = await tools.logins(tag)
  const { steps: buildSteps, built } = await tools.buildVersion(plan, credentials, tools, signal)
  const passwordHash = await toHtpasswdEntry(action.address, (password) => hash(password, 10))
  const proxySetup =
    resources.needsProxySetup && action.proxy !== undefined
      ? await proxySetupStep(engine, action.proxy, tools, signal)
      : null
  const isCanary = existing !== undefined && (action.blueGreen ?? currentRecord?.blueGreen ?? false)
  if (isCanary) await requireTraefik3(engine, app, tools, signal)
  const by = tools.caller.user
  const isResuming = shouldResumeDeploy(tools.appStore.builds(tools.connection.id, app), commit)
  const manual = action.automatic && !isResuming ? null : { skipped: findCommitToSkip(tools, app, commit) }
  const isHeld = (): boolean => tools.replicaJournal.findOriginal?.(existing?.id ?? '') !== undefined
  // The claim would interrupt that operation. Auto-deploy tries again at its next check.
  if (action.automatic && isHeld())
    throw new AppError('engine.conflict', `Another operation has stopped ${app}.`, {
      details: { claimed: true },
    })
  if (existing !== undefined)
    await claimCommit(engine, existing.id, { commit, by, at: new Date().toISOString() }, manual, signal)
  if (action.buildSecrets !== undefined) await tools.buildSecrets.save(app, action.buildSecrets)
  const registryAuth = registry === '' ? undefined : (credentials ?? undefined)
  const deployInfo = { plan, at: new Date().toISOString(), by, login: passwordHash }
  const buildSpec = (current: RawSpec | null): RawSpec => buildVersionSpec(built(), deployInfo, current)
  let portProblem: PortProblem | null = null
  let serviceId = existing?.id ?? ''
  const check = { port, healthCheck: action.healthCheck ?? currentRecord?.healthCheck }

  const command = action.before ?? currentRecord?.before ?? ''
  const preDeployStep: Step = {
    title: `Run ${command}`,
    async *run(stepTools, stopSignal) {
      const stepEngine = await stepTools.engine(stopSignal)
      const spec = buildSpec(
        existing === undefined ? null : (await readService(stepEngine, existing.id, stopSignal)).Spec,
      )
      const name = `${app}-before-${commit.slice(0, 7)}`
      const job = { name, command, template: spec.TaskTemplate, registryAuth }
      yield* streamOutput((log) => runPreDeployJob((each) => stepTools.engine(each), job, log, stopSignal))
      return { state: 'done', detail: 'Completed successfully' }
    },
  }
  const canaryStep: Step = {
    title: `Start the new version as a canary`,
    async *run(stepTools, stopSignal) {
      const [version] = buildAppRecord(built(), deployInfo, null).versions
      if (version === undefined) throw new AppError('internal', 'The deploy did not produce a version.')
      const next = { app, version, buildSpec, registryAuth, check }
      const startResult = yield* runCanary(stepTools, tools, next, stopSignal)
      if (startResult.state === 'stopped') return startResult
      ;({ finding: portProblem } = startResult)
      if (startResult.state === 'failed') throw withStageHint(startResult.error, plan)
      // Add the canary's version to the app record, which is stored on the live service. Do not change the
      // port in the record, because the live service still runs the old version.
      const apply = ({ Spec: spec }: { readonly Spec: RawSpec }): RawSpec => {
        const before = readAppRecord(labelsOf(spec))
        return withRecord(spec, {
          ...buildAppRecord(built(), deployInfo, before),
          port: before?.port ?? port,
        })
      }
      await updateServiceSpec(await stepTools.engine(stopSignal), app, { apply }, stopSignal)
      return {
        state: 'done',
        detail: `Commit ${commit} is running, but not receiving requests yet${portProblemSuffix(portProblem)}`,
      }
    },
  }
  let wasSpecSubmitted = false
  let siteVerdict: SiteVerdict | null = null
  let hasTasks = true
  const describeResult = (): string =>
    hasTasks
      ? `${app} is running commit ${commit}${unverifiedSuffix(siteVerdict)}${portProblemSuffix(portProblem)}`
      : `${app} has no replicas, so commit ${commit} was deployed but not started`
  const run: Step = {
    title: existing === undefined ? `Create ${app}` : `Update ${app}`,
    async *run(stepTools, stopSignal) {
      const deploy = { services: [serviceId], isAutomatic: action.automatic }
      const siteGuard = await tools.guardSites?.(deploy, stopSignal)
      const stepEngine = await stepTools.engine(stopSignal)
      if (existing === undefined) {
        const create = (publishedPort: number | undefined) => {
          const finalPlan = { ...plan, action: { ...action, publishedPort } }
          const spec = buildVersionSpec(built(), { ...deployInfo, plan: finalPlan }, null)
          return createService(stepEngine, spec, stopSignal, { registryAuth, about: `service ${app}` })
        }
        const { publishedPort } = action
        const isAutomaticPort = publishedPort !== undefined && input.publishedPort === undefined
        serviceId = (
          await (isAutomaticPort ? createOnFreePort(publishedPort, create) : create(publishedPort))
        ).id
      } else {
        const apply = (service: RawService): RawSpec =>
          buildSpec(port === currentRecord?.port ? service.Spec : withAssignedPorts(service))
        const { before } = await updateServiceSpec(
          stepEngine,
          existing.id,
          { apply, registryAuth },
          stopSignal,
        )
        hasTasks = replicasOf(before.Spec) !== 0
      }
      wasSpecSubmitted = true
      const startResult = yield* watchAppRollout(
        { service: { id: serviceId, name: app }, image: built().image, check, isNew: existing === undefined },
        stepTools,
        tools,
        stopSignal,
      )
      if (startResult.state === 'stopped' || startResult.state === 'superseded') return startResult
      ;({ finding: portProblem } = startResult)
      if (startResult.state === 'failed') throw withStageHint(startResult.error, plan)
      if (siteGuard !== undefined)
        siteVerdict = yield* runSiteGuard(siteGuard, (detail) => ({ detail, log: [detail] }), stopSignal)
      if (siteVerdict !== null) {
        const { state, detail } = siteVerdict
        if (state === 'stopped') return { state }
        if (state !== 'converged')
          throw new AppError('operation.failed', `${detail}.`, {
            hint: 'Check the app’s logs, and deploy a fix.',
          })
        yield { detail, log: [detail] }
      }
      return { state: 'done', detail: describeResult() }
    },
  }
  const pruneStep: Step = {
    title: 'Remove old versions',
    async *run(stepTools, stopSignal) {
      yield { detail: '' }
      const stepEngine = await stepTools.engine(stopSignal)
      const services = await Promise.all(
        [app, canaryName(app)].map((name) => findService(stepEngine, name, stopSignal)),
      )
      const retainedVersions = getRetainedVersions(
        app,
        services.filter((each) => each !== null),
      )
      const failedHosts = await pruneVersions(
        stepEngine,
        tools,
        { app, retained: retainedVersions },
        stopSignal,
      )
      return {
        state: 'done',
        detail: failedHosts.length === 0 ? 'Done' : `Could not clean up ${formatList(failedHosts)}`,
      }
    },
  }
  const describeState = (isStopped: boolean): string => {
    if (siteVerdict?.state === 'failed') return `Commit ${commit} was rolled out`
    if (siteVerdict?.state === 'rolledBack') return `Commit ${commit} is not live`
    if (wasSpecSubmitted && isStopped)
      return `The update of ${app} had already started, so Docker will continue to roll out commit ${commit}`
    if (isCanary) return `The live version of ${app} is unchanged`
    if (existing !== undefined) return `${app} is still running its previous version`
    return serviceId === ''
      ? `${app} has not been created`
      : `${app} was created, but is not running correctly`
  }
  return {
    target: { kind: 'service', id: existing?.id ?? null, name: app },
    follow: {
      kind: 'steps',
      run: (stepTools, stopSignal) =>
        recordBuild(
          {
            app,
            commit,
            subject: action.subject,
            by,
            node: plan.builder.node.hostname,
            listensOn: () => portProblem?.actualPort ?? null,
            wasInterrupted: () => isShutdown(stopSignal),
          },
          runSteps(
            [
              ...(proxySetup === null ? [] : [proxySetup]),
              ...buildSteps.map((step) => ({ ...step, facts: { ...step.facts, isBuild: true } })),
              ...[...(command === '' ? [] : [preDeployStep]), isCanary ? canaryStep : run].map((step) =>
                afterRestart(step, app, isHeld),
              ),
              ...(existing === undefined ? [] : [pruneStep]),
            ].map(stoppable),
            {
              done: () =>
                isCanary
                  ? `Commit ${commit} is running as a canary of ${app}${portProblemSuffix(portProblem)}`
                  : describeResult(),
              describeState: () => describeState(stopSignal.aborted),
            },
            stepTools,
            stopSignal,
          ),
          (...done) => tools.appStore.addBuild(tools.connection.id, ...done),
        ),
    },
    warnings: [],
    undo: existing === undefined ? { kind: 'app.remove', app, volumes: [] } : null,
    // An automatic port can still change, so it is not recorded.
    action: { ...action, publishedPort: input.publishedPort },
    version: () => (wasSpecSubmitted && portProblem === null ? built().image : undefined),
  }
}

const portProblemSuffix = (portProblem: PortProblem | null): string =>
  portProblem === null ? '' : `. ${portProblem.text}`

/** Without tasks, any version would pass its rollout. The operation may also be copying the app's database. */
const afterRestart = (step: Step, app: string, isHeld: () => boolean): Step => ({
  ...step,
  async *run(stepTools, signal) {
    if (isHeld()) yield { detail: `Waiting for another operation to restart ${app}` }
    const timeoutError = () =>
      new AppError('timeout', `Another operation has not restarted ${app} yet.`, {
        hint: 'Deploy again when it has finished.',
      })
    await waitUntil({
      read: isHeld,
      isDone: (held) => !held,
      intervalMs: 1000,
      timeoutMs: RESTART_TIMEOUT_MS,
      timeoutError,
      signal,
    })
    return yield* step.run(stepTools, signal)
  },
})

/** Reports a canceled step as stopped instead of failed. */
export const stoppable = (step: Step): Step => ({
  ...step,
  async *run(stepTools, stopSignal) {
    try {
      return yield* step.run(stepTools, stopSignal)
    } catch (error) {
      if (stopSignal.aborted) return { state: 'stopped' }
      throw error
    }
  },
})

/**
 * Commits the Dockerfile to the repository and returns a deploy action for the new commit. Later builds use
 * the committed Dockerfile.
 */
async function withSavedDockerfile(
  engine: Engine,
  action: DeployApp,
  tools: AppTools,
  signal: AbortSignal,
): Promise<DeployApp> {
  if (tools.context(action.context).appPath !== undefined)
    throw new AppError(
      'input.invalid',
      'This app is part of a workspace and is built from the repository root.',
      {
        field: 'saveDockerfile',
        hint: 'Deploy without saving the Dockerfile. A Dockerfile in the app’s folder cannot access the rest of the workspace.',
      },
    )
  // Validate the deploy first, so that the Dockerfile is not pushed if the settings are invalid.
  const { source, commit, dockerfile } = (await planDeploy(engine, action, tools, signal)).action
  const saved = await tools.saveDockerfile({ source, commit, text: dockerfile }, signal)
  return {
    ...action,
    dockerfile,
    ...saved,
    type: 'dockerfile',
    keepsDockerfile: false,
    saveDockerfile: false,
  }
}

/**
 * Records in a service label who is deploying a commit, so that two Swarmdeck instances do not both
 * auto-deploy it.
 * @param manual null for an automatic deploy
 * @throws AppError `engine.conflict` if an automatic deploy finds the commit already claimed
 */
function claimCommit(
  engine: Engine,
  service: string,
  claim: DeployClaim,
  manual: { readonly skipped: string | undefined } | null,
  signal: AbortSignal,
): Promise<unknown> {
  const apply = ({ Spec: spec }: { readonly Spec: RawSpec }): RawSpec => {
    const labels = labelsOf(spec)
    const existingClaim = readDeployClaim(labels)
    if (manual === null && existingClaim?.commit === claim.commit)
      throw new AppError(
        'engine.conflict',
        `${existingClaim.by} has already started deploying ${claim.commit}.`,
        {
          details: { claimed: true },
        },
      )
    const claimed = { ...spec, Labels: { ...labels, ...claimLabel(claim) } }
    // A manual deploy can mark a commit for auto-deploy to skip. An automatic deploy clears the mark, so that
    // the commit can still be deployed if the branch is later reset to it.
    return withSkipped(claimed, manual?.skipped)
  }
  return updateServiceSpec(engine, service, { apply }, signal)
}
