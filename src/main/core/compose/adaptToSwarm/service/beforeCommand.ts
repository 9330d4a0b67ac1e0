// Generates a migration service for each `pre_start` step, and each command that must run before a release. It copies
// the translated service, so that both get the same image, variables and storage.
import { isDeepStrictEqual } from 'node:util'
import { isMap } from 'yaml'
import { beforeChoiceId, readBeforeCommands } from '#shared/compose/beforeCommands.ts'
import { BEFORE_LABEL } from '#shared/model/swarm/service.ts'
import { isDatabaseImage } from '#shared/databases/databasePorts.ts'
import { FILES_LABEL_PREFIX } from '#shared/compose/folderVolumes.ts'
import { AFTER_LABEL, formatStartOrder } from '#shared/compose/startOrder.ts'
import { shellWords } from '#shared/text/shellWords.ts'
import {
  ensureMap,
  hasKey,
  list,
  mapIn,
  pairOf,
  plainOf,
  quoted,
  setKey,
  textsOf,
  valueOf,
} from '#shared/yaml/yamlNodes.ts'
import { escapeDollars } from '#shared/compose/parseEnvStatement.ts'
import { uniqueName } from '../generatedNames.ts'
import { createRuleContext, dropPath, imageOf, type RuleContext } from '../ruleContext.ts'
import { setAssignment, toAssignments } from './assignments.ts'
import { findBuiltDatabase, readStages } from './builtImage.ts'
import { networksOf } from './networking.ts'
import { adaptMigration, readAfterLabel } from './startOrder.ts'
import { runsBroker } from './updateChoices.ts'
import { applyStep } from './preStart.ts'

/** The migration runs beside the old version, so a reservation could leave it without a node. */
const SERVER_KEYS = `ports expose hostname labels deploy.labels deploy.mode deploy.replicas
  deploy.rollback_config deploy.resources.reservations deploy.placement.max_replicas_per_node`.split(/\s+/)
const SERVER_COMMAND = /^($|-|(postgres|mysqld|mariadbd|mongod)\b)|-server\b/
const WAYS = [
  { id: 'run', label: 'Run the command' },
  { id: 'none', label: 'Remove the command' },
]

/** Must run after all other rules for services, volumes, secrets and configs. */
export function addBeforeCommands(
  top: RuleContext,
  steps: ReadonlyMap<RuleContext, readonly RuleContext[]>,
): void {
  const { services, runOnce, choices, deployed, conversion } = top.stack
  if (conversion) return
  for (const [source, each] of steps) for (const step of each) addStep(source, step)
  const commands = readBeforeCommands(choices)
  const offered = [...services].flatMap(([service, each]) =>
    !isDeployed(each) || runOnce.has(service) || runsDatabaseServer(each) || runsBroker(each) ? [] : service,
  )
  const earlier = readBeforeCommands(deployed?.record.choices)
  for (const service of new Set([...offered, ...commands.keys(), ...earlier.keys()])) {
    const [id, source, command] = [beforeChoiceId(service), services.get(service), commands.get(service)]
    const args = toArguments(command ?? '')
    const problem =
      source === undefined
        ? `The project has no service ${service}`
        : runsDatabaseServer(source)
          ? `${service} is a database, so no command can use it before it starts`
          : args.problem
    const isRefused = command !== undefined && problem !== undefined
    top.propose({
      id,
      key: 'command',
      effect: isRefused ? 'refused' : 'changed',
      title: isRefused ? problem : `Command before each release of ${service}`,
      reason: isRefused
        ? `Change or remove the command before each release of ${service}.`
        : 'It runs with the new image.',
      at: pairOf(mapIn(top.node, 'services'), service)?.key,
      switchable: false,
      ways: id in choices ? WAYS : [],
      report: () => (isRefused ? ['error', 'beforeCommand'] : undefined),
    })
    if (source && !problem && isDeployed(source)) addCommand(source, id, args.words)
  }
  for (const [server, { cachedBy }] of Object.entries(top.stack.upstreams))
    for (const proxy of cachedBy) {
      // A new label would change a project whose files have not changed.
      const [node] = (deployed?.services.has(server) && deployed.services.get(proxy)) || []
      if (!node || readAfterLabel(node).some(({ service }) => service === server))
        orderProxy(services.get(proxy), services.get(server))
    }
}

const isDeployed = ({ stack, service }: RuleContext): boolean =>
  hasKey(mapIn(stack.root, 'services'), service ?? '')

/** With a command that neither starts the server nor has its data, a service only uses the image's client. */
function runsDatabaseServer(context: RuleContext): boolean {
  const mounts = JSON.stringify(plainOf(valueOf(context.node, 'volumes')))
  const command = ['entrypoint', 'command'].flatMap((key) => textsOf(valueOf(context.node, key))).join(' ')
  return (
    isDatabaseImage({ image: findBuiltDatabase(context) ?? imageOf(context), labels: {} }) &&
    (SERVER_COMMAND.test(command) || /[:"]\/(var\/lib|data|bitnami)\b/.test(mounts))
  )
}

/** Only shell syntax gets a shell, because some images have none. */
function toArguments(command: string): { readonly words: readonly string[]; readonly problem?: string } {
  if (command.trim() === '') return { words: [], problem: 'The command is empty' }
  const unquoted = command.trim().replaceAll(/'[^']*'|"[^"$`\\]*"/g, '')
  if (/[$&|;<>()`*?~#\n]|^\w+=/.test(unquoted)) return { words: ['sh', '-ec', command] }
  const parsed = shellWords(command)
  return 'problem' in parsed ? { words: [], problem: parsed.problem.replace(/\.$/, '') } : parsed
}

function addCommand(source: RuleContext, id: string, words: readonly string[]): void {
  const { stack } = source
  const name = uniqueName(stack.root, 'services', `${source.service}-before`, (each) =>
    stack.services.has(each),
  )
  addMigration(source, name, true, (job) => {
    dropPath(job, 'command')
    setKey(
      job.node,
      keepsEntrypoint(source, id) ? 'command' : 'entrypoint',
      list(words.map((word) => quoted(escapeDollars(word)))),
    )
    orderMigration(job, source)
  })
}

/** A step waits for everything that its service waits for, which includes the earlier steps. */
function addStep(source: RuleContext, step: RuleContext): void {
  addMigration(source, step.service ?? '', !hasKey(step.node, 'image'), (job) => {
    applyStep(job, step)
    const needs = formatStartOrder(readAfterLabel(source.node))
    if (needs !== '') setAssignment(ensureMap(job.node, 'deploy'), 'labels', AFTER_LABEL, needs)
    addNeed(source, job)
  })
}

function addMigration(
  source: RuleContext,
  name: string,
  sharesImage: boolean,
  complete: (job: RuleContext) => void,
): void {
  const { stack } = source
  const [key, node] = [source.service ?? '', source.node.clone()]
  if (!isMap(node)) return
  const job = createRuleContext(stack, { path: `services.${name}`, service: name, node })
  for (const path of SERVER_KEYS) dropPath(job, ...path.split('.'))
  for (const network of networksOf(node)) dropPath(job, 'networks', network, 'aliases')
  // These labels make the command run again if only a mounted folder's code has changed.
  for (const [label, value] of toAssignments(plainOf(valueOf(source.node, 'labels'))))
    if (label.startsWith(FILES_LABEL_PREFIX)) setAssignment(node, 'labels', label, value ?? '')
  setKey(ensureMap(node, 'deploy'), 'endpoint_mode', quoted('dnsrr'))
  setAssignment(ensureMap(node, 'deploy'), 'labels', BEFORE_LABEL, key)
  adaptMigration(job)
  stack.services.set(name, job)
  stack.runOnce.add(name)
  complete(job)

  setKey(ensureMap(stack.root, 'services'), name, node)
  const [build, { sources }] = [stack.builds.get(key), stack.mountRecord]
  if (build && sharesImage) stack.builds.set(name, build)
  if (sources[key]) sources[name] = sources[key]
}

/** An entrypoint that gets no command is the server itself, and would never exit. */
function keepsEntrypoint(source: RuleContext, id: string): boolean {
  const has = (key: string) => textsOf(valueOf(source.node, key)).length > 0
  const isServer = !has('command') && (has('entrypoint') || readStages(source)?.hasOnlyEntrypoint)
  return source.propose({
    id: `${id}Entrypoint`,
    key: 'entrypoint',
    effect: 'changed',
    title: ({ on }) => `The command before each release ${on ? 'is passed to' : 'replaces'} the entrypoint`,
    reason: 'An entrypoint script may set variables that the command needs, or may ignore the command.',
    switchable: false,
    ways: [
      { id: 'on', label: 'Pass it to the entrypoint' },
      { id: 'off', label: 'Replace the entrypoint' },
    ],
    way: isServer ? 'off' : 'on',
    noOpOption: 'off',
  }).on
}

/** The services with the source's image wait for the migration, and it waits for their dependencies and databases. */
function orderMigration(job: RuleContext, source: RuleContext): void {
  const { services, builds, runOnce, upstreams } = source.stack
  const all = [...services.values()].filter(isDeployed)
  const nameOf = ({ service }: RuleContext) => service ?? ''
  const imageKey = (each: RuleContext) => builds.get(nameOf(each)) ?? imageOf(each)
  const released = all.filter(
    (each) =>
      each === source ||
      (isDeepStrictEqual(imageKey(each), imageKey(source)) &&
        !runOnce.has(nameOf(each)) &&
        !runsDatabaseServer(each)),
  )
  const needed = new Set([
    ...all.filter(runsDatabaseServer),
    ...released.flatMap((each) => [...listNeeds(each)]),
  ])
  for (const each of needed) if (!released.some((other) => listNeeds(each).has(other))) addNeed(job, each)
  for (const each of released) {
    addNeed(each, job)
    for (const proxy of upstreams[nameOf(each)]?.cachedBy ?? []) orderProxy(services.get(proxy), each)
  }
}

/** nginx exits while its upstream's name does not resolve, and Swarm publishes a name only for a healthy task. */
function orderProxy(proxy: RuleContext | undefined, server: RuleContext | undefined): void {
  if (proxy && server && !listNeeds(server).has(proxy)) addNeed(proxy, server)
}

function listNeeds(start: RuleContext): Set<RuleContext> {
  const found = new Set([start])
  for (const { node } of found)
    for (const { service } of readAfterLabel(node)) found.add(start.stack.services.get(service) ?? start)
  return found
}

/** Swarm counts a task as started only once it is healthy. */
function addNeed({ node, stack }: RuleContext, { service }: RuleContext): void {
  const needs = readAfterLabel(node)
  if (service === null || needs.some((need) => need.service === service)) return
  needs.push({ service, condition: stack.runOnce.has(service) ? 'completed' : 'started' })
  setAssignment(ensureMap(node, 'deploy'), 'labels', AFTER_LABEL, formatStartOrder(needs))
}
