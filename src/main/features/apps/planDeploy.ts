// What a deploy of an app rests on, looked up before anything is built: the preview tells it, the deploy does it.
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
  /** With what a new app gets where the wish left it out. */
  readonly action: DeployApp
  readonly existing: Service | undefined
  /** Of the Dockerfile; empty: the last one. */
  readonly target: string
  /** All variables of the app, and those of them that the Dockerfile takes. */
  readonly env: Readonly<Record<string, string>>
  readonly buildArgs: Readonly<Record<string, string>>
  /** What a new app keeps in its own files; null where it keeps nothing, or is not new. */
  readonly data: AppData | null
  /** Of the existing one; null where it is new. */
  readonly known: AppRecord | null
  readonly builder: Builder
  /** The nodes beside the builder that can run what it builds. */
  readonly others: readonly SwarmNode[]
  /** Where images are pushed; empty: they reach the nodes over their links. */
  readonly registry: string
  /** `NAME:TAG`. */
  readonly image: string
  readonly around: Around
  /** What a preview takes over from its app; empty for other deploys. */
  readonly labels: Readonly<Record<string, string>>
  /** The build secrets that are kept here: a preview reads those of its app, too. */
  readonly keptSecrets: Readonly<Record<string, string>>
}

/** Of a Dockerfile with several stages, the wrong one may run: the error then says which one does. */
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
    message: `${error.message.replace(/\.$/, '')}. The stage ${built} of the Dockerfile runs.`,
    hint: `${error.hint} If another stage is meant (${listed(others)}), choose it under Build.`,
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
    throw new AppError('input.invalid', `${app} is there already, with its ports.`, {
      field,
      hint: 'Change them in the settings of its service.',
    })
  const [taken] = portsTaken(
    [{ published: publishedPort, target: publishedPort, protocol: 'tcp', mode: 'ingress' }],
    services,
  )
  if (taken !== undefined)
    throw new AppError('engine.conflict', taken.text, { field, hint: 'Choose another port.' })
}

/** Errors: `engine.conflict` at `app` where a service that is no app has its name, those of `chooseBuilder` and `lookAround`. */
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
    throw new AppError('engine.conflict', `There is a service named ${app} already, and it is no app.`, {
      field: 'app',
      hint: 'Choose another name.',
    })
  const present = markIn(existing?.labels ?? {})
  if (wish.preview !== undefined && existing !== undefined && present?.of !== wish.preview.of)
    throw new AppError(
      'engine.conflict',
      `${app} is there already, and is no preview of ${wish.preview.of}.`,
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
