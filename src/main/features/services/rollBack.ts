import { hasQueueVolume, hostnameOf } from '#shared/databases/rabbitMq.ts'
import { z } from 'zod'
import type { ActionOf } from '#shared/actions/index.ts'
import { withCommits, hasOnlyFailedDeploys } from '#shared/compose/builtImages.ts'
import { AppError } from '#shared/errors.ts'
import type { ObjectKind } from '#shared/model/swarm/secretOrConfig.ts'
import { isJob } from '#shared/model/swarm/service.ts'
import type { Consequence } from '#shared/state/operation.ts'
import { meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import type { StackFileRequest } from '#core/actions/actionTools.ts'
import type { Engine } from '#core/docker/engine.ts'
import { list, text } from '#core/docker/fieldSchemas.ts'
import { listObjects } from '#core/state/read/secretsAndConfigs.ts'
import { updateServiceSpec, losesPlacement } from './updateServiceSpec.ts'
import { defineAction, type PreviewBody } from '#core/actions/defineAction.ts'
import { consequence, pluralize, formatList } from '#core/actions/previewText.ts'
import { canonicalizeSpec, type NetworkNames } from '#core/compose/canonicalizeSpec.ts'
import { diffFields } from './fieldDiff.ts'
import { serviceFields } from './serviceFields.ts'
import { liveTasks, previewServiceAction, type ServiceContext } from './servicePreviewContext.ts'
import { describeRollingUpdate } from './describeRollingUpdate.ts'
import { summarizeSpec } from './specSummary.ts'
import { readService, replicasOf, type RawSpec, type RawService } from '#core/state/read/rawService.ts'
import type { Proposal } from '#core/actions/proposal.ts'
import { isSameVersion, readPreviousSpec, withoutUpdatePin } from './previousSpec.ts'
import { scalePreview } from './scale.ts'
import { toSpecChange } from './proposals.ts'

export type RollbackAction = ActionOf<'service.rollback'>

/** Throws AppError `input.invalid` if the service has no previous version. */
async function readTarget(engine: Engine, service: RawService, signal: AbortSignal): Promise<RawSpec> {
  const previous = await readPreviousSpec(engine, service, signal)
  if (previous !== null && !isSameVersion(service.Spec, previous)) return previous
  const { Name: name } = service.Spec
  if (!service.PreviousSpec) throw noPreviousSpecError(name)
  const reason = previous === null ? 'is no longer in Docker’s task history' : 'has the same settings'
  throw new AppError('input.invalid', `${name} cannot be rolled back: its previous version ${reason}.`, {
    field: 'service',
    hint: 'Choose an earlier image, or roll the stack back to a revision.',
  })
}

/** Dropping a temporary constraint is not a change of placement. The preflight adds it again if needed. */
const currentSpecOf = (service: RawService, previous: RawSpec): RawSpec =>
  previous === service.PreviousSpec ? service.Spec : withoutUpdatePin(service.Spec)

const proposeRollback = (service: RawService, previous: RawSpec): Proposal => ({
  services: [
    { ...toSpecChange({ ...service, Spec: currentSpecOf(service, previous) }, previous), isRollback: true },
  ],
})

/** @param willPin true if the rollback needs a temporary placement constraint */
export async function rollbackService(
  engine: Engine,
  action: RollbackAction,
  signal: AbortSignal,
  willPin = false,
): Promise<AcceptedAction> {
  // Docker's built-in rollback restores its stored spec as is, and managers crash if that removes the Placement
  // field (see updateServiceSpec.ts). If the stored spec does not fit, send a regular update instead.
  const service = await readService(engine, action.service, signal)
  const previous = await readTarget(engine, service, signal)
  const canUseNativeRollback =
    !willPin &&
    previous === service.PreviousSpec &&
    !losesPlacement(service.Spec, previous) &&
    !(hasQueueVolume(previous) && hostnameOf(previous) === undefined)
  const { before, warnings } = await updateServiceSpec(
    engine,
    action.service,
    // A built-in rollback ignores the request's body, so send the current spec, as the Docker CLI does.
    canUseNativeRollback
      ? { query: { rollback: 'previous' }, apply: ({ Spec }) => Spec }
      : { apply: (current) => readTarget(engine, current, signal), mayRunJob: true },
    signal,
  )
  const { Name: name } = before.Spec
  return {
    target: { kind: 'service', id: before.ID, name },
    follow: {
      kind: 'serviceConverges',
      serviceId: before.ID,
      rollback: canUseNativeRollback,
      replacedVersion: before.Version.Index,
    },
    warnings,
    undo: { kind: 'service.rollback', service: name },
    action: { ...action, service: name },
  }
}

export const noPreviousSpecError = (name: string): AppError =>
  new AppError('input.invalid', `${name} has no previous version to roll back to.`, {
    field: 'service',
    hint: 'Docker keeps a previous version only after an update.',
  })

const previousSpecSchema = z
  .object({
    TaskTemplate: z.object({
      ContainerSpec: z
        .object({
          Secrets: list(z.object({ SecretID: text, SecretName: text })),
          Configs: list(z.object({ ConfigID: text, ConfigName: text })),
        })
        .nullish(),
    }),
  })
  .nullish()

/**
 * Lists the secrets and configs that the previous spec uses but that have since been deleted. Each entry has
 * the form `secret db_password`.
 */
export async function findMissingObjects(
  engine: Engine,
  previous: unknown,
  signal: AbortSignal,
): Promise<string[]> {
  const container = previousSpecSchema.parse(previous)?.TaskTemplate.ContainerSpec
  const missing = async (kind: ObjectKind, used: ReadonlyArray<{ id: string; name: string }>) => {
    if (used.length === 0) return []
    const existingIds = new Set((await listObjects(engine, kind, signal)).map(({ id }) => id))
    return used.filter(({ id }) => !existingIds.has(id)).map(({ name }) => `${kind} ${name}`)
  }
  const secrets = container?.Secrets.map(({ SecretID: id, SecretName: name }) => ({ id, name })) ?? []
  const configs = container?.Configs.map(({ ConfigID: id, ConfigName: name }) => ({ id, name })) ?? []
  const found = await Promise.all([missing('secret', secrets), missing('config', configs)])
  return [...new Set(found.flat())]
}

/**
 * Throws AppError `input.invalid` if there is no previous version.
 * @param missing the result of `findMissingObjects`
 */
export function rollbackPreview(
  context: ServiceContext,
  networks: NetworkNames = new Map(),
  missing: readonly string[] = [],
): PreviewBody {
  const { name } = context.service
  const { Spec: current, PreviousSpec: previous } = context.raw
  if (!previous) throw noPreviousSpecError(name)
  const [currentFields, previousFields] = [current, previous].map((spec) =>
    serviceFields(canonicalizeSpec(withoutUpdatePin(spec), networks)),
  )
  const fields =
    currentFields === undefined || previousFields === undefined
      ? []
      : // Hide platform changes, because they only reflect the image change.
        diffFields(currentFields, previousFields, undefined).fields.filter(
          (field) => !field.name.startsWith('platforms.'),
        )
  const changed = withCommits(fields, context.releases ?? [])
  const isFailed =
    imageOf(previous) !== imageOf(current) && hasOnlyFailedDeploys(imageOf(previous), context.releases ?? [])
  const scalesToZero = replicasOf(previous) === 0 && replicasOf(current) !== 0
  return {
    title: `Roll ${name} back?`,
    settings: { headline: pluralize(changed.length, 'field changes', 'fields change'), detail: '', changed },
    consequences: [
      ...(missing.length === 0
        ? []
        : [
            consequence(
              'bad',
              `No tasks will start: the previous version needs ${formatList(missing)}, which no longer ${missing.length === 1 ? 'exists' : 'exist'}.`,
              'Edit the service instead of rolling it back.',
            ),
          ]),
      ...(isFailed
        ? [
            consequence(
              'bad',
              'The deploy of the previous version failed.',
              'Choose an earlier image instead.',
            ),
          ]
        : []),
      ...(scalesToZero
        ? [
            consequence(
              'bad',
              'The service will become unavailable.',
              'The previous version was scaled to 0, for example during a volume backup. Scale the service up after the rollback.',
            ),
          ]
        : describeTaskChanges(context, previous)),
    ],
    confirm: `Roll ${name} back`,
    destructive: scalesToZero,
    note: 'Restores the version that Docker saved before the last update. To undo, roll back again.',
  }
}

function describeTaskChanges(context: ServiceContext, previous: RawSpec): Consequence[] {
  const { raw, service, tasks, nodes } = context
  const { rollback: policy } = summarizeSpec(raw.Spec)
  if (toSpecChange(raw, previous).restarts || isJob(service)) return describeRollingUpdate(context, policy)
  const { constraints } = summarizeSpec(previous)
  const displaced = liveTasks(tasks).filter(({ nodeId }) => {
    const node = nodes.get(nodeId ?? '')
    return node !== undefined && !meetsConstraints(node, constraints)
  })
  const replicas = replicasOf(previous)
  const changes = [
    ...(displaced.length === 0
      ? []
      : [consequence('busy', `${pluralize(displaced.length, 'task')} will move to another node.`)]),
    ...(replicas === null || replicas === replicasOf(raw.Spec)
      ? []
      : scalePreview({ kind: 'service.scale', service: service.name, replicas }, context).consequences),
  ]
  return changes.length > 0 ? changes : [consequence('idle', 'No tasks will restart.')]
}

const toFileRequest = ({ service, stackFile = true }: RollbackAction): StackFileRequest => ({
  service,
  stackFile,
  isRollback: true,
})

export const rollBack = defineAction<'service.rollback'>({
  preview: (action, context) =>
    previewServiceAction(action, context, async (details) => {
      const { networks } = await context.tools.clusterState(context.signal)
      const names = new Map([...networks].map(([id, { name }]) => [id, name]))
      const previous = await readTarget(context.engine, details.raw, context.signal)
      await context.tools.preflight(proposeRollback(details.raw, previous), context)
      const missing = await findMissingObjects(context.engine, previous, context.signal)
      const body = rollbackPreview(
        { ...details, raw: { ...details.raw, PreviousSpec: previous } },
        names,
        missing,
      )
      return context.tools.stackFile.preview(
        context,
        toFileRequest(action),
        [currentSpecOf(details.raw, previous), previous],
        body,
      )
    }),
  run: async (action, context) => {
    const { engine, tools, signal } = context
    const service = await readService(engine, action.service, signal)
    const previous = await readTarget(engine, service, signal)
    const pass = await tools.preflight(proposeRollback(service, previous), context)
    const before = currentSpecOf(service, previous)
    const request = { ...toFileRequest(action), before }
    const saveFile = await tools.stackFile.prepareWrite(context, request, () => previous)
    const accepted = await rollbackService(engine, action, signal, pass.willPin(service.ID))
    const saved = await saveFile([before, previous])
    return {
      ...accepted,
      ...saved,
      warnings: [...accepted.warnings, ...saved.warnings],
      // An undo must not save a version that the files never had.
      undo: {
        kind: 'service.rollback',
        service: service.Spec.Name,
        ...(!saved.onEnd && { stackFile: false }),
      },
    }
  },
})
