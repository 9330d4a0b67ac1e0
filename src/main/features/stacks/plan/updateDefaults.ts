// Gives a project's services the settings with which a deploy drops no request. They depend on the swarm, so the plan
// adds them instead of the translation. A service gets them with its next change, and they never cause one.
import { isDeepStrictEqual } from 'node:util'
import {
  hasQueueVolume,
  hostnameOf,
  toDefaultHostname,
  withBrokerHostname,
} from '#shared/databases/rabbitMq.ts'
import type { PlanField } from '#shared/model/swarm/stack.ts'
import { withTaskSwitchOptions } from '#shared/network/traefikOptions.ts'
import type { ServiceSpec } from '#shared/services/dockerSpec.ts'
import { canonicalizeSpec, restartsTasks, serviceFields } from '../../services/index.ts'
import { networkNames } from '../model/readLiveSwarm.ts'
import { canRunTwice, isSite, needsMountsAlone, type ProjectService, type UpdateFacts } from './sites.ts'
import {
  containerOf,
  DEFAULTS_LABEL,
  hasSameRequest,
  keepTaskDefaults,
  withTaskDefaults,
} from './taskDefaults.ts'

const POLICY = { Parallelism: 1, Order: 'start-first', Monitor: 5e9, FailureAction: 'pause' }
const UPDATE_CONFIG = { ...POLICY, FailureAction: 'rollback' }
export const TASK_DEFAULT_FIELD = /^(?:healthcheck\.|init$)/

/**
 * Adds a project's defaults. In any stack, it also keeps RabbitMQ's host name. If the running service has no
 * `hostname`, it is added only when the task restarts for another reason.
 */
export function withUpdateDefaults(requested: ProjectService, facts: UpdateFacts): ServiceSpec {
  const { key, name, live } = requested
  const service = { ...requested, spec: withBrokerHostname(requested.spec, hostnameOf(live?.spec)) }
  const spec = facts.record ? withProjectDefaults(service, facts) : service.spec
  if (!hasQueueVolume(spec)) return spec
  const names = networkNames(facts.live.networks)
  if (live && !restartsTasks(canonicalizeSpec(live.spec, names), canonicalizeSpec(spec, names))) return spec
  const task = [...facts.state.tasks.values()].find(
    (each) => each.serviceId === live?.id && each.phase === 'running',
  )
  const running = task?.containerId ? toDefaultHostname(task.containerId) : undefined
  return withBrokerHostname(spec, running ?? facts.hostnames?.[name] ?? key)
}

function withProjectDefaults(service: ProjectService, facts: UpdateFacts): ServiceSpec {
  const canonical = (spec: ServiceSpec) => canonicalizeSpec(spec, networkNames(facts.live.networks))
  const current = canonical(service.live?.spec ?? {})
  const kept = keepTaskDefaults(service, facts)
  const running = [kept, withTaskSwitchOptions(kept)].find((each) => !restartsTasks(current, canonical(each)))
  const spec = running ?? withTaskSwitchOptions(withTaskDefaults(service, facts))
  if (spec.UpdateConfig || needsMountsAlone(service, facts)) return spec
  const startFirst = { ...spec, UpdateConfig: UPDATE_CONFIG, RollbackConfig: spec.RollbackConfig ?? POLICY }
  const unchanged = [spec, startFirst].find((each) => isDeepStrictEqual(canonical(each), current))
  if (unchanged || !isSite(service, facts) || !canRunTwice(service, facts)) return unchanged ?? spec
  const hadDefaults = isDeepStrictEqual(canonical(startFirst).UpdateConfig, current.UpdateConfig)
  // Without a health check, Docker stops the old task before the new one can respond.
  return hasHealthCheck({ ...service, spec }, facts, hadDefaults) ? startFirst : spec
}

/** @param hadCheck stands in for an image that was not inspected */
export function hasHealthCheck(
  { key, name, spec }: ProjectService,
  facts: UpdateFacts,
  hadCheck = false,
): boolean {
  const [test] = containerOf(spec).Healthcheck?.Test ?? []
  if (test !== undefined) return test !== 'NONE'
  const image = facts.images?.get(name)
  return image ? image.check !== undefined : hadCheck || facts.record?.imageChecks.includes(key) === true
}

/** A plan lists only the user's changes. Its note on the service names the order. */
export function omitDefaults(fields: readonly PlanField[], service: ProjectService, facts: UpdateFacts) {
  const { UpdateConfig, RollbackConfig } = service.spec
  const hidesTaskDefaults = facts.record && service.live && hasSameRequest(service, facts)
  const requested = serviceFields(service.spec)
  return fields.filter(({ name, now }) => {
    if (name === `deploy.labels.${DEFAULTS_LABEL}`) return false
    if (TASK_DEFAULT_FIELD.test(name)) return !hidesTaskDefaults && (now !== null || requested.has(name))
    return now !== null || UpdateConfig || !(RollbackConfig ? /^update_/ : /^(update|rollback)_/).test(name)
  })
}
