// Resolves everything a deploy needs before the build starts. The preview and the deploy share this plan.
import { addressIn } from '../../../shared/apps/appAddress.ts'
import { markIn } from '../../../shared/apps/appPreviews.ts'
import { recordIn, type AppRecord } from '../../../shared/apps/appRecord.ts'
import { AppError } from '../../../shared/errors.ts'
import { argsIn, stagesIn, usualStage, withArgs } from '../../../shared/apps/dockerfileParts.ts'
import { usualDomain, usualReplicas, volumesFor } from '../../../shared/apps/newAppDefaults.ts'
import type { AppData } from '../../../shared/model/app.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { Service } from '../../../shared/model/service.ts'
import { listed } from '../../core/actions/consequence.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { readService } from '../../core/state/read/rawService.ts'
import { portsTaken } from '../services/index.ts'
import { variablesOf, type Around, type DeployApp } from './appSpec.ts'
import { chooseBuilder, type Builder } from './chooseBuilder.ts'
import { lookAround } from './lookAround.ts'
import { folderOf } from './lookAtSource.ts'
import { inheritedLabels } from './previews/inherit.ts'
import { dataIn } from './types/appData.ts'
import { usualRegistry } from './registry/useRegistry.ts'
import { imageName } from './shipImage.ts'
import type { AppTools } from './tools.ts'

export interface DeployPlan {
  /** With defaults filled in for a new app. */
  readonly action: DeployApp
  readonly existing: Service | undefined
  /** The Dockerfile stage to build. Empty means the last stage. */
  readonly target: string
  /** All of the app's variables. `buildArgs` is the subset that the Dockerfile declares with ARG. */
  readonly env: Readonly<Record<string, string>>
  readonly buildArgs: Readonly<Record<string, string>>
  /** Data that a new app stores on disk. Null if there is none or the app already exists. */
  readonly data: AppData | null
  /** Null for a new app. */
  readonly known: AppRecord | null
  readonly builder: Builder
  /** The other nodes that can run the builder's image. */
  readonly others: readonly SwarmNode[]
  /** If empty, the image is copied to the nodes over SSH instead of pushed. */
  readonly registry: string
  /** `NAME:TAG`. */
  readonly image: string
  readonly around: Around
  /** Labels that a preview inherits from its parent app. Empty for other deploys. */
  readonly labels: Readonly<Record<string, string>>
  /** Saved build secrets. For a preview, these include the parent app's. */
  readonly keptSecrets: Readonly<Record<string, string>>
}

/** Adds the built stage to the error, because a multi-stage Dockerfile may have produced the wrong image. */
export function withStage(
  error: AppError,
  { action, target }: Pick<DeployPlan, 'action' | 'target'>,
): AppError {
  const stages = action.type === 'dockerfile' ? stagesIn(action.dockerfile) : []
  const built = target || (stages.at(-1) ?? '')
  const others = stages.filter((name) => name !== '' && name !== built)
  if (built === '' || others.length === 0) return error
  return AppError.fromData({
    ...error.toData(),
    message: `${error.message.replace(/\.$/, '')}. The image was built from the Dockerfile stage ${built}.`,
    hint: `${error.hint} To use another stage (${listed(others)}), choose it under Build.`,
  })
}

function refuseTakenPort(
  { app, publishedPort }: DeployApp,
  existing: Service | undefined,
  services: readonly Service[],
): void {
  if (publishedPort === undefined) return
  const field = 'publishedPort'
  if (existing !== undefined)
    throw new AppError(
      'input.invalid',
      `${app} already exists, so a deploy cannot change its published ports.`,
      {
        field,
        hint: 'Change them in the service’s settings.',
      },
    )
  const [taken] = portsTaken(
    [{ published: publishedPort, target: publishedPort, protocol: 'tcp', mode: 'ingress' }],
    services,
  )
  if (taken !== undefined)
    throw new AppError('engine.conflict', taken.text, { field, hint: 'Choose another port.' })
}

/**
 * Throws `engine.conflict` at `app` if another kind of service has the name, and any error from `chooseBuilder`
 * or `resolveAppResources`.
 */
export async function planDeploy(
  engine: Engine,
  wish: DeployApp,
  tools: AppTools,
  signal: AbortSignal,
): Promise<DeployPlan> {
  const { app } = wish
  const state = await tools.picture(signal)
  const services = [...state.services.values()]
  const existing = services.find(({ name }) => name === app)
  const known = existing === undefined ? null : recordIn(existing.labels)
  if (existing !== undefined && known === null)
    throw new AppError('engine.conflict', `A service named ${app} already exists and is not an app.`, {
      field: 'app',
      hint: 'Choose another name.',
    })
  const present = markIn(existing?.labels ?? {})
  if (wish.preview !== undefined && existing !== undefined && present?.of !== wish.preview.of)
    throw new AppError(
      'engine.conflict',
      `${app} already exists and is not a preview of ${wish.preview.of}.`,
      {
        field: 'app',
      },
    )
  const mark = wish.preview ?? present
  const previewed = services.find(({ name }) => name === mark?.of)
  refuseTakenPort(wish, existing, services)
  const env =
    wish.env ??
    (existing === undefined ? {} : variablesOf((await readService(engine, existing.id, signal)).Spec))
  const dockerfile = withArgs(wish.dockerfile, wish.type, Object.keys(env))
  const args = argsIn(dockerfile)
  const folder = existing === undefined ? folderOf(tools.context(wish.context)) : null
  const data = folder === null ? null : await dataIn(folder, wish)
  const usualVolumes = volumesFor(app, data?.paths ?? [])
  const { volumes = usualVolumes, replicas = usualReplicas([...state.nodes.values()], volumes, data) } = wish
  const usual = wish.publishedPort === undefined ? usualDomain(app, services) : ''
  const domain = wish.address === undefined ? (wish.domain ?? usual) : ''
  const action = {
    ...wish,
    dockerfile,
    ...(existing === undefined ? { volumes, replicas, domain } : {}),
  }
  const builder = chooseBuilder(state.nodes.values(), {
    buildOn: action.buildOn ?? known?.buildOn ?? '',
    builtOn: known?.builtOn ?? '',
    connected: state.info?.nodeId,
    figures: tools.figures(),
  })
  const { node } = builder
  const others = [...state.nodes.values()].filter(
    ({ id, state: condition, availability, os, architecture }) =>
      id !== node.id &&
      condition === 'ready' &&
      availability === 'active' &&
      os === node.os &&
      architecture === node.architecture,
  )
  const registry = (action.registry ?? known?.registry ?? '') || usualRegistry(services, node)
  return {
    action,
    existing,
    target: wish.target ?? known?.target ?? (existing === undefined ? usualStage(stagesIn(dockerfile)) : ''),
    env,
    buildArgs: Object.fromEntries(Object.entries(env).filter(([name]) => args.includes(name))),
    data,
    labels: wish.preview === undefined ? {} : inheritedLabels(app, wish.preview, previewed?.labels ?? {}),
    keptSecrets: {
      ...(mark?.isFork === false && tools.buildSecrets.of(mark.of)),
      ...tools.buildSecrets.of(app),
    },
    known,
    builder,
    others,
    registry,
    image: `${imageName(app, registry)}:${action.commit.slice(0, 12)}`,
    around: await lookAround(
      engine,
      state,
      { ...action, renewsRoute: existing !== undefined && addressIn(app, existing.labels) !== null },
      tools,
      node.hostname,
      signal,
    ),
  }
}
