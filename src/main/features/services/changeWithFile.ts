// Shared by the actions that change a service's settings: sends the update, tracks it, updates the stack file
// and builds the undo action. See `scale.ts` for the simplest example.
import type { Action, ActionOf } from '../../../shared/actions/index.ts'
import type { Accepted } from '../../core/actions/accepted.ts'
import type { Asked, PreviewBody } from '../../core/actions/define.ts'
import { readService, replicasOf, type RawService, type RawSpec } from '../../core/state/read/rawService.ts'
import { normalizeService } from '../../core/state/records/serviceRecord.ts'
import { changeService } from './changeService.ts'
import { checkFloatingDatabase, keepingMajor } from './databaseVersion.ts'
import { previewOn, type ServiceScene } from './scene.ts'
import { stable } from '../../../shared/util/json.ts'

type Wish = ActionOf<'service.scale' | 'service.image' | 'service.edit'>

interface Change {
  /** Returns the new spec as the stack file would describe it. Throws if the change is not possible. */
  readonly apply: (spec: RawSpec) => RawSpec
  /** Returns null if there is nothing to undo. */
  readonly undo: (before: RawSpec, after: RawSpec) => Action | null
  /** Returns the action with the resolved service name and previous values filled in. */
  readonly done: (before: RawSpec) => Action
  /** The additional data that Docker needs for an image change. */
  readonly image?: {
    readonly into: (spec: RawSpec) => RawSpec
    readonly login: string | undefined
    readonly check: (before: RawSpec) => void
    readonly warningsOn: (before: RawService) => readonly string[]
  } | null
}

export async function changeWithFile(asked: Asked, wish: Wish, change: Change): Promise<Accepted> {
  const { image } = change
  const apply = (spec: RawSpec): RawSpec => keepingMajor(spec, change.apply(spec))
  const sent = (spec: RawSpec): RawSpec => image?.into(apply(spec)) ?? apply(spec)
  // Even an identical update overwrites PreviousSpec, which a rollback needs. Image rules make their own comparison.
  if (
    asked.tools.caller.ruleId !== undefined &&
    wish.kind !== 'service.image' &&
    image?.login === undefined
  ) {
    const { ID: id, Spec: spec } = await readService(asked.engine, wish.service, asked.signal)
    if (stable(sent(spec)) === stable(spec))
      return {
        target: { kind: 'service', id, name: spec.Name },
        follow: { kind: 'nothing', detail: `${spec.Name} needs no change` },
        warnings: [],
        undo: null,
        action: change.done(spec),
        commands: [],
      }
  }
  const keepFile = await asked.tools.stackFile.keeper(asked, wish, apply)
  const { before, warnings } = await changeService(
    asked.engine,
    wish.service,
    {
      registryAuth: image?.login,
      apply: (service) => {
        const changed = sent(service.Spec)
        image?.check(service.Spec)
        const addsTasks = (replicasOf(changed) ?? 0) > (replicasOf(service.Spec) ?? 0)
        if (addsTasks && asked.tools.caller.ruleId !== undefined) {
          const error = checkFloatingDatabase(changed, normalizeService(service))
          if (error !== null) throw error
        }
        return changed
      },
    },
    asked.signal,
  )
  const after = sent(before.Spec)
  const kept = await keepFile([before.Spec, after])
  return {
    target: { kind: 'service', id: before.ID, name: before.Spec.Name },
    follow: { kind: 'serviceConverges', serviceId: before.ID, rollback: false },
    ...kept,
    warnings: [...(image?.warningsOn(before) ?? []), ...warnings, ...kept.warnings],
    undo: change.undo(before.Spec, after),
    action: change.done(before.Spec),
  }
}

export const previewWithFile = (
  asked: Asked,
  wish: Wish,
  apply: Change['apply'],
  preview: (scene: ServiceScene) => PreviewBody,
): Promise<PreviewBody> =>
  previewOn(wish, asked, (scene) => {
    const { Spec: spec } = scene.raw
    return asked.tools.stackFile.preview(asked, wish, [spec, keepingMajor(spec, apply(spec))], preview(scene))
  })
