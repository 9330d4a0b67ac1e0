import { z } from 'zod'
import type { ActionOf } from '../../../shared/actions/index.ts'
import { AppError } from '../../../shared/errors.ts'
import type { ObjectKind } from '../../../shared/model/secretOrConfig.ts'
import type { AcceptedAction } from '../../core/actions/acceptedAction.ts'
import type { SpecPair, StackFileRequest } from '../../core/actions/actionTools.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { list, text } from '../../core/docker/fieldSchemas.ts'
import { listObjects } from '../../core/state/read/secretsAndConfigs.ts'
import { updateServiceSpec, losesPlacement } from './updateServiceSpec.ts'
import { defineAction, type PreviewBody } from '../../core/actions/defineAction.ts'
import { consequence, pluralize, formatList } from '../../core/actions/previewText.ts'
import { canonicalizeSpec, type NetworkNames } from './canonicalizeSpec.ts'
import { assertSafeRollback } from './databaseVersionGuard.ts'
import { diffFields } from './fieldDiff.ts'
import { serviceFields } from './serviceFields.ts'
import { previewServiceAction, type ServiceContext } from './servicePreviewContext.ts'
import { describeRollingUpdate } from './describeRollingUpdate.ts'
import { summarizeSpec, type ChangePolicy } from './specSummary.ts'
import { readService, replicasOf, type RawService, type RawSpec } from '../../core/state/read/rawService.ts'

export type RollbackAction = ActionOf<'service.rollback'>

/** Returns the specs before and after a rollback. Throws if the service cannot be rolled back. */
function getRollbackSpecs({ Spec: current, PreviousSpec: previous }: RawService): SpecPair {
  if (!previous) throw noPreviousSpecError(current.Name)
  assertSafeRollback(current, previous)
  return [current, previous]
}

/** Throws AppError `input.invalid` if Docker has no previous spec for the service. */
export async function rollbackService(
  engine: Engine,
  action: RollbackAction,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  // Managers crash if a rollback removes the service's Placement field (see updateServiceSpec.ts). If
  // Docker's built-in rollback would do that, send the previous spec as a regular update instead.
  const specs = getRollbackSpecs(await readService(engine, action.service, signal))
  const canUseNativeRollback = !losesPlacement(...specs)
  const { before, warnings } = await updateServiceSpec(
    engine,
    action.service,
    {
      ...(canUseNativeRollback ? { query: { rollback: 'previous' } } : {}),
      // For a built-in rollback, Docker uses the previous spec that it has stored. The request still needs a
      // body, so send the current spec, as the Docker CLI does.
      apply: (service) => getRollbackSpecs(service)[canUseNativeRollback ? 0 : 1],
    },
    signal,
  )
  const { Name: name } = before.Spec
  return {
    target: { kind: 'service', id: before.ID, name },
    follow: { kind: 'serviceConverges', serviceId: before.ID, rollback: canUseNativeRollback },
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
  const [current, previous] = getRollbackSpecs(context.raw)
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
    intro: 'Restores the version that Docker saved before the last update.',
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
    note: 'To undo, roll back again.',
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
      const specs = getRollbackSpecs(details.raw)
      const missing = await findMissingObjects(context.engine, specs[1], context.signal)
      const body = rollbackPreview(details, names, missing)
      return context.tools.stackFile.preview(context, toFileRequest(action), specs, body)
    }),
  run: async (action, context) => {
    const { engine, tools, signal } = context
    const specs = getRollbackSpecs(await readService(engine, action.service, signal))
    const request = { ...toFileRequest(action), before: specs[0] }
    const saveFile = await tools.stackFile.prepareWrite(context, request, () => specs[1])
    const accepted = await rollbackService(engine, action, signal)
    const saved = await saveFile(specs)
    return {
      ...accepted,
      ...saved,
      warnings: [...accepted.warnings, ...saved.warnings],
      // An undo must not save a version that the files never had.
      undo: { kind: 'service.rollback', service: specs[0].Name, ...(!saved.onEnd && { stackFile: false }) },
    }
  },
})
