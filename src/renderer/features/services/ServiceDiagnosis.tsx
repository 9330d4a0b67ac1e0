// Explains why a service is not running as specified, with a summary, Docker's message and suggested fixes.
// Depending on the problem, also lists the failed placement rules or the recent task exits.
import { Button, UnstyledButton } from '@mantine/core'
import { useMemo, useState } from 'react'
import { Link } from 'react-router'
import { localData, type Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { isTaskProblem, serviceSeverity } from '#shared/services/serviceSeverity.ts'
import type { HealthReason } from '#shared/state/cluster.ts'
import {
  explainPlacement,
  rollbackRemedy,
  suggestRollback,
  type PlacementRemedy,
} from '#shared/state/explainPlacement.ts'
import { address } from '#api/pageUrls.ts'
import { allTasks } from '#api/applyClusterChanges.ts'
import { useCluster, useConnectionId } from '#api/clusterHooks.ts'
import { serviceStatus } from '#ui/status/status.ts'
import { formatBytes } from '#ui/format.ts'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import { ActionButton } from '../actions/ActionButton.tsx'
import { useContainerExit } from './useContainerExit.ts'
import { RecentTaskExits } from './RecentTaskExits.tsx'
import { PlacementMatrix } from './PlacementMatrix.tsx'
import { useSubnetConflict } from './useSubnetConflict.ts'
import classes from './ServiceDiagnosis.module.css'

export interface ServiceDiagnosisProps {
  readonly service: Service
  /** Includes stopped tasks. Null while loading. */
  readonly tasks: readonly Task[] | null
  /** Also folds the first fix, and truncates the summary to one line. */
  readonly isCollapsed?: boolean
}

export function ServiceDiagnosis({ service, tasks, isCollapsed = false }: ServiceDiagnosisProps) {
  const [isOpen, setOpen] = useState(false)
  const state = useCluster()
  const { reason } = service
  // A global service with no eligible node shows as stopped, because Swarm creates no pending tasks for it.
  const isUnplaced =
    service.health === 'stopped' ||
    (state.tasksByService.get(service.id) ?? []).some(
      ({ phase, error }) => phase === 'pending' && error !== null,
    )
  const placement = useMemo(
    () =>
      isUnplaced && reason !== null
        ? explainPlacement(service, state.nodes, allTasks(state.tasksByService), state.servicesById)
        : null,
    [isUnplaced, reason, service, state.nodes, state.tasksByService, state.servicesById],
  )
  const { memory } = useContainerExit(service, tasks)
  const subnetRemedy = useSubnetConflict(service, tasks)
  if (reason === null) return null
  const { status } = serviceStatus(service)
  const finding = state.health?.reasons.find((each) => each.link?.id === service.id && isTaskProblem(each))
  const remedies =
    placement?.remedies ?? getSuggestedFixes(service, tasks, finding, subnetRemedy ?? memory?.remedy)
  const cause = placement?.cause ?? (reason.lacks === 'address' ? finding?.because : null) ?? reason.plain
  const summary =
    memory === null ? cause : cause.replace('(killed)', `(out of memory, limit ${formatBytes(memory.limit)})`)
  const isCrashLooping = service.crashLoop !== null
  const [firstRemedy, ...otherRemedies] = remedies
  const hasEvidence = placement !== null || isCrashLooping || reason.engine !== null
  const isOneLine = isCollapsed && !isOpen
  return (
    <section
      className={classes.reason}
      data-status={status}
      aria-label={`Why ${service.name} needs attention`}
    >
      <p className={classes.plain} data-one-line={isOneLine || undefined}>
        <StatusGlyph status={status} size={16} />
        <span>{summary}</span>
        {(isCollapsed || hasEvidence || otherRemedies.length > 0) && (
          <UnstyledButton className={classes.fold} aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
            {isOpen ? 'Hide details' : 'Show details'}
          </UnstyledButton>
        )}
      </p>
      {!isOneLine && isCrashLooping && tasks !== null && (
        <RecentTaskExits service={service} tasks={tasks} isLatestOnly={!isOpen} />
      )}
      {!isOneLine && firstRemedy !== undefined && (
        <ul className={classes.help} aria-label="Suggested fixes">
          <Remedy remedy={firstRemedy} />
          {isOpen && otherRemedies.map((remedy) => <Remedy key={remedy.title} remedy={remedy} />)}
        </ul>
      )}
      {isOpen && (
        <>
          {placement !== null && <PlacementMatrix table={placement} />}
          {reason.engine !== null && <p className={classes.engine}>{reason.engine}</p>}
        </>
      )}
    </section>
  )
}

function Remedy({ remedy }: { readonly remedy: PlacementRemedy }) {
  const connectionId = useConnectionId()
  const {
    title,
    detail,
    button: { label, does },
  } = remedy
  return (
    <li>
      <div className={classes.remedy}>
        <div>
          <b>{title}</b>
          <p>{detail}</p>
        </div>
        {'open' in does ? (
          <Button component={Link} to={hrefOf(connectionId, does)} size="xs" variant="default">
            {label}
          </Button>
        ) : (
          <ActionButton action={does} size="xs">
            {label}
          </ActionButton>
        )}
      </div>
    </li>
  )
}

type RemedyLink = Extract<PlacementRemedy['button']['does'], { readonly open: string }>

function hrefOf(connectionId: string, { open, name }: RemedyLink): string {
  if (open === 'node') return address.node(connectionId, name)
  if (open === 'volume') return address.volume(connectionId, name)
  if (open === 'stack') return address.stack(connectionId, name)
  if (open === 'restore') return `${address.backups(connectionId)}?restore=${encodeURIComponent(name)}`
  if (open === 'edit') return address.editService(connectionId, name)
  return address.service(connectionId, name, open === 'service' ? undefined : open)
}

/**
 * Builds the suggested fixes for an unhealthy service: restart, fix the cause, roll back, or scale to 0. Fixes
 * for tasks that cannot be scheduled come from `explainPlacement` instead.
 */
function getSuggestedFixes(
  service: Service,
  tasks: readonly Task[] | null,
  finding: HealthReason | undefined,
  specificRemedy: PlacementRemedy | undefined,
): readonly PlacementRemedy[] {
  if (serviceSeverity(service) === null) return []
  const { name, mode, reason } = service
  const action = finding?.action?.action
  const fix = specificRemedy ?? suggestFix(service, tasks, finding)
  // A rollback or any other update would make a stale mount permanent.
  if (action?.kind === 'volume.relocate' && fix !== null) return [fix]
  // A finding offers every useful rollback, unless a more specific fix takes its place.
  const rollback = finding === undefined || reason?.lacks || reason?.isKilled ? suggestRollback(service) : []
  return [
    ...(action?.kind === 'service.restart'
      ? [
          {
            title: 'Restart the service',
            detail: 'Swarm will start new tasks.',
            button: { label: 'Restart…', does: action },
          },
        ]
      : []),
    ...(fix === null ? [] : [fix]),
    ...(action?.kind === 'service.rollback' ? [rollbackRemedy(name)] : rollback),
    ...(specificRemedy === undefined ? suggestFiles(service, tasks) : []),
    ...(mode.kind === 'replicated' && mode.replicas > 0
      ? [
          {
            title: 'Stop the service for now',
            detail: 'Scale to 0. The service’s settings and volumes are kept.',
            button: {
              label: 'Scale to 0…',
              does: { kind: 'service.scale', service: name, replicas: 0, from: mode.replicas } as const,
            },
          },
        ]
      : []),
  ]
}

/** Offers the finding's action. Without one, links to the settings, or to the logs if a task exited with an error. */
function suggestFix(
  { name, reason }: Service,
  tasks: readonly Task[] | null,
  finding: HealthReason | undefined,
): PlacementRemedy | null {
  const title = 'Fix the cause'
  const detail = finding?.remedy ?? reason?.remedy
  if (detail !== undefined) {
    if (finding?.volume !== undefined)
      return {
        title,
        detail,
        button: { label: 'Show volume', does: { open: 'volume', name: finding.volume } },
      }
    const offer = finding?.action
    return offer && offer.action.kind !== 'service.restart' && offer.action.kind !== 'service.rollback'
      ? { title, detail, button: { label: `${offer.label}…`, does: offer.action } }
      : { title, detail, button: { label: 'Edit settings', does: { open: 'edit', name } } }
  }
  return hasExitedWithError(tasks)
    ? {
        title: 'Find the cause',
        detail: 'The logs include the output of stopped tasks.',
        button: { label: 'Open logs', does: { open: 'logs', name } },
      }
    : null
}

function suggestFiles({ name, data }: Service, tasks: readonly Task[] | null): PlacementRemedy[] {
  const mounts = [localData(data), data.written, data.readOnlyPaths ?? [], data.shares ?? []].flat()
  if (mounts.length === 0 || !hasExitedWithError(tasks)) return []
  return [
    {
      title: 'Fix a file',
      detail: 'You can edit mounted files while the service is down.',
      button: { label: 'Open files', does: { open: 'files', name } },
    },
  ]
}

function hasExitedWithError(tasks: readonly Task[] | null): boolean {
  const lastFailedTask = (tasks ?? [])
    .filter(({ phase }) => phase === 'failed')
    .reduce<Task | null>(
      (newest, task) => (newest !== null && newest.since > task.since ? newest : task),
      null,
    )
  return /non-zero exit/.test(lastFailedTask?.error ?? '')
}
