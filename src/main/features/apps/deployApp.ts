// Deploys an app: builds it on one node, distributes the image, and creates or updates its service.
import { hash } from 'bcryptjs'
import { claimIn, claimLabel, recordIn, type DeployClaim } from '../../../shared/apps/appRecord.ts'
import { AppError } from '../../../shared/errors.ts'
import type { Accepted } from '../../core/actions/accepted.ts'
import { listed } from '../../core/actions/consequence.ts'
import { takeSteps, type Step } from '../../core/actions/steps.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { engineRequest } from '../../core/docker/engineRequest.ts'
import { whileSpeaking } from '../../core/actions/whileSpeaking.ts'
import { readService, type RawService, type RawSpec } from '../../core/state/read/rawService.ts'
import { isShutdown } from '../../core/jobs/runningWork.ts'
import { changeService } from '../services/index.ts'
import { created, labelsOf, withPublished, withRecord, type DeployApp } from './appSpec.ts'
import { findService, refuseOldTraefik, runBeside } from './beside.ts'
import { nextName } from './besideSpec.ts'
import { clearVersions, keptOf } from './clearVersions.ts'
import { followVersion } from './followVersion.ts'
import { loginOf } from './lookAround.ts'
import { planDeploy, withStage } from './planDeploy.ts'
import { proxyStep } from './proxyFirst.ts'
import { isCutOff, recordBuild } from './recordBuild.ts'
import { runBefore } from './runBefore.ts'
import { newestBeside, withSkipped } from './skipNewest.ts'
import { recordWith, specWith } from './versionSpec.ts'
import type { PortFinding } from './watchPort.ts'
import type { AppTools } from './tools.ts'

/**
 * Throws `input.invalid` if the cached build context has expired, `git.*` if the Dockerfile cannot be saved,
 * and any error from `planDeploy`.
 */
export async function deployApp(
  engine: Engine,
  asked: DeployApp,
  tools: AppTools,
  signal: AbortSignal,
): Promise<Accepted> {
  const wish = asked.saveDockerfile ? await withSavedDockerfile(engine, asked, tools, signal) : asked
  const plan = await planDeploy(engine, wish, tools, signal)
  const { action, existing, known, registry, around: surroundings, image: tag } = plan
  const { app, port } = action
  const commit = action.commit.slice(0, 12)
  const login = await tools.logins(tag)
  const { steps: buildSteps, built } = await tools.buildVersion(plan, login, tools, signal)
  const passwordHash = await loginOf(action.address, (password) => hash(password, 10))
  const route =
    surroundings.isProxyComing && action.proxy !== undefined
      ? await proxyStep(engine, action.proxy, tools, signal)
      : null
  const isBeside = existing !== undefined && (action.blueGreen ?? known?.blueGreen ?? false)
  if (isBeside) await refuseOldTraefik(engine, tools, signal)
  const by = tools.caller.user
  const resumes = isCutOff(tools.appBook.builds(tools.connection.id, app), commit)
  const chosen = action.automatic && !resumes ? null : { skipped: newestBeside(tools, app, commit) }
  if (existing !== undefined)
    await claim(engine, existing.id, { commit, by, at: new Date().toISOString() }, chosen, signal)
  if (action.buildSecrets !== undefined) await tools.buildSecrets.keep(app, action.buildSecrets)
  const registryAuth = registry === '' ? undefined : (login ?? undefined)
  const deployed = { plan, at: new Date().toISOString(), by, login: passwordHash }
  const after = (present: RawSpec | null): RawSpec => specWith(built(), deployed, present)
  let finding: PortFinding | null = null
  let serviceId = existing?.id ?? ''
  const check = { port, healthCheck: action.healthCheck ?? known?.healthCheck }

  const command = action.before ?? known?.before ?? ''
  const prepare: Step = {
    title: `Run ${command}`,
    async *take(around, ending) {
      const now = await around.engine(ending)
      const spec = after(existing === undefined ? null : (await readService(now, existing.id, ending)).Spec)
      const name = `${app}-before-${commit.slice(0, 7)}`
      const job = { name, command, template: spec.TaskTemplate, registryAuth }
      yield* whileSpeaking((say) => runBefore((each) => around.engine(each), job, say, ending))
      return { state: 'done', detail: 'Completed successfully' }
    },
  }
  const beside: Step = {
    title: `Start the new version as a canary`,
    async *take(around, ending) {
      const [version] = recordWith(built(), deployed, null).versions
      if (version === undefined) throw new AppError('internal', 'The deploy did not produce a version.')
      const next = { app, version, wanted: after, registryAuth, check }
      const started = yield* runBeside(around, tools, next, ending)
      if (started.state === 'stopped') return started
      ;({ finding } = started)
      if (started.state === 'failed') throw withStage(started.error, plan)
      // The live version keeps its current port.
      const apply = ({ Spec: spec }: { readonly Spec: RawSpec }): RawSpec => {
        const before = recordIn(labelsOf(spec))
        return withRecord(spec, { ...recordWith(built(), deployed, before), port: before?.port ?? port })
      }
      await changeService(await around.engine(ending), app, { apply }, ending)
      return {
        state: 'done',
        detail: `Commit ${commit} is running, but not receiving requests yet${inBrief(finding)}`,
      }
    },
  }
  let wasSent = false
  const run: Step = {
    title: existing === undefined ? `Create ${app}` : `Update ${app}`,
    async *take(around, ending) {
      const now = await around.engine(ending)
      if (existing === undefined) {
        const body = after(null)
        const request = {
          method: 'POST',
          path: '/services/create',
          body,
          registryAuth,
          about: `service ${app}`,
        } as const
        serviceId = created.parse(await engineRequest(now, request, ending)).ID
      } else {
        const apply = (service: RawService): RawSpec =>
          after(port === known?.port ? service.Spec : withPublished(service))
        await changeService(now, existing.id, { apply, registryAuth }, ending)
      }
      wasSent = true
      const started = yield* followVersion(
        { service: { id: serviceId, name: app }, image: built().image, check, isNew: existing === undefined },
        around,
        tools,
        ending,
      )
      if (started.state === 'stopped' || started.state === 'superseded') return started
      ;({ finding } = started)
      if (started.state === 'failed') throw withStage(started.error, plan)
      return { state: 'done', detail: `${app} is running commit ${commit}${inBrief(finding)}` }
    },
  }
  const tidy: Step = {
    title: 'Remove old versions',
    async *take(around, ending) {
      yield { detail: '' }
      const now = await around.engine(ending)
      const services = await Promise.all([app, nextName(app)].map((name) => findService(now, name, ending)))
      const kept = keptOf(
        app,
        services.filter((each) => each !== null),
      )
      const left = await clearVersions(now, tools, { app, kept }, ending)
      return { state: 'done', detail: left.length === 0 ? 'Done' : `Could not clean up ${listed(left)}` }
    },
  }
  return {
    target: { kind: 'service', id: existing?.id ?? null, name: app },
    follow: {
      kind: 'steps',
      run: (around, ending) =>
        recordBuild(
          {
            app,
            commit,
            subject: action.subject,
            by,
            node: plan.builder.node.hostname,
            listensOn: () => finding?.instead ?? null,
            wasInterrupted: () => isShutdown(ending),
          },
          takeSteps(
            [
              ...(route === null ? [] : [route]),
              ...buildSteps,
              ...(command === '' ? [] : [prepare]),
              isBeside ? beside : run,
              ...(existing === undefined ? [] : [tidy]),
            ].map(stoppable),
            {
              done: () =>
                isBeside
                  ? `Commit ${commit} is running as a canary of ${app}${inBrief(finding)}`
                  : `${app} is running commit ${commit}${inBrief(finding)}`,
              standing: () =>
                wasSent && ending.aborted
                  ? `Docker already has commit ${commit} of ${app} and continues the rollout`
                  : isBeside
                    ? `The live version of ${app} is unchanged`
                    : existing !== undefined
                      ? `${app} is still running its previous version`
                      : serviceId === ''
                        ? `${app} has not been created`
                        : `${app} was created, but is not running correctly`,
            },
            around,
            ending,
          ),
          (...done) => tools.appBook.addBuild(tools.connection.id, ...done),
        ),
    },
    warnings: [],
    undo: existing === undefined ? { kind: 'app.remove', app, volumes: [] } : null,
    action,
  }
}

const inBrief = (finding: PortFinding | null): string => (finding === null ? '' : `. ${finding.text}`)

/** Reports a canceled step as stopped instead of failed. */
const stoppable = (step: Step): Step => ({
  ...step,
  async *take(around, ending) {
    try {
      return yield* step.take(around, ending)
    } catch (error) {
      if (ending.aborted) return { state: 'stopped' }
      throw error
    }
  },
})

/** Commits the Dockerfile and returns the action for that commit. Later builds use the repository's copy. */
async function withSavedDockerfile(
  engine: Engine,
  action: DeployApp,
  tools: AppTools,
  signal: AbortSignal,
): Promise<DeployApp> {
  if (tools.context(action.context).place !== undefined)
    throw new AppError(
      'input.invalid',
      'This app is part of a workspace and is built from the repository root.',
      {
        field: 'saveDockerfile',
        hint: 'Deploy without saving the Dockerfile. From the app’s folder, it could not access the rest of the workspace.',
      },
    )
  // Plan first, so that nothing is pushed if validation fails.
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
 * Throws `engine.conflict` for an automatic deploy if someone has already started deploying this commit.
 * @param manual null for an automatic deploy
 */
function claim(
  engine: Engine,
  service: string,
  wanted: DeployClaim,
  chosen: { readonly skipped: string | undefined } | null,
  signal: AbortSignal,
): Promise<unknown> {
  const apply = ({ Spec: spec }: { readonly Spec: RawSpec }): RawSpec => {
    const labels = labelsOf(spec)
    const other = claimIn(labels)
    if (chosen === null && other?.commit === wanted.commit)
      throw new AppError('engine.conflict', `${other.by} has already started deploying ${wanted.commit}.`, {
        details: { claimed: true },
      })
    const claimed = { ...spec, Labels: { ...labels, ...claimLabel(wanted) } }
    // An automatic deploy clears the skipped commit, so that a forced push back to it is deployed.
    return withSkipped(claimed, chosen?.skipped)
  }
  return changeService(engine, service, { apply }, signal)
}
