// Checks whether a failed unattended update would roll back automatically, and suggests a fix if not.
import { at, numberOf } from '../../../shared/util/json.ts'
import type { ActionPreview } from '../../../shared/model/operation.ts'
import type { ServiceScene } from './scene.ts'
import { specFacts } from './specFacts.ts'

const second = 1e9
/** Most programs that fail after startup do so within this time. */
const leastNs = 30 * second
const usualNs = 60 * second

export function unattended({
  service: { name },
  raw,
}: Pick<ServiceScene, 'raw'> & {
  readonly service: Pick<ServiceScene['service'], 'name'>
}): NonNullable<ActionPreview['unattended']> {
  const { onFailure, monitorNs } = specFacts(raw.Spec).update
  const check = at(raw.Spec, 'TaskTemplate', 'ContainerSpec', 'Healthcheck')
  const sickNs =
    check === undefined
      ? 0
      : numberOf(at(check, 'StartPeriod')) +
        (numberOf(at(check, 'Interval')) || 30 * second) * (numberOf(at(check, 'Retries')) || 3)
  const needed = Math.max(leastNs, sickNs)
  if (onFailure === 'rollback' && monitorNs >= needed) return []
  const to = Math.max(usualNs, monitorNs, Math.ceil(sickNs / second + 10) * second)
  return [
    {
      text:
        onFailure === 'rollback'
          ? `${name} is monitored for only ${Math.round(monitorNs / second)} s after an update. A version that fails later is not rolled back.`
          : `${name} does not roll back automatically if a new version fails.`,
      action: {
        kind: 'service.edit',
        service: name,
        changes: [
          { field: 'update.onFailure', to: 'rollback' },
          { field: 'update.monitorNs', to },
        ],
        withRegistryAuth: false,
        stackFile: true,
      },
    },
  ]
}
