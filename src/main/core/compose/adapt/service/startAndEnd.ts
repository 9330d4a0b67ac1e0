// When tasks start, how often, and what happens when they end.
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

/** Remembers which services this one waits for until they have ended well: `depends_on` itself goes. */
export function noteRunOnce({ node, stack }: Scene): void {
  for (const { name, condition } of dependencies(plainOf(valueOf(node, 'depends_on'))))
    if (condition === 'service_completed_successfully') stack.runOnce.add(name)
}

/** What another service has to be before this one starts: started, healthy, or ended well. */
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
          `While ${inWords(healthy)} is not healthy no traffic goes there; let this service try again until it answers.`,
        ]
      : []),
    ...(ended.length > 0
      ? [`Let this service wait for what ${inWords(ended)} has done, or deploy in two steps.`]
      : []),
  ]
  const { on } = scene.tell({
    key: 'depends_on',
    effect: 'dropped',
    title: `depends_on is dropped: it starts together with ${inWords(names)}`,
    reason:
      'Swarm starts all services at once and restarts what fails; tasks may also move later, when nobody waits for anybody.',
    hint: hints.join(' ') || 'A task that ends because something is not there yet is started again.',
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
      ? 'restart goes: deploy.restart_policy says it already'
      : `restart ${given} becomes the restart policy ${policy.condition}${policy.attempts === null ? '' : `, at most ${policy.attempts} times`}`,
    reason:
      given === 'unless-stopped'
        ? 'Swarm takes deploy.restart_policy; what is scaled to 0 stays down.'
        : 'Swarm takes deploy.restart_policy instead.',
  })
  if (!on) return
  dropKey(node, 'restart')
  if (known) return
  const to = within(node, 'deploy', 'restart_policy')
  setKey(to, 'condition', word(policy.condition))
  if (policy.attempts !== null) setKey(to, 'max_attempts', word(policy.attempts))
}

/** `unless-stopped` and `always` are words of `restart`; the swarm refuses them as a condition. */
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
    reason: 'Swarm knows any, on-failure and none.',
    at: valueOf(policy, 'condition'),
  })
  if (on) setKey(policy, 'condition', word(condition))
}

/**
 * Without a word on it, Compose leaves what has ended alone, and Swarm starts it again. Asked of the first of the merged files
 * that has the service.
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
        ? 'It runs once: the restart policy becomes on-failure'
        : 'It keeps running: when it ends, it is started again',
    reason: isWaitedFor
      ? 'Others wait until it has ended well. Swarm would start it again for ever.'
      : 'It has no restart: on one machine it would stay ended.',
    switchable: false,
    ways: [
      { id: 'keep', label: 'It keeps running' },
      { id: 'once', label: 'It runs once, as what sets something up' },
    ],
    way: isWaitedFor ? 'once' : 'keep',
    idleWay: 'keep',
    // Below all else that is said of the service, which matters more.
    at: node.items.findLast(({ key }) => file.place(key) !== null)?.key,
  })
  if (way === 'once') setKey(within(node, 'deploy', 'restart_policy'), 'condition', word('on-failure'))
}

function hasPolicy({ node }: Scene): boolean {
  const deploy = mapIn(node, 'deploy')
  const isJob = textIn(deploy, 'mode')?.endsWith('-job') === true
  return isJob || hasKey(node, 'restart') || hasKey(deploy, 'restart_policy')
}

/** `on-failure:5` means so many attempts. */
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
    title: known ? 'scale goes: deploy.replicas says it already' : `scale ${count} becomes deploy.replicas`,
    reason: 'Swarm takes deploy.replicas instead.',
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
