// Compose only marks a container as unhealthy, but Swarm stops it, and resolves its name only once it is healthy.
import {
  ensureMap,
  mapping,
  seqIn,
  textIn,
  mapIn,
  plainScalar,
  quoted,
  setKey,
  textsOf,
  valueOf,
} from '#shared/yaml/yamlNodes.ts'
import { parseGoDuration } from '../../load/units.ts'
import { dropPath, expandVariables, type RuleContext } from '../ruleContext.ts'
import { isOnNodeNetwork } from './networking.ts'
import { containersOf, convertedDefinitionsOf } from './runningProject.ts'

const START_PERIOD_MINUTES = 2
/** An app with data can take much longer to start, especially after a reboot. */
const CONVERTED_START_PERIOD_MINUTES = 10
const NS_PER_MINUTE = 60e9

/** @param isAwaited true if a dependent waits for the check. Compose also fails a slow start in that case. */
export function adaptHealthCheck(context: RuleContext, isAwaited: boolean): void {
  const read = (key: string) =>
    textsOf(valueOf(mapIn(context.node, 'healthcheck'), key)).map((text) => expandVariables(context, text))
  // Unlike Compose, Docker rejects a disabled check that still has a command.
  if (/^(true|yes|y|on)$/i.test(read('disable')[0] ?? '')) return dropPath(context, 'healthcheck', 'test')
  const checks = containersOf(context).flatMap(({ healthCheck }) => healthCheck ?? [])
  const [running] = checks
  // A project that takes over a conversion keeps its start period, which may be for the image's own check.
  const wasExtended = convertedDefinitionsOf(context).some(
    (node) => textIn(mapIn(node, 'healthcheck'), 'start_period') === `${CONVERTED_START_PERIOD_MINUTES}m`,
  )
  const test = read('test').length > 0 ? read('test') : (running?.test ?? [])
  if ((test.length === 0 && !wasExtended) || test[0] === 'NONE') return
  if (checks.some(({ isFailing }) => isFailing)) return disableCheck(context)

  const minutes = running || wasExtended ? CONVERTED_START_PERIOD_MINUTES : START_PERIOD_MINUTES
  const startPeriodNs = running?.startPeriodNs ?? parseGoDuration(read('start_period')[0] ?? '0s') ?? 0
  const isTooShort =
    running || wasExtended
      ? startPeriodNs < minutes * NS_PER_MINUTE
      : !isAwaited && read('start_period').length === 0
  const title = `The health check gets a start period of ${minutes}m`
  if (isTooShort && propose(context, 'start_period', title, 'Swarm stops a task that starts too slowly.'))
    setKey(ensureMap(context.node, 'healthcheck'), 'start_period', plainScalar(`${minutes}m`))
  if (!isOnNodeNetwork(context)) resolveOwnNames(context, test)
}

const propose = (context: RuleContext, key: string, title: string, reason: string): boolean =>
  context.propose({ key: 'healthcheck', idSuffix: `healthcheck.${key}`, effect: 'changed', title, reason }).on

function disableCheck(context: RuleContext): void {
  context.propose({
    key: 'healthcheck',
    effect: 'changed',
    title: 'The health check is disabled, because it fails now',
    reason: 'Swarm would stop the task.',
    switchable: false,
    report: () => ['warning', 'healthCheckDisabled'],
  })
  setKey(context.node, 'healthcheck', mapping({ disable: plainScalar('true') }))
}

function resolveOwnNames(context: RuleContext, test: readonly string[]): void {
  const containers = containersOf(context)
  const read = (key: string) => expandVariables(context, textIn(context.node, key) ?? '')
  // The first word after CMD is the program, which often has the service's name.
  const words = test
    .join(' ')
    .split(/[^\w.-]+/)
    .slice(test[0]?.startsWith('CMD') ? 2 : 1)
  const service = context.service ?? ''
  const names = new Set(
    [service, read('container_name'), ...containers.map(({ container }) => container ?? '')].filter(
      (name) => name !== '' && words.includes(name),
    ),
  )
  // A script or the app itself may use the name too. Replicas keep their distinct hostnames.
  if (names.size === 0 && containers.length === 1 && read('hostname') === '') names.add(service)
  if (
    read('hostname') === '' &&
    convertedDefinitionsOf(context).some((node) => textIn(node, 'hostname') === service)
  )
    names.add(service)
  const reason = 'Swarm resolves this name only after the health check has passed.'
  for (const name of names) {
    if (read('hostname') === '') {
      if (propose(context, 'hostname', `The hostname becomes ${name}`, reason))
        setKey(context.node, 'hostname', quoted(name))
    } else if (
      read('hostname') !== name &&
      propose(context, `hosts.${name}`, `Inside the container, ${name} resolves to 127.0.0.1`, reason)
    ) {
      const hosts = seqIn(context.node, 'extra_hosts')
      if (hosts === null) setKey(ensureMap(context.node, 'extra_hosts'), name, quoted('127.0.0.1'))
      else hosts.items.push(quoted(`${name}:127.0.0.1`))
    }
  }
}
