// Checks that the nodes can run a service's tasks as specified.
import { ignoresStartInterval } from '../../../shared/model/swarm/node.ts'
import { findStartFirstObstacles } from '../../../shared/swarm/placement.ts'
import { formatDuration } from '../../../shared/text/units.ts'
import { getPath, numberOf } from '../../../shared/util/json.ts'
import {
  findEligibleNodes,
  findUnschedulable,
  formatPlacementFailures,
  summarizeSpec,
  toPlaceable,
} from '../services/index.ts'
import { isStoppedSpec } from '../../core/state/read/stoppedSpec.ts'
import { forEachService, warning, type Check } from './check.ts'

export const checkPlacement: Check = (services, { state }) =>
  findUnschedulable(
    services.flatMap(({ name, after }) => (isStoppedSpec(after) ? [] : { name, spec: after })),
    [...state.nodes.values()],
  )

/** A start-first update hangs if the old task holds a port or resources that the new task needs. */
export const checkStartFirst = forEachService(({ id, name, after, restarts, stopsFirst }, { state }) => {
  if (id === null || !restarts || stopsFirst === true) return null
  if (summarizeSpec(after).update.order !== 'start-first') return null
  const [tasks, nodes] = [[...state.tasks.values()], [...state.nodes.values()]]
  const obstacles = findStartFirstObstacles(toPlaceable(name, after, id), tasks, state.services, nodes)
  if (obstacles === null) return null
  return warning(
    'plan.startFirst',
    name,
    `The update of ${name} cannot finish: with start-first, the old and new tasks must run at the same time, but ${formatPlacementFailures(obstacles)}.`,
    'Set the update order to stop-first.',
  )
})

/** Before version 25, Docker ignores a health check's start interval, and waits for the regular interval. */
export const checkStartInterval = forEachService(({ name, after }, { state }) => {
  const check = getPath(after, 'TaskTemplate', 'ContainerSpec', 'Healthcheck')
  const startInterval = numberOf(getPath(check, 'StartInterval'))
  const interval = numberOf(getPath(check, 'Interval')) || 30e9
  if (startInterval === 0 || startInterval >= interval) return null
  const [first, ...others] = findEligibleNodes(name, after, [...state.nodes.values()]).filter(
    ignoresStartInterval,
  )
  if (first === undefined) return null
  const subject =
    others.length === 0 ? `${first.hostname} runs` : `${first.hostname} and ${others.length} more run`
  return warning(
    'plan.startInterval',
    name,
    `${subject} Docker ${first.engineVersion}, which ignores healthcheck.start_interval. Tasks of ${name} will wait ${formatDuration(interval)} for their first health check and show as “starting” until then.`,
    'Set a shorter healthcheck.interval, or update Docker to 25 or later.',
  )
})
