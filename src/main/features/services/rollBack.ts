// Roll back: the spec before the last update, as the engine kept it.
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

/** POST …/update?rollback=previous. Errors: `input.invalid` at `service` where the engine keeps no earlier spec. */
export async function rollbackService(
  engine: Engine,
  action: RollbackAction,
  signal: AbortSignal,
): Promise<Accepted> {
  // Managers crash where an update takes the Placement away (changeService.ts), and the engine's own rollback would.
  const { Spec: now, PreviousSpec: earlier } = await readService(engine, action.service, signal)
  const isSafe = !earlier || !losesPlacement(now, earlier)
  const { before, warnings } = await changeService(
    engine,
    action.service,
    {
      ...(isSafe ? { query: { rollback: 'previous' } } : {}),
      // The engine takes its own copy of the earlier spec; the body is what it is now, as the docker CLI sends it.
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
  new AppError('input.invalid', `${name} has no earlier version to roll back to.`, {
    field: 'service',
    hint: 'The engine keeps one only after an update.',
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

/** GET /secrets and /configs, where it used any. @param previous PreviousSpec. @returns as in `secret db_password` */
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
 * @param networks their names by id
 * @param gone secrets and configs of the earlier version that are no longer there, as in `secret db_password`.
 * Errors: `input.invalid` at `service` where there is nothing to go back to.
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
      : // They come with the image.
        fieldDiff(was, will, undefined).fields.filter((field) => !field.name.startsWith('platforms.'))
  const stops = replicasOf(previous) === 0 && replicasOf(now) !== 0
  return {
    title: `Roll ${name} back?`,
    intro: 'It goes back to the version before its last update, as the engine kept it.',
    settings: { headline: counted(changed.length, 'field changes', 'fields change'), detail: '', changed },
    consequences: [
      ...(changed.length === 0 ? [consequence('idle', 'The version before asked for the same.')] : []),
      ...(gone.length === 0
        ? []
        : [
            consequence(
              'bad',
              `No task will start: the version before needs ${listed(gone)}, which ${gone.length === 1 ? 'is' : 'are'} gone.`,
              'Update the service to what it should use instead.',
            ),
          ]),
      ...(stops
        ? [
            consequence(
              'bad',
              'It serves nothing any more.',
              'The version before was scaled to 0, as for the copy of a volume. Scale it up afterwards.',
            ),
          ]
        : replacement({ ...scene, raw: { ...scene.raw, Spec: previous } }, rollbackPolicy(now))),
    ],
    confirm: `Roll ${name} back`,
    destructive: stops,
    typedName: null,
    note: 'Can be undone with Roll back once more.',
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
