// Adapts start order, restart policy and replica count.
import { filledIn, partsOf, type Scene } from '../scene.ts'
import {
  dropKey,
  hasKey,
  mapIn,
  plainOf,
  setKey,
  textIn,
  valueOf,
  within,
  word,
  type Plain,
} from '../yamlNodes.ts'

export function adaptStartAndEnd(scene: Scene): void {
  dependsOn(scene)
  restart(scene)
  restartCondition(scene)
  scale(scene)
}

/** Records `service_completed_successfully` dependencies before `depends_on` is removed. */
export function noteRunOnce({ node, stack }: Scene): void {
  for (const { name, condition } of dependencies(plainOf(valueOf(node, 'depends_on'))))
    if (condition === 'service_completed_successfully') stack.runOnce.add(name)
}

function dependencies(value: Plain): readonly { readonly name: string; readonly condition: string }[] {
  if (Array.isArray(value)) {
    return value.flatMap((name) => (typeof name === 'string' ? [{ name, condition: 'service_started' }] : []))
  }
  if (value === null || typeof value !== 'object') return []
  return Object.entries(value).map(([name, how]) => {
    const condition = how !== null && typeof how === 'object' && 'condition' in how ? how['condition'] : null
    return { name, condition: typeof condition === 'string' ? condition : 'service_started' }
  })
}

function dependsOn(scene: Scene): void {
  const { node } = scene
  if (!hasKey(node, 'depends_on')) return
  const value = plainOf(valueOf(node, 'depends_on'))
  const all = dependencies(value)
  const names = all.map(({ name }) => name)
  const healthy = all.filter(({ condition }) => condition === 'service_healthy').map(({ name }) => name)
  const ended = all
    .filter(({ condition }) => condition === 'service_completed_successfully')
    .map(({ name }) => name)
  const hints = [
    ...(healthy.length > 0
      ? [
          `Swarm sends no traffic to ${inWords(healthy)} while unhealthy. Make this service retry until it can connect.`,
        ]
      : []),
    ...(ended.length > 0
      ? [`Make this service wait for ${inWords(ended)} to finish, or deploy in two steps.`]
      : []),
  ]
  const { on } = scene.tell({
    key: 'depends_on',
    effect: 'dropped',
    title: `depends_on is dropped: the service starts at the same time as ${inWords(names)}`,
    reason:
      'Swarm starts all services at once and restarts tasks that fail. It also ignores start order when it reschedules tasks.',
    hint: hints.join(' ') || 'A task that exits because a dependency is not ready is restarted.',
    switchable: Array.isArray(value),
  })
  if (on) dropKey(node, 'depends_on')
}

function restart(scene: Scene): void {
  const { node } = scene
  if (!hasKey(node, 'restart')) return
  const known = hasKey(mapIn(node, 'deploy'), 'restart_policy')
  const given = filledIn(scene, textIn(node, 'restart') ?? '')
  const policy = policyOf(given)
  const { on } = scene.tell({
    key: 'restart',
    effect: 'changed',
    title: known
      ? 'restart is removed: deploy.restart_policy is already set'
      : `restart ${given} becomes the restart policy ${policy.condition}${policy.attempts === null ? '' : `, at most ${policy.attempts} times`}`,
    reason:
      given === 'unless-stopped'
        ? 'Swarm uses deploy.restart_policy instead. A service scaled to 0 stays stopped.'
        : 'Swarm uses deploy.restart_policy instead.',
  })
  if (!on) return
  dropKey(node, 'restart')
  if (known) return
  const to = within(node, 'deploy', 'restart_policy')
  setKey(to, 'condition', word(policy.condition))
  if (policy.attempts !== null) setKey(to, 'max_attempts', word(policy.attempts))
}

/** `unless-stopped` and `always` are valid for `restart`, but Swarm rejects them as a condition. */
function restartCondition(scene: Scene): void {
  const policy = mapIn(scene.node, 'deploy', 'restart_policy')
  const given = filledIn(scene, textIn(policy, 'condition') ?? '')
  const { condition } = policyOf(given)
  if (policy === null || given === '' || ['any', 'on-failure', 'none'].includes(given)) return
  const { on } = scene.tell({
    key: 'deploy',
    as: 'deploy.restart_policy.condition',
    effect: 'changed',
    title: `The restart condition ${given} becomes ${condition}`,
    reason: 'Swarm supports the conditions any, on-failure and none.',
    at: valueOf(policy, 'condition'),
  })
  if (on) setKey(policy, 'condition', word(condition))
}

/**
 * Without a restart policy, Compose leaves an exited container stopped, but Swarm restarts it. The proposal is
 * made only for the first file that defines the service.
 */
export function askForRestart(scene: Scene): void {
  const { node, service, stack, file } = scene
  if (partsOf(scene)[0] !== scene || partsOf(scene).some(hasPolicy)) return
  const isWaitedFor = stack.runOnce.has(service ?? '')
  const { way } = scene.tell({
    key: 'deploy',
    as: 'deploy.restart_policy',
    effect: isWaitedFor ? 'changed' : 'asked',
    title: (choice) =>
      choice.way === 'once'
        ? 'The service runs once: the restart policy becomes on-failure'
        : 'The service is restarted whenever it exits',
    reason: isWaitedFor
      ? 'Other services wait for it to complete. By default, Swarm would restart it indefinitely.'
      : 'It has no restart setting, so Compose would leave it stopped.',
    switchable: false,
    ways: [
      { id: 'keep', label: 'Keep it running' },
      { id: 'once', label: 'Run it once (for setup tasks)' },
    ],
    way: isWaitedFor ? 'once' : 'keep',
    idleWay: 'keep',
    // Use the last key's position, so that this is listed after the service's more important changes.
    at: node.items.findLast(({ key }) => file.place(key) !== null)?.key,
  })
  if (way === 'once') setKey(within(node, 'deploy', 'restart_policy'), 'condition', word('on-failure'))
}

function hasPolicy({ node }: Scene): boolean {
  const deploy = mapIn(node, 'deploy')
  const isJob = textIn(deploy, 'mode')?.endsWith('-job') === true
  return isJob || hasKey(node, 'restart') || hasKey(deploy, 'restart_policy')
}

/** The number in `on-failure:5` is the maximum number of attempts. */
function policyOf(given: string): { readonly condition: string; readonly attempts: string | null } {
  const [how = '', attempts = null] = given.split(':', 2)
  if (how === 'no' || how === 'false') return { condition: 'none', attempts: null }
  if (how === 'on-failure') return { condition: 'on-failure', attempts }
  return { condition: 'any', attempts: null }
}

function scale(scene: Scene): void {
  const { node } = scene
  if (!hasKey(node, 'scale')) return
  const count = textIn(node, 'scale') ?? '1'
  const known = hasKey(mapIn(node, 'deploy'), 'replicas')
  scene.tell({
    key: 'scale',
    effect: 'changed',
    title: known
      ? 'scale is removed: deploy.replicas is already set'
      : `scale ${count} becomes deploy.replicas`,
    reason: 'Swarm uses deploy.replicas instead.',
    switchable: false,
  })
  dropKey(node, 'scale')
  if (!known) setKey(within(node, 'deploy'), 'replicas', word(count))
}

/** `db`, `db and cache`, `db, cache and queue` */
export function inWords(names: readonly string[]): string {
  if (names.length < 2) return names.join('')
  return `${names.slice(0, -1).join(', ')} and ${names.at(-1) ?? ''}`
}
