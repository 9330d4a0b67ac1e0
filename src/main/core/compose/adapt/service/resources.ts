// Moves Compose resource limits to deploy.resources.
import { isScalar } from 'yaml'
import type { Scene } from '../scene.ts'
import {
  dropKey,
  hasKey,
  mapIn,
  pairOf,
  plainOf,
  quoted,
  setKey,
  textIn,
  textOf,
  valueOf,
  within,
  word,
} from '../yamlNodes.ts'

export function adaptResources(scene: Scene): void {
  moved(scene, 'cpus', 'limits', 'cpus')
  quota(scene)
  moved(scene, 'mem_limit', 'limits', 'memory')
  moved(scene, 'mem_reservation', 'reservations', 'memory')
  moved(scene, 'pids_limit', 'limits', 'pids')
  asTexts(scene)
  devices(scene)
}

function moved(scene: Scene, key: string, part: 'limits' | 'reservations', to: string): void {
  const { node } = scene
  const value = textIn(node, key)
  if (!hasKey(node, key)) return
  const known = resource(scene, part, to)
  // 0 and -1 mean no limit.
  const isNone = value === null || /^(-1|0(\.0+)?)[bkmg]*$/i.test(value)
  const { on } = scene.tell({
    key,
    effect: 'changed',
    title: isNone
      ? `${key} is removed: it sets no limit`
      : known === null
        ? `${key} ${value} becomes deploy.resources.${part}.${to}`
        : `${key} is removed: deploy.resources.${part}.${to} is already ${known}`,
    reason: 'Swarm reads limits only from deploy.resources.',
    switchable: false,
  })
  if (!on) return
  dropKey(node, key)
  if (isNone || known !== null) return
  setKey(within(node, 'deploy', 'resources', part), to, to === 'pids' ? word(value) : quoted(value))
}

/** `cpus` equals cpu_quota divided by cpu_period. */
function quota(scene: Scene): void {
  const { node } = scene
  const key = ['cpu_quota', 'cpu_period'].find((each) => hasKey(node, each))
  if (key === undefined) return
  const amount = Number(textIn(node, 'cpu_quota') ?? '')
  const period = microseconds(textIn(node, 'cpu_period') ?? '100000')
  const cpus = amount > 0 && period > 0 ? String(Number((amount / period).toFixed(3))) : null
  const known = resource(scene, 'limits', 'cpus')
  scene.tell({
    key,
    effect: cpus === null ? 'dropped' : 'changed',
    title:
      cpus === null || known !== null
        ? `${key} is dropped`
        : `cpu_quota becomes deploy.resources.limits.cpus ${cpus}`,
    reason: 'Swarm reads limits only from deploy.resources.',
    hint: cpus === null ? 'Set deploy.resources.limits.cpus.' : '',
    switchable: false,
  })
  dropKey(node, 'cpu_quota')
  dropKey(node, 'cpu_period')
  if (cpus !== null && known === null)
    setKey(within(node, 'deploy', 'resources', 'limits'), 'cpus', quoted(cpus))
}

const microseconds = (text: string): number => {
  const [, amount = '', unit = ''] = /^([\d.]+)(us|ms|s)?$/.exec(text) ?? []
  return Number(amount) * ({ ms: 1000, s: 1_000_000 }[unit] ?? 1)
}

const resource = ({ node }: Scene, part: string, key: string): string | null =>
  textIn(mapIn(node, 'deploy', 'resources', part), key)

/** YAML parses `cpus: 0.5` as a number, but stack files require a string. */
function asTexts(scene: Scene): void {
  for (const part of ['limits', 'reservations']) {
    const found = mapIn(scene.node, 'deploy', 'resources', part)
    if (found === null) continue
    for (const key of ['cpus', 'memory']) {
      const value = valueOf(found, key)
      if (!isScalar(value) || value.type !== 'PLAIN' || !/^[-+]?[\d._]+(e\d+)?$/i.test(textOf(value) ?? ''))
        continue
      const { on } = scene.tell({
        key: 'deploy',
        as: `deploy.resources.${part}.${key}`,
        effect: 'changed',
        title: `${key} ${textOf(value) ?? ''} is written as a string`,
        reason: 'Stack files require a quoted string here.',
        switchable: false,
        at: value,
      })
      if (on) setKey(found, key, quoted(textOf(value) ?? ''))
    }
  }
}

function devices(scene: Scene): void {
  for (const part of ['reservations', 'limits']) {
    const found = mapIn(scene.node, 'deploy', 'resources', part)
    if (found === null || !hasKey(found, 'devices')) continue
    const isGpu = JSON.stringify(plainOf(valueOf(found, 'devices'))).includes('gpu')
    const { on } = scene.tell({
      key: 'deploy',
      as: `deploy.resources.${part}.devices`,
      effect: 'refused',
      title: `devices in deploy.resources.${part} is not supported in Swarm and is removed`,
      reason: 'Swarm assigns devices as generic resources, which the nodes must advertise.',
      hint: isGpu
        ? 'List the GPUs under node-generic-resources in daemon.json on the nodes, and reserve them with generic_resources.'
        : 'Run the service with Compose on the host that has the device.',
      switchable: false,
      at: pairOf(found, 'devices')?.key,
    })
    if (on) dropKey(found, 'devices')
  }
}
