// Changes an app's deploy options, variables, secrets or address without building a new version.
import { hash } from 'bcryptjs'
import type { ActionOf } from '#shared/actions/index.ts'
import { readPreviewMark } from '#shared/apps/appPreviews.ts'
import { readAppRecord, type AppRecord } from '#shared/apps/appStateLabels.ts'
import { isClientVariable } from '#shared/apps/parseDockerfile.ts'
import { AppError } from '#shared/errors.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { consequence, formatList } from '#core/actions/previewText.ts'
import type { PreviewBody } from '#core/actions/defineAction.ts'
import type { Engine } from '#core/docker/engine.ts'
import { readService, type RawService, type RawSpec } from '#core/state/read/rawService.ts'
import { updateServiceSpec } from '../services/index.ts'
import {
  hasHealthCheck,
  hasPublishedPort,
  labelsOf,
  describeUpdateOrder,
  variablesOf,
  withHealthCheck,
  withAssignedPorts,
  withSettings,
} from './appSpec.ts'
import { describeNetworkChanges } from './appNetworks.ts'
import { skipMountChecks, createSingleNodeWarning } from './appVolumes.ts'
import { hasCanary, canaryConflictError } from './canary/canary.ts'
import { withoutWeight } from './canary/canarySpec.ts'
import { toHtpasswdEntry, resolveAppResources } from './deploy/resolveAppResources.ts'
import { withCertificateRetry } from '#shared/compose/certificateRetry.ts'
import { readProxyVariables } from './proxyVariables.ts'
import type { AppTools } from './appTools.ts'
import { chooseBuildNode } from '../images/index.ts'
import { mergeSettings } from './mergeSettings.ts'

export type ChangeApp = ActionOf<'app.settings'>

function recordOf({ app }: ChangeApp, spec: RawSpec): AppRecord {
  const record = readAppRecord(labelsOf(spec))
  if (record === null) throw new AppError('engine.notFound', `There is no app named ${app}.`)
  return record
}

const changedRecord = (record: AppRecord, action: ChangeApp): AppRecord => ({
  ...record,
  autoDeploy: action.autoDeploy ?? record.autoDeploy,
  // Turning auto-deploy on also lets it deploy a commit that it was told to skip.
  skipped: action.autoDeploy === true ? undefined : record.skipped,
  before: action.before ?? record.before,
  blueGreen: action.blueGreen ?? record.blueGreen,
  port: action.port ?? record.port,
  buildOn: action.buildOn ?? record.buildOn,
  target: action.target ?? record.target,
  registry: action.registry ?? record.registry,
  healthCheck: action.healthCheck ?? record.healthCheck,
  buildSecrets: action.buildSecrets === undefined ? record.buildSecrets : Object.keys(action.buildSecrets),
})

/**
 * Returns the changed variables that are used at build time. Their new values take effect only after a
 * rebuild.
 */
function findStaleBuildVariables(
  { env }: ChangeApp,
  { type, buildVariables = [] }: AppRecord,
  spec: RawSpec,
): string[] {
  if (env === undefined) return []
  const before = variablesOf(spec)
  return [...new Set([...Object.keys(before), ...Object.keys(env)])].filter(
    (name) =>
      before[name] !== env[name] &&
      (buildVariables.includes(name) || (type === 'nodejs' && isClientVariable(name))),
  )
}

/** Throws AppError `engine.notFound` if the app does not exist, or `input.invalid` if a setting is invalid. */
export async function planSettingsChange(
  engine: Engine,
  request: ChangeApp,
  tools: ActionTools,
  hashPassword: (password: string) => Promise<string>,
  signal: AbortSignal,
): Promise<{
  readonly apply: (spec: RawSpec) => RawSpec
  readonly pinnedTo: string
  readonly merged: ChangeApp
}> {
  const { app } = request
  const state = await tools.clusterState(signal)
  const action = request.from
    ? mergeSettings(request, (await readService(engine, app, signal)).Spec, state)
    : request
  const isCanaryRunning = hasCanary(state, app)
  if (isCanaryRunning && LOCKED_DURING_CANARY.some((field) => action[field] !== undefined))
    throw canaryConflictError(app)
  const builderCriteria = {
    buildOn: '',
    builtOn: '',
    connected: state.info?.nodeId,
    metrics: tools.nodeMetrics(),
  }
  const fallbackHostname = action.volumes?.length
    ? chooseBuildNode(state.nodes.values(), builderCriteria).node.hostname
    : ''
  const resources = await resolveAppResources(engine, state, action, tools, fallbackHostname, signal)
  const login = await toHtpasswdEntry(action.address, hashPassword)
  const apply = (spec: RawSpec): RawSpec => {
    const currentRecord = recordOf(action, spec)
    if (action.autoDeploy === true && readPreviewMark(labelsOf(spec))?.isFork === true)
      throw new AppError('input.invalid', 'Commits from a fork cannot be deployed automatically.', {
        field: 'autoDeploy',
        hint: 'Review each change, then deploy it manually.',
      })
    const unbuilt = [
      ...new Set([...(currentRecord.unbuilt ?? []), ...findStaleBuildVariables(action, currentRecord, spec)]),
    ]
    const record = { ...changedRecord(currentRecord, action), ...(unbuilt.length === 0 ? {} : { unbuilt }) }
    const next = withSettings(spec, { ...action, login }, record, resources)
    const affectsHealthCheck = action.healthCheck !== undefined || action.port !== undefined
    // A settings change must not add a default health check. If the service has no check, pretend that the
    // image defines one, so that `withHealthCheck` adds nothing.
    const capabilities = { hasShell: true, hasCheck: !hasHealthCheck(spec) }
    const specWithHealthCheck = affectsHealthCheck
      ? withHealthCheck(next, record, capabilities, resources.healthTiming)
      : next
    const retried = action.asksCertificates
      ? { ...specWithHealthCheck, Labels: withCertificateRetry(app, labelsOf(specWithHealthCheck)) }
      : specWithHealthCheck
    return isCanaryRunning ? specWithHealthCheck : withoutWeight(retried, app)
  }
  return { apply, pinnedTo: resources.volumes?.pinnedTo ?? '', merged: action }
}

/** Settings that cannot change while a canary is running, because both versions would need the change. */
const LOCKED_DURING_CANARY = [
  'address',
  'env',
  'secrets',
  'volumes',
  'networks',
  'memoryLimit',
  'healthCheck',
  'port',
] as const

/** Docker replaces tasks only if the TaskTemplate changes. */
const replacesTasks = (before: RawSpec, after: RawSpec): boolean =>
  JSON.stringify(before.TaskTemplate) !== JSON.stringify(after.TaskTemplate)

/** An app keeps its published port when it gets a domain. */
export const warnAboutDirectAccess = (before: RawSpec, after: RawSpec): PreviewBody['consequences'] =>
  readProxyVariables(after).length > readProxyVariables(before).length && hasPublishedPort(after)
    ? [
        consequence(
          'warn',
          `${after.Name} will trust forwarded headers, also on its published port.`,
          'Visitors who bypass Traefik can forge these headers. To prevent that, remove the port from the service.',
        ),
      ]
    : []

/** Throws the same errors as `changeAppSettings`. */
export async function previewChange(
  engine: Engine,
  action: ChangeApp,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const { Spec: spec } = await readService(engine, action.app, signal)
  // The password hash does not affect the preview, so skip computing it.
  const { apply, pinnedTo, merged } = await planSettingsChange(
    engine,
    action,
    skipMountChecks(tools),
    async () => '…',
    signal,
  )
  const after = apply(spec)
  const { networks } = await tools.clusterState(signal)
  const unbuilt = findStaleBuildVariables(merged, recordOf(action, spec), spec)
  return {
    title: `Change settings of ${action.app}?`,
    consequences: [
      replacesTasks(spec, after)
        ? consequence('busy', describeUpdateOrder(after), 'If the new tasks fail, Docker will roll back.')
        : consequence('ok', 'No tasks will be restarted.'),
      ...(unbuilt.length === 0
        ? []
        : [
            consequence(
              'warn',
              `Changing ${formatList(unbuilt)} requires a new build.`,
              'Until the app is rebuilt, it will keep the values from its last build.',
            ),
          ]),
      ...warnAboutDirectAccess(spec, after),
      ...describeNetworkChanges(action.app, spec, after, networks.values()),
      ...(pinnedTo === '' ? [] : [createSingleNodeWarning(action.app, pinnedTo)]),
    ],
    confirm: 'Change settings',
    note: 'To undo, roll back the service.',
  }
}

/** Throws AppError `engine.notFound` if the app does not exist, or `input.invalid` if a setting is invalid. */
export async function changeAppSettings(
  engine: Engine,
  action: ChangeApp,
  tools: AppTools,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  const { apply, merged } = await planSettingsChange(
    engine,
    action,
    tools,
    (password) => hash(password, 10),
    signal,
  )
  if (merged.buildSecrets !== undefined) await tools.buildSecrets.save(action.app, merged.buildSecrets)
  const change = {
    apply: (service: RawService): RawSpec =>
      apply(action.port === undefined ? service.Spec : withAssignedPorts(service)),
  }
  const { before, warnings } = await updateServiceSpec(engine, action.app, change, signal)
  return {
    target: { kind: 'service', id: before.ID, name: action.app },
    follow: replacesTasks(before.Spec, apply(before.Spec))
      ? { kind: 'serviceConverges', serviceId: before.ID, rollback: false }
      : { kind: 'nothing', detail: 'No tasks were restarted' },
    warnings,
    // A rollback does not bring back the values of build secrets.
    undo:
      action.asksCertificates || action.buildSecrets
        ? null
        : { kind: 'service.rollback', service: action.app },
    action,
  }
}
