// Reports what an unfinished deploy left behind: a failed migration, new files, or services that were never created.
import { isRunOnce } from '#shared/model/swarm/service.ts'
import { isStackStopped } from '#shared/model/swarm/stoppedService.ts'
import { serviceSeverity } from '#shared/services/serviceSeverity.ts'
import { joinNames } from '#shared/text/strings.ts'
import type { ClusterState } from '../clusterState.ts'
import { finding, type HealthFinding } from './finding.ts'

/** @param findings the services' findings. A failed migration keeps its finding, so that it raises one alert. */
export function withDeployFindings(
  findings: HealthFinding[],
  { unfinishedDeploys = [], services, networks }: ClusterState,
): HealthFinding[] {
  if (unfinishedDeploys.length === 0) return findings
  const byStack = Map.groupBy(services.values(), ({ stack }) => stack)
  const result = [...findings]
  for (const { stack, revision, isRunning, changed, notCreated, replaces, newFiles } of unfinishedDeploys) {
    const members = byStack.get(stack) ?? []
    const exists = members.length > 0 || [...networks.values()].some((each) => each.stack === stack)
    if (!exists || isStackStopped(members)) continue
    const missing = joinNames(
      notCreated.filter((name) => !members.some((each) => each.name === name)),
      4,
    )
    const migration = members.find(
      (each) => each.reason?.final === true && isRunOnce(each) && changed.includes(each.name),
    )
    const index = result.findIndex(
      ({ kind, link }) => kind === 'serviceDegraded' && link?.id === migration?.id,
    )
    const failure = result[index]
    const action = newFiles?.undo && !isRunning ? { label: 'Roll back', action: newFiles.undo } : null
    if (migration !== undefined && failure !== undefined) {
      const isServing =
        members.some(({ running }) => running > 0) &&
        members.every((each) => serviceSeverity(each) !== 'critical')
      const text = [
        `migration ${migration.name} failed`,
        missing !== '' && `the deploy did not create ${missing}`,
        newFiles && !isRunning
          ? `the mounted files are still those of revision ${newFiles.revision}`
          : replaces !== undefined && isServing && `revision ${replaces} is still running`,
      ]
      const remedy = failure.remedy ?? 'Read the migration’s log, fix the cause, and deploy again.'
      result[index] = {
        ...failure,
        subject: stack,
        text: text.filter(Boolean).join('; '),
        remedy,
        ...(action && { action }),
      }
    } else if (newFiles?.areUnused || missing !== '') {
      const details = newFiles?.areUnused
        ? {
            text: `${stack} serves files of revision ${newFiles.revision}, but its deploy did not finish`,
            because: 'The services and the database schema may be older than these files',
            remedy: `Deploy ${stack} again, or roll back.`,
            action,
          }
        : {
            text: `the last deploy of ${stack} did not create ${missing}`,
            because: `Revision ${revision} failed or was interrupted`,
            remedy: `Deploy ${stack} again, or remove the stack.`,
          }
      const text = `the deploy of ${stack} has not ${missing === '' ? 'updated its services' : `created ${missing}`} yet`
      result.push(
        finding({
          kind: 'deployIncomplete',
          subject: stack,
          ...(isRunning ? { severity: 'ongoing', text } : { severity: 'degraded', ...details }),
        }),
      )
    }
  }
  return result
}
