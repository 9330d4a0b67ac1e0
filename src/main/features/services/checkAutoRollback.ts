// Checks whether Docker would roll a service back if an unattended update failed. If not, it suggests a
// fix.
import type { ActionPreview } from '#shared/state/operation.ts'
import { SECOND_NS } from '#shared/util/unitSizes.ts'
import type { ServiceContext } from './servicePreviewContext.ts'
import { summarizeSpec } from './specSummary.ts'

/** The shortest acceptable monitor period after an update. Most broken versions fail within this time. */
const MIN_MONITOR_NS = 30 * SECOND_NS
const DEFAULT_MONITOR_NS = 60 * SECOND_NS

export function checkAutoRollback({
  service: { name },
  raw,
}: Pick<ServiceContext, 'raw'> & {
  readonly service: Pick<ServiceContext['service'], 'name'>
}): NonNullable<ActionPreview['unattended']> {
  const { onFailure, monitorNs } = summarizeSpec(raw.Spec).update
  const healthcheck = raw.Spec.TaskTemplate.ContainerSpec?.Healthcheck
  const unhealthyAfterNs =
    healthcheck === undefined
      ? 0
      : (healthcheck?.StartPeriod ?? 0) +
        (healthcheck?.Interval || 30 * SECOND_NS) * (healthcheck?.Retries || 3)
  const requiredMonitorNs = Math.max(MIN_MONITOR_NS, unhealthyAfterNs)
  if (onFailure === 'rollback' && monitorNs >= requiredMonitorNs) return []
  const suggestedMonitorNs = Math.max(
    DEFAULT_MONITOR_NS,
    monitorNs,
    Math.ceil(unhealthyAfterNs / SECOND_NS + 10) * SECOND_NS,
  )
  return [
    {
      text:
        onFailure === 'rollback'
          ? `${name} is monitored for only ${Math.round(monitorNs / SECOND_NS)} s after an update. If the new version fails after that, it will not be rolled back.`
          : `${name} will not roll back automatically if a new version fails.`,
      action: {
        kind: 'service.edit',
        service: name,
        changes: [
          { field: 'update.onFailure', to: 'rollback' },
          { field: 'update.monitorNs', to: suggestedMonitorNs },
        ],
        withRegistryAuth: false,
        stackFile: true,
      },
    },
  ]
}
