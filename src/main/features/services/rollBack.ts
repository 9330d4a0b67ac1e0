import { z } from 'zod'
import type { ActionOf } from '../../../shared/actions/index.ts'
import { AppError } from '../../../shared/errors.ts'
import type { ObjectKind } from '../../../shared/model/swarm/secretOrConfig.ts'
import type { AcceptedAction } from '../../core/actions/acceptedAction.ts'
import type { StackFileRequest } from '../../core/actions/actionTools.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { list, text } from '../../core/docker/fieldSchemas.ts'
import { listObjects } from '../../core/state/read/secretsAndConfigs.ts'
import { updateServiceSpec, losesPlacement } from './updateServiceSpec.ts'
import { defineAction, type PreviewBody } from '../../core/actions/defineAction.ts'
import { consequence, pluralize, formatList } from '../../core/actions/previewText.ts'
import { canonicalizeSpec, type NetworkNames } from './canonicalizeSpec.ts'
import { diffFields } from './fieldDiff.ts'
import { serviceFields } from './serviceFields.ts'
import { previewServiceAction, type ServiceContext } from './servicePreviewContext.ts'
import { describeRollingUpdate } from './describeRollingUpdate.ts'
import { summarizeSpec, type ChangePolicy } from './specSummary.ts'
import { readService, replicasOf, type RawSpec, type RawService } from '../../core/state/read/rawService.ts'
import type { Proposal } from '../../core/actions/proposal.ts'
import { readPreviousSpec } from './previousSpec.ts'
import { toSpecChange } from './proposals.ts'

export type RollbackAction = ActionOf<'service.rollback'>

/** Throws AppError `input.invalid` if the service has no previous version. */
async function readTarget(engine: Engine, service: RawService, signal: AbortSignal): Promise<RawSpec> {
  const previous = await readPreviousSpec(engine, service, signal)
  if (previous === null) throw noPreviousSpecError(service.Spec.Name)
  return previous
}

const proposeRollback = (service: RawService, previous: RawSpec): Proposal => ({
  services: [{ ...toSpecChange(service, previous), isRollback: true }],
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
    !willPin && previous === service.PreviousSpec && !losesPlacement(service.Spec, previous)
  const { before, warnings } = await updateServiceSpec(
    engine,
    action.service,
    // A built-in rollback ignores the request's body, so send the current spec, as the Docker CLI does.
    canUseNativeRollback
      ? { query: { rollback: 'previous' }, apply: ({ Spec }) => Spec }
      : { apply: (current) => readTarget(engine, current, signal) },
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
    serviceFields(canonicalizeSpec(spec, networks)),
  )
  const changed =
    currentFields === undefined || previousFields === undefined
      ? []
      : // Hide platform changes, because they only reflect the image change.
        diffFields(currentFields, previousFields, undefined).fields.filter(
          (field) => !field.name.startsWith('platforms.'),
        )
  const scalesToZero = replicasOf(previous) === 0 && replicasOf(current) !== 0
  return {
    title: `Roll ${name} back?`,
    intro: '',
    settings: { headline: pluralize(changed.length, 'field changes', 'fields change'), detail: '', changed },
    consequences: [
      ...(changed.length === 0 ? [consequence('idle', 'The previous version has the same settings.')] : []),
      ...(missing.length === 0
        ? []
        : [
            consequence(
              'bad',
              `No tasks will start: the previous version needs ${formatList(missing)}, which no longer ${missing.length === 1 ? 'exists' : 'exist'}.`,
              'Edit the service instead of rolling it back.',
            ),
          ]),
      ...(scalesToZero
        ? [
            consequence(
              'bad',
              'The service will become unavailable.',
              'The previous version was scaled to 0, for example during a volume backup. Scale the service up after the rollback.',
            ),
          ]
        : describeRollingUpdate(
            { ...context, raw: { ...context.raw, Spec: previous } },
            rollbackPolicy(current),
          )),
    ],
    confirm: `Roll ${name} back`,
    destructive: scalesToZero,
    typedName: null,
    note: 'Restores the version that Docker saved before the last update. To undo, roll back again.',
  }
}

const rollbackPolicy = (spec: RawSpec): ChangePolicy => summarizeSpec(spec).rollback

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
        [details.raw.Spec, previous],
        body,
      )
    }),
  run: async (action, context) => {
    const { engine, tools, signal } = context
    const service = await readService(engine, action.service, signal)
    const previous = await readTarget(engine, service, signal)
    const pass = await tools.preflight(proposeRollback(service, previous), context)
    const request = { ...toFileRequest(action), before: service.Spec }
    const saveFile = await tools.stackFile.prepareWrite(context, request, () => previous)
    const accepted = await rollbackService(engine, action, signal, pass.willPin(service.ID))
    const saved = await saveFile([service.Spec, previous])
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
