// Changes the labels of a secret or config. Docker does not allow any other field to be updated.
import { labelChanges } from '#shared/swarm/labelChanges.ts'
import type { ActionOf } from '#shared/actions/index.ts'
import type { Engine } from '#core/docker/engine.ts'
import { updateObject } from '#core/docker/api/objects.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import { staleValueError } from '../services/index.ts'
import { readObject } from './secretAndConfigRequests.ts'
import { retryOnConflict } from '#core/docker/retryOnConflict.ts'

export type LabelObjectAction = ActionOf<'secret.labels' | 'config.labels'>
type Labels = Readonly<Record<string, string>>

/**
 * Sends the current spec with the new labels to POST /secrets/{id}/update or /configs/{id}/update.
 * Throws AppError `engine.conflict` if the current labels no longer match `action.from`.
 */
export async function labelSecretOrConfig(
  engine: Engine,
  action: LabelObjectAction,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  const kind = action.kind === 'secret.labels' ? 'secret' : 'config'
  const reference = action.kind === 'secret.labels' ? action.secret : action.config
  let name = reference
  const update = async (): Promise<AcceptedAction> => {
    const { ID: id, Version: version, Spec: spec } = await readObject(engine, kind, reference, signal)
    const previous: Labels = spec.Labels ?? {}
    name = spec.Name
    if (action.from !== undefined && countChanges(labelChanges(action.from, previous)) > 0) {
      throw staleValueError(`The labels of ${name}`, action.from, previous, (value) => JSON.stringify(value))
    }
    await updateObject(engine, kind, id, { ...spec, Labels: action.labels }, signal, {
      version: version.Index,
      about: `${kind} ${name}`,
    })
    const changeCount = countChanges(labelChanges(previous, action.labels))
    const labels = { labels: { ...previous }, from: action.labels }
    return {
      target: { kind, id, name },
      follow: {
        kind: 'nothing',
        detail: changeCount === 1 ? '1 label changed' : `${changeCount} labels changed`,
      },
      warnings: [],
      undo:
        changeCount === 0
          ? null
          : kind === 'secret'
            ? { kind: 'secret.labels', secret: name, ...labels }
            : { kind: 'config.labels', config: name, ...labels },
      action: action.kind === 'secret.labels' ? { ...action, secret: name } : { ...action, config: name },
    }
  }
  return retryOnConflict(
    update,
    signal,
    () => `Could not update ${name} because someone else keeps changing it.`,
  )
}

const countChanges = ({ added, changed, removed }: ReturnType<typeof labelChanges>): number =>
  added.length + changed.length + removed.length
