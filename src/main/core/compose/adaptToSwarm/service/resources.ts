// Moves Compose resource limits to deploy.resources.
import { isScalar } from 'yaml'
import { expandVariables, type RuleContext } from '../ruleContext.ts'
import {
  dropKey,
  hasKey,
  mapIn,
  quoted,
  setKey,
  textIn,
  textOf,
  valueOf,
  ensureMap,
  plainScalar,
} from '#shared/yaml/yamlNodes.ts'

export function adaptResources(context: RuleContext): void {
  moveResource(context, 'cpus', 'limits', 'cpus')
  adaptCpuQuota(context)
  moveResource(context, 'mem_limit', 'limits', 'memory')
  moveResource(context, 'mem_reservation', 'reservations', 'memory')
  moveResource(context, 'pids_limit', 'limits', 'pids')
  quoteResourceValues(context)
}

function moveResource(
  context: RuleContext,
  key: string,
  section: 'limits' | 'reservations',
  targetKey: string,
): void {
  const { node } = context
  const value = textIn(node, key)
  if (!hasKey(node, key)) return
  const existing = getResource(context, section, targetKey)
  // 0 and -1 mean no limit.
  const isUnlimited = value === null || /^(-1|0(\.0+)?)[bkmg]*$/i.test(value)
  const { on } = context.propose({
    key,
    effect: 'changed',
    title: isUnlimited
      ? `${key} is removed because it sets no limit`
      : existing === null
        ? `${key} ${value} becomes deploy.resources.${section}.${targetKey}`
        : `${key} is removed because deploy.resources.${section}.${targetKey} is already ${existing}`,
    reason: 'Swarm reads limits only from deploy.resources.',
    switchable: false,
  })
  if (!on) return
  dropKey(node, key)
  if (isUnlimited || existing !== null) return
  setKey(
    ensureMap(node, 'deploy', 'resources', section),
    targetKey,
    targetKey === 'pids' ? plainScalar(value) : quoted(value),
  )
}

/** Converts `cpu_quota` and `cpu_period` to a `cpus` limit, which is the quota divided by the period. */
function adaptCpuQuota(context: RuleContext): void {
  const { node } = context
  const key = ['cpu_quota', 'cpu_period'].find((each) => hasKey(node, each))
  if (key === undefined) return
  const quantity = Number(expandVariables(context, textIn(node, 'cpu_quota') ?? ''))
  const period = parseMicroseconds(expandVariables(context, textIn(node, 'cpu_period') ?? '100000'))
  const cpus = quantity > 0 && period > 0 ? String(Number((quantity / period).toFixed(3))) : null
  const existing = getResource(context, 'limits', 'cpus')
  context.propose({
    key,
    effect: cpus === null ? 'dropped' : 'changed',
    title:
      cpus === null || existing !== null
        ? `${key} is dropped`
        : `cpu_quota becomes “cpus: ${cpus}” under deploy.resources.limits`,
    reason: 'Swarm reads limits only from deploy.resources.',
    hint: cpus === null ? 'Set deploy.resources.limits.cpus.' : '',
    switchable: false,
  })
  dropKey(node, 'cpu_quota')
  dropKey(node, 'cpu_period')
  if (cpus !== null && existing === null)
    setKey(ensureMap(node, 'deploy', 'resources', 'limits'), 'cpus', quoted(cpus))
}

const parseMicroseconds = (text: string): number => {
  const [, quantity = '', unit = ''] = /^([\d.]+)(us|ms|s)?$/.exec(text) ?? []
  return Number(quantity) * ({ ms: 1000, s: 1_000_000 }[unit] ?? 1)
}

const getResource = ({ node }: RuleContext, section: string, key: string): string | null =>
  textIn(mapIn(node, 'deploy', 'resources', section), key)

/** YAML parses `cpus: 0.5` as a number, but stack files require a string. */
function quoteResourceValues(context: RuleContext): void {
  for (const section of ['limits', 'reservations']) {
    const resources = mapIn(context.node, 'deploy', 'resources', section)
    if (resources === null) continue
    for (const key of ['cpus', 'memory']) {
      const value = valueOf(resources, key)
      if (!isScalar(value) || value.type !== 'PLAIN' || !/^[-+]?[\d._]+(e\d+)?$/i.test(textOf(value) ?? ''))
        continue
      const { on } = context.propose({
        key: 'deploy',
        idSuffix: `deploy.resources.${section}.${key}`,
        effect: 'changed',
        title: `The ${key} value ${textOf(value) ?? ''} is converted to a string`,
        reason: 'Stack files require a quoted string here.',
        switchable: false,
        at: value,
      })
      if (on) setKey(resources, key, quoted(textOf(value) ?? ''))
    }
  }
}
