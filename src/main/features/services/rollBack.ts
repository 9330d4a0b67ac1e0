import { z } from 'zod'
import type { ActionOf } from '../../../shared/actions/index.ts'
import { AppError } from '../../../shared/errors.ts'
import type { ObjectKind } from '../../../shared/model/swarmObject.ts'
import type { Accepted } from '../../core/actions/accepted.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { list, text } from '../../core/docker/fields.ts'
import { listObjects } from '../../core/state/read/swarmObjects.ts'
import { changeService, losesPlacement } from './changeService.ts'
import { defineAction, type PreviewBody } from '../../core/actions/define.ts'
import { consequence, counted, listed } from '../../core/actions/consequence.ts'
import { canonical, type NetworkNames } from './canonical.ts'
import { refuseRollback } from './databaseVersion.ts'
import { fieldDiff } from './fieldDiff.ts'
import { serviceFields } from './serviceFields.ts'
import { previewOn, type ServiceScene } from './scene.ts'
import { replacement } from './replacement.ts'
import { specFacts, type ChangePolicy } from './specFacts.ts'
import { readService, replicasOf, type RawSpec } from '../../core/state/read/rawService.ts'

export type RollbackAction = ActionOf<'service.rollback'>

/** POST …/update?rollback=previous. Errors: `input.invalid` on `service` if Docker has no previous spec. */
export async function rollbackService(
  engine: Engine,
  action: RollbackAction,
  signal: AbortSignal,
): Promise<Accepted> {
  // Docker's own rollback could remove Placement, which crashes managers (see changeService.ts).
  const { Spec: now, PreviousSpec: earlier } = await readService(engine, action.service, signal)
  const isSafe = !earlier || !losesPlacement(now, earlier)
  const { before, warnings } = await changeService(
    engine,
    action.service,
    {
      ...(isSafe ? { query: { rollback: 'previous' } } : {}),
      // Docker uses its stored previous spec. Like the Docker CLI, send the current spec as the body.
      apply: ({ Spec: spec, PreviousSpec: previous }) => {
        if (!previous) throw noEarlierSpec(spec.Name)
        refuseRollback(spec, previous)
        return isSafe ? spec : previous
      },
    },
    signal,
  )
  const { Name: name } = before.Spec
  return {
    target: { kind: 'service', id: before.ID, name },
    follow: { kind: 'serviceConverges', serviceId: before.ID, rollback: isSafe },
    warnings,
    undo: { kind: 'service.rollback', service: name },
    action: { ...action, service: name },
  }
}

export const noEarlierSpec = (name: string): AppError =>
  new AppError('input.invalid', `${name} has no previous version to roll back to.`, {
    field: 'service',
    hint: 'Docker keeps a previous version only after an update.',
  })

const earlierSpec = z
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

/** Lists the secrets and configs in a PreviousSpec that no longer exist, such as `secret db_password`. */
export async function goneObjects(engine: Engine, previous: unknown, signal: AbortSignal): Promise<string[]> {
  const container = earlierSpec.parse(previous)?.TaskTemplate.ContainerSpec
  const gone = async (kind: ObjectKind, used: ReadonlyArray<{ id: string; name: string }>) => {
    if (used.length === 0) return []
    const there = new Set((await listObjects(engine, kind, signal)).map(({ id }) => id))
    return used.filter(({ id }) => !there.has(id)).map(({ name }) => `${kind} ${name}`)
  }
  const secrets = container?.Secrets.map(({ SecretID: id, SecretName: name }) => ({ id, name })) ?? []
  const configs = container?.Configs.map(({ ConfigID: id, ConfigName: name }) => ({ id, name })) ?? []
  const found = await Promise.all([gone('secret', secrets), gone('config', configs)])
  return [...new Set(found.flat())]
}

/**
 * Errors: `input.invalid` on `service` if there is no previous version.
 * @param missing the result of `findMissingObjects`
 */
export function rollbackPreview(
  scene: ServiceScene,
  networks: NetworkNames = new Map(),
  gone: readonly string[] = [],
): PreviewBody {
  const { name } = scene.service
  const { Spec: now, PreviousSpec: previous } = scene.raw
  if (!previous) throw noEarlierSpec(name)
  refuseRollback(now, previous)
  const [was, will] = [now, previous].map((spec) => serviceFields(canonical(spec, networks)))
  const changed =
    was === undefined || will === undefined
      ? []
      : // Platforms are derived from the image.
        fieldDiff(was, will, undefined).fields.filter((field) => !field.name.startsWith('platforms.'))
  const stops = replicasOf(previous) === 0 && replicasOf(now) !== 0
  return {
    title: `Roll ${name} back?`,
    intro: 'Restores the version that Docker saved before the last update.',
    settings: { headline: counted(changed.length, 'field changes', 'fields change'), detail: '', changed },
    consequences: [
      ...(changed.length === 0 ? [consequence('idle', 'The previous version has the same settings.')] : []),
      ...(gone.length === 0
        ? []
        : [
            consequence(
              'bad',
              `No tasks will start: the previous version needs ${listed(gone)}, which no longer ${gone.length === 1 ? 'exists' : 'exist'}.`,
              'Edit the service instead of rolling it back.',
            ),
          ]),
      ...(stops
        ? [
            consequence(
              'bad',
              'The service becomes unavailable.',
              'The previous version was scaled to 0, for example during a volume backup. Scale it up afterward.',
            ),
          ]
        : replacement({ ...scene, raw: { ...scene.raw, Spec: previous } }, rollbackPolicy(now))),
    ],
    confirm: `Roll ${name} back`,
    destructive: stops,
    typedName: null,
    note: 'To undo, roll back again.',
  }
}

const rollbackPolicy = (spec: RawSpec): ChangePolicy => specFacts(spec).rollback

export const rollBack = defineAction<'service.rollback'>({
  preview: (wish, asked) =>
    previewOn(wish, asked, async (scene) => {
      const { networks } = await asked.tools.picture(asked.signal)
      const names = new Map([...networks].map(([id, { name }]) => [id, name]))
      const gone = await goneObjects(asked.engine, scene.raw.PreviousSpec, asked.signal)
      return rollbackPreview(scene, names, gone)
    }),
  run: (wish, { engine, signal }) => rollbackService(engine, wish, signal),
})
