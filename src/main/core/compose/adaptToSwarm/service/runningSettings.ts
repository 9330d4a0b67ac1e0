// In a conversion, takes settings from the containers, because the files may have changed since they started.
import { QUEUE_FOLDER } from '#shared/databases/rabbitMq.ts'
import { joinNames } from '#shared/text/strings.ts'
import {
  ensureMap,
  mapIn,
  plainOf,
  plainScalar,
  quoted,
  setKey,
  textIn,
  textsOf,
  valueOf,
} from '#shared/yaml/yamlNodes.ts'
import { escapeDollars } from '#shared/compose/parseEnvStatement.ts'
import { Problems } from '../../load/problems.ts'
import { readServiceEnvFile } from '../../load/serviceEnvironment.ts'
import { SourceText } from '../../load/yamlTree.ts'
import { readReferencedFile } from '../referencedFiles.ts'
import { dropPath, expandVariables, type RuleContext } from '../ruleContext.ts'
import { setAssignment, toAssignments } from './assignments.ts'
import { containersOf } from './runningProject.ts'

/** Must run after `env_file` and `scale` are adapted. */
export function keepRunningSettings(context: RuleContext): void {
  if (context.stack.conversion === undefined) return
  keepVariables(context)
  keepTraefikPort(context)
  keepReplicas(context)
  keepBrokerHostname(context)
}

function keepBrokerHostname(context: RuleContext): void {
  const [container, replica] = containersOf(context)
  if (!container?.hostname || replica || textIn(context.node, 'hostname') !== null) return
  if (!container.mounts.some(({ target }) => QUEUE_FOLDER.test(target))) return
  const { on } = context.propose({
    key: 'hostname',
    effect: 'changed',
    title: `The service keeps the host name ${container.hostname}`,
    reason: 'RabbitMQ stores its queues and users under its host name.',
  })
  if (on) setKey(context.node, 'hostname', quoted(container.hostname))
}

function keepVariables(context: RuleContext): void {
  const [container] = containersOf(context)
  const { lookup } = context.stack
  const inline = toAssignments(plainOf(valueOf(context.node, 'environment'))).map(
    ([name, value]) => [expandVariables(context, name), value && expandVariables(context, value)] as const,
  )
  const fromFiles = new Map<string, string>()
  const reader = { lookup, onPassThrough: () => {}, problems: new Problems(), followsCompose: true }
  for (const path of textsOf(valueOf(context.node, 'env_file'))) {
    const text = readReferencedFile(context, expandVariables(context, path)) ?? ''
    readServiceEnvFile(reader, new SourceText(path, text), Object.fromEntries(inline), fromFiles)
  }
  const written = new Map([...fromFiles, ...inline])
  const own = new Map(toAssignments(container?.ownEnv))
  const changed = toAssignments(container?.env).filter(
    ([name, value]) =>
      value !== null && (written.has(name) ? (written.get(name) ?? lookup(name)) !== value : own.has(name)),
  )
  if (changed.length === 0) return
  context.propose({
    key: 'environment',
    effect: 'changed',
    title: `The service keeps its running values for ${joinNames(changed.map(([name]) => name))}`,
    reason: 'The files have other values.',
    switchable: false,
    report: () => ['note', 'runningValues'],
  })
  for (const [name, value] of changed)
    setAssignment(context.node, 'environment', name, escapeDollars(value ?? ''))
}

function keepTraefikPort(context: RuleContext): void {
  for (const [label, port] of Object.entries(containersOf(context)[0]?.portLabels ?? {})) {
    const { on } = context.propose({
      key: 'labels',
      idSuffix: `labels.${label}`,
      effect: 'changed',
      title: `A label tells Traefik to use port ${port}`,
      reason: 'Traefik uses the lowest exposed port, but Swarm ignores “expose”.',
    })
    if (on) setAssignment(context.node, 'labels', label, port)
  }
}

function keepReplicas(context: RuleContext): void {
  const running = containersOf(context).filter(({ isStopped }) => !isStopped).length
  const written = textIn(mapIn(context.node, 'deploy'), 'replicas')
  // A migration that has succeeded must run again in later updates.
  const isMigration =
    context.stack.runOnce.has(context.service ?? '') &&
    containersOf(context).every(({ hasFinished }) => hasFinished)
  if (Number(expandVariables(context, written ?? '1')) === running || isMigration) return
  const { on } = context.propose({
    key: 'deploy',
    idSuffix: 'deploy.replicas',
    effect: running === 0 ? 'asked' : 'changed',
    title: running === 0 ? 'The service stays stopped' : `The replica count stays at ${running}`,
    reason: running === 0 ? 'It has no running container.' : 'That many containers are running.',
    report: (choice) => (choice.on && running === 0 ? ['note', 'staysStopped'] : undefined),
  })
  if (!on) return
  dropPath(context, 'deploy', 'mode')
  setKey(ensureMap(context.node, 'deploy'), 'replicas', plainScalar(String(running)))
}
