// Adapts start order, restart policy and replica count.
import { expandVariables, type RuleContext } from '../ruleContext.ts'
import {
  dropKey,
  hasKey,
  mapIn,
  setKey,
  textIn,
  valueOf,
  ensureMap,
  plainScalar,
} from '#shared/yaml/yamlNodes.ts'
import { keepRunningSettings } from './runningSettings.ts'
import { readDependencies } from './startOrder.ts'

export function adaptLifecycle(context: RuleContext): void {
  adaptRestart(context)
  adaptRestartCondition(context)
  adaptScale(context)
  keepRunningSettings(context)
}

/**
 * Records which services are dependencies with the condition `service_completed_successfully`. This must
 * happen before `depends_on` is removed.
 */
export function recordOneOffServices(context: RuleContext): void {
  for (const { service, condition } of readDependencies(context))
    if (condition === 'completed') context.stack.runOnce.add(service)
}

function adaptRestart(context: RuleContext): void {
  const { node } = context
  if (!hasKey(node, 'restart')) return
  const isAlreadySet = hasKey(mapIn(node, 'deploy'), 'restart_policy')
  const value = expandVariables(context, textIn(node, 'restart') ?? '')
  const policy = policyOf(value)
  const { on } = context.propose({
    key: 'restart',
    effect: 'changed',
    title: isAlreadySet
      ? 'restart is removed because deploy.restart_policy is already set'
      : `“restart: ${value}” becomes the restart policy “${policy.condition}”${policy.attempts === null ? '' : ` (max_attempts: ${policy.attempts})`}`,
    reason:
      value === 'unless-stopped'
        ? 'Swarm uses deploy.restart_policy instead. A service scaled to 0 stays stopped.'
        : 'Swarm uses deploy.restart_policy instead.',
  })
  if (!on) return
  dropKey(node, 'restart')
  if (isAlreadySet) return
  const restartPolicy = ensureMap(node, 'deploy', 'restart_policy')
  setKey(restartPolicy, 'condition', plainScalar(policy.condition))
  if (policy.attempts !== null) setKey(restartPolicy, 'max_attempts', plainScalar(policy.attempts))
}

/**
 * Compose accepts `unless-stopped` and `always` for `restart`. Swarm rejects both in
 * `restart_policy.condition`.
 */
function adaptRestartCondition(context: RuleContext): void {
  const policy = mapIn(context.node, 'deploy', 'restart_policy')
  const value = expandVariables(context, textIn(policy, 'condition') ?? '')
  const { condition } = policyOf(value)
  if (policy === null || value === '' || ['any', 'on-failure', 'none'].includes(value)) return
  const { on } = context.propose({
    key: 'deploy',
    idSuffix: 'deploy.restart_policy.condition',
    effect: 'changed',
    title: `The restart condition “${value}” becomes “${condition}”`,
    reason: 'Swarm supports only the restart conditions “any”, “on-failure” and “none”.',
    at: valueOf(policy, 'condition'),
  })
  if (on) setKey(policy, 'condition', plainScalar(condition))
}

/** The number in `on-failure:5` is the maximum number of attempts. */
function policyOf(value: string): { readonly condition: string; readonly attempts: string | null } {
  const [setting = '', attempts = null] = value.split(':', 2)
  if (setting === 'no' || setting === 'false') return { condition: 'none', attempts: null }
  if (setting === 'on-failure') return { condition: 'on-failure', attempts }
  return { condition: 'any', attempts: null }
}

function adaptScale(context: RuleContext): void {
  const { node } = context
  if (!hasKey(node, 'scale')) return
  const count = textIn(node, 'scale') ?? '1'
  const isAlreadySet = hasKey(mapIn(node, 'deploy'), 'replicas')
  context.propose({
    key: 'scale',
    effect: 'changed',
    title: isAlreadySet
      ? 'scale is removed because deploy.replicas is already set'
      : `“scale: ${count}” becomes deploy.replicas`,
    reason: 'Swarm uses deploy.replicas instead.',
    switchable: false,
  })
  dropKey(node, 'scale')
  if (!isAlreadySet) setKey(ensureMap(node, 'deploy'), 'replicas', plainScalar(count))
}
