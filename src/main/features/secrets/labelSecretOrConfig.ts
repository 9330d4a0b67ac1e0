// Changes the labels of a secret or config. Docker does not allow any other field to be updated.
import { setTimeout as wait } from 'node:timers/promises'
import { labelChanges } from '../../../shared/swarm/labelChanges.ts'
import { AppError } from '../../../shared/errors.ts'
import type { ActionOf } from '../../../shared/actions/index.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { updateObject } from '../../core/docker/api/objects.ts'
import type { AcceptedAction } from '../../core/actions/acceptedAction.ts'
import { isOutOfSequence, staleValueError } from '../services/index.ts'
import { readObject } from './secretAndConfigRequests.ts'

export type LabelObjectAction = ActionOf<'secret.labels' | 'config.labels'>
type Labels = Readonly<Record<string, string>>

const MAX_ATTEMPTS = 6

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
  for (let attempt = 1; ; attempt += 1) {
    const { ID: id, Version: version, Spec: spec } = await readObject(engine, kind, reference, signal)
    const previous: Labels = spec.Labels ?? {}
    const { Name: name } = spec
    if (action.from !== undefined && countChanges(labelChanges(action.from, previous)) > 0) {
      throw staleValueError(`The labels of ${name}`, action.from, previous, (value) => JSON.stringify(value))
    }
    try {
      await updateObject(engine, kind, id, { ...spec, Labels: action.labels }, signal, {
        version: version.Index,
        about: `${kind} ${name}`,
      })
    } catch (error) {
      if (!isOutOfSequence(error)) throw error
      if (attempt === MAX_ATTEMPTS) {
        throw new AppError(
          'engine.conflict',
          `Could not update ${name} because someone else keeps changing it.`,
          {
            cause: error,
          },
        )
      }
      await wait(20 * attempt, undefined, { signal })
      continue
    }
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
}

const countChanges = ({ added, changed, removed }: ReturnType<typeof labelChanges>): number =>
  added.length + changed.length + removed.length
