// Refuses a change to an app's tasks that the promotion of its canary would undo.
import { readCanaryRecord } from '#shared/apps/appStateLabels.ts'
import { AppError } from '#shared/errors.ts'
import type { ServiceSpec } from '#shared/services/dockerSpec.ts'
import { orNull } from '#core/docker/notFound.ts'
import { readService } from '#core/state/read/rawService.ts'
import { serviceFields } from '../../services/index.ts'
import { forEachService } from '../check.ts'

/** Omits restarts and pins. A promotion replaces the tasks anyway, and keeps the pins. */
function listTaskFields({ TaskTemplate }: ServiceSpec) {
  const { Constraints, Platforms: _, ...placement } = TaskTemplate?.Placement ?? {}
  const Placement = {
    ...placement,
    Constraints: (Constraints ?? []).filter((each) => !/^node\.(?:hostname|id)\b/i.test(each)),
  }
  return serviceFields({ TaskTemplate: { ...TaskTemplate, ForceUpdate: 0, Placement } })
}

export const checkCanary = forEachService(async ({ name, before, after, isCanary, isRollback }, facts) => {
  if (before === null || isCanary || isRollback || facts.managesData) return null
  const id = facts.state.services.values().find(({ labels }) => readCanaryRecord(labels)?.app === name)?.id
  const canary = id === undefined ? null : await orNull(readService(facts.engine, id, facts.signal))
  if (canary === null) return null
  const [current, wanted, promoted] = [
    listTaskFields(before),
    listTaskFields(after),
    listTaskFields(canary.Spec),
  ]
  const isUndone = (field: string): boolean =>
    [current, promoted].every((fields) => fields.get(field)?.compare !== wanted.get(field)?.compare) &&
    // A promotion keeps a new mount.
    (promoted.has(field) || !field.startsWith('volumes.'))
  if (![...current.keys(), ...wanted.keys()].some(isUndone)) return null
  throw new AppError(
    'engine.conflict',
    `Two versions of ${name} are running, and the new one would undo this change.`,
    {
      hint: `Replace the old version or remove the new one first. Or make the same change to ${canary.Spec.Name} first.`,
    },
  )
})
