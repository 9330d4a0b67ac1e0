// Applies a newly built version to an app's record and service spec.
import { readAppRecord, withVersion, type AppRecord } from '#shared/apps/appStateLabels.ts'
import { findBuildArgs } from '#shared/apps/parseDockerfile.ts'
import { eligibleNodes } from '#shared/swarm/constraintMatch.ts'
import { AppError } from '#shared/errors.ts'
import type { AppVersion } from '#shared/model/apps/app.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { swarmRegistry } from '#shared/apps/swarmRegistry.ts'
import { constraintsOf } from '#shared/services/dockerSpec.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { RawSpec } from '#core/state/read/rawService.ts'
import { isVersionConstraint, labelsOf, createAppSpec, updateAppSpec, withHealthCheck } from '../appSpec.ts'
import type { BuiltVersion } from '../build/buildVersion.ts'
import type { DeployPlan } from './planDeploy.ts'

export interface DeployInfo extends Pick<AppVersion, 'at' | 'by'> {
  readonly plan: DeployPlan
  /** The basic auth entry in `htpasswd` format. Empty if no password was entered. */
  readonly login: string
}

/**
 * @param previousRecord the app's current record. The caller must read it after the build, because the user
 * can change settings while the build runs.
 */
export function buildAppRecord(
  { image }: Pick<BuiltVersion, 'image'>,
  { plan, at, by }: DeployInfo,
  previousRecord: AppRecord | null,
): AppRecord {
  const { action, builder, registry, target } = plan
  const { buildSecrets } = action
  const version = { image, commit: action.commit.slice(0, 12), at, subject: action.subject, by }
  return {
    source: action.source,
    type: action.type,
    port: action.port,
    versions: withVersion(previousRecord?.versions ?? [], version),
    autoDeploy: action.autoDeploy ?? previousRecord?.autoDeploy ?? false,
    skipped: previousRecord?.skipped,
    before: action.before ?? previousRecord?.before ?? '',
    blueGreen: action.blueGreen ?? previousRecord?.blueGreen ?? false,
    buildOn: action.buildOn ?? previousRecord?.buildOn ?? '',
    builtOn: builder.node.id,
    // Do not save the built-in registry in the app's record, so that deploys keep working if the registry is removed.
    registry: registry === swarmRegistry ? '' : registry,
    healthCheck: action.healthCheck ?? previousRecord?.healthCheck,
    buildSecrets:
      buildSecrets === undefined ? (previousRecord?.buildSecrets ?? []) : Object.keys(buildSecrets),
    target: target || undefined,
    buildVariables: findBuildArgs(action.dockerfile),
    pinnedTo: previousRecord?.pinnedTo ?? '',
    ...(action.keepsDockerfile ? { dockerfile: action.dockerfile } : {}),
  }
}

/**
 * @param current the service's current spec, or null for a new app
 * @throws AppError `engine.conflict` if no eligible node has the image, because the tasks would stay pending
 * forever
 */
export function buildVersionSpec(
  built: BuiltVersion,
  deployInfo: DeployInfo,
  current: RawSpec | null,
): RawSpec {
  const { action, resources, builder, otherNodes, registry } = deployInfo.plan
  const { spec, record } = applyVersion(built, deployInfo, current)
  if (built.shipped !== null)
    assertSchedulable(spec, action.app, built.shipped, [builder.node, ...otherNodes])
  const restrictedSpec = registry === '' ? spec : restrictToPlatform(spec, builder.node)
  return withHealthCheck(restrictedSpec, record, built.capabilities, resources.healthTiming)
}

/** The part of the spec that is known before the build. */
export function applyVersion(
  built: Pick<BuiltVersion, 'image'>,
  deployInfo: DeployInfo,
  current: RawSpec | null,
) {
  const { action, resources, labels } = deployInfo.plan
  const settings = { ...action, login: deployInfo.login, labels }
  const record = buildAppRecord(built, deployInfo, current === null ? null : readAppRecord(labelsOf(current)))
  const spec =
    current === null
      ? createAppSpec(settings, record, resources)
      : updateAppSpec(current, settings, record, resources)
  return { spec, record }
}

function assertSchedulable(
  spec: RawSpec,
  app: string,
  { nodeIds, missing }: NonNullable<BuiltVersion['shipped']>,
  nodes: readonly SwarmNode[],
): void {
  const constraints = constraintsOf(spec).filter((each) => !isVersionConstraint(app, each))
  const nodesWithImage = nodes.filter(({ id }) => nodeIds.has(id))
  if (eligibleNodes(nodesWithImage, constraints).length > 0) return
  throw new AppError('engine.conflict', `The image is not on any node that is allowed to run ${app}.`, {
    hint:
      missing.length === 0
        ? `The app’s placement constraints are ${formatList(constraints)}.`
        : `Skipped nodes: ${formatList(missing)}. Fix the problem, then deploy again.`,
  })
}

export const restrictToPlatform = (spec: RawSpec, { architecture, os }: SwarmNode): RawSpec => ({
  ...spec,
  TaskTemplate: {
    ...spec.TaskTemplate,
    Placement: { ...spec.TaskTemplate.Placement, Platforms: [{ Architecture: architecture, OS: os }] },
  },
})
