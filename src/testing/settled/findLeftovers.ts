// The checks of `expectSettled`.
import { isReservedName, toInternalName } from '#core/docker/api/internalConfigs.ts'
import type { Client } from '#shared/contract/index.ts'
import { TEMPORARY_LABEL } from '#shared/model/swarm/service.ts'
import { matchesSource } from '#shared/storage/backup.ts'
import type { DataWithBackups } from '#shared/storage/backupOverview.ts'
import { isPreviousTaskConstraint } from '#shared/swarm/temporaryPin.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { getPath, listOf, recordOf, textOf } from '#shared/util/json.ts'

export interface SettledTarget {
  readonly client: Client
  readonly connectionId: string
  /** Sends a GET request to a node's Docker API. */
  readDocker(node: { readonly id: string; readonly hostname: string }, path: string): Promise<unknown>
}

export interface Leftover {
  readonly check:
    | 'plan'
    | 'drift'
    | 'previousRevision'
    | 'problem'
    | 'alert'
    | 'advice'
    | 'helper'
    | 'temporaryPin'
    | 'lock'
    | 'paused'
    | 'backupRule'
  /** The name of the stack, service, node, container or rule. */
  readonly subject: string
  readonly text: string
}

type Leftovers = AsyncGenerator<Leftover>

async function readFirst<T>(stream: AsyncIterable<T>): Promise<T> {
  for await (const item of stream) return item
  throw new Error('The stream ended without an item.')
}

async function* checkStack({ client: { stacks }, connectionId }: SettledTarget, stack: string): Leftovers {
  const onStack = { connectionId, stack }
  const revisions = await stacks.revisions(onStack)
  const [newest] = revisions
  if (newest === undefined) return
  const previous = revisions.find(({ isPrevious }) => isPrevious) ?? revisions[1]
  const plan = (revision: string) =>
    stacks.planRevision({ ...onStack, revision, resolveImage: 'changed' }).catch(errorMessage)

  const current = await plan(newest.id)
  if (typeof current === 'string') yield { check: 'plan', subject: stack, text: current }
  else {
    for (const { kind, name, verb, fields } of current.items) {
      const changes = fields.map((field) => `${field.name} ${field.now} → ${field.after}`)
      if (verb !== 'leave')
        yield { check: 'plan', subject: name, text: `${verb} ${kind} ${changes.join(', ')}` }
    }
    for (const { severity, item, message, hint } of current.findings)
      yield {
        check: severity === 'error' ? 'plan' : 'advice',
        subject: item ?? stack,
        text: `${message} ${hint}`,
      }
  }
  for (const { service, fields } of (await stacks.drift(onStack)).services)
    yield { check: 'drift', subject: service, text: fields.map(({ name }) => name).join(', ') }
  // The plan may refuse to deploy, for example if the data has moved since.
  const earlier = previous && (await plan(previous.id))
  if (typeof earlier === 'string') yield { check: 'previousRevision', subject: stack, text: earlier }
}

async function* checkSignals({ client, connectionId }: SettledTarget): Leftovers {
  for (const { problems } of await readFirst(client.problems.watch({ connectionId })))
    for (const { link, kind, text, because } of problems)
      yield { check: 'problem', subject: link?.name ?? kind, text: `${text}; ${because}` }
  for (const { link, ruleName, text, because, endedAt } of await readFirst(
    client.alerts.watch({ connectionId }),
  ))
    if (endedAt === null)
      yield { check: 'alert', subject: link?.name ?? ruleName, text: `${text}; ${because}` }
  for (const suggestion of await client.cluster.singlePoints({ connectionId }))
    yield { check: 'advice', subject: 'suggestion', text: JSON.stringify(suggestion) }
}

/** Reads Docker directly, because Swarmdeck hides its own objects. */
async function* checkDocker(target: SettledTarget): Leftovers {
  const { client, connectionId } = target
  const nodes = (await client.nodes.list({ connectionId })).filter(({ state }) => state === 'ready')
  const manager = nodes.find(({ role }) => role === 'manager')
  if (manager === undefined) throw new Error('No manager is ready.')
  for (const service of listOf(await target.readDocker(manager, '/services'))) {
    const subject = textOf(getPath(service, 'Spec', 'Name'))
    const constraints = listOf(getPath(service, 'Spec', 'TaskTemplate', 'Placement', 'Constraints')).map(
      textOf,
    )
    if (constraints.some(isPreviousTaskConstraint))
      yield { check: 'temporaryPin', subject, text: constraints.join(', ') }
    if (getPath(service, 'Spec', 'Labels', TEMPORARY_LABEL) !== undefined)
      yield { check: 'helper', subject, text: 'a temporary service' }
  }
  for (const config of listOf(await target.readDocker(manager, '/configs'))) {
    const subject = textOf(getPath(config, 'Spec', 'Name'))
    if (isReservedName(subject) && /^(lock|wait)-/.test(toInternalName(subject)))
      yield { check: 'lock', subject, text: 'a deploy lock' }
  }
  for (const node of nodes)
    for (const container of listOf(await target.readDocker(node, '/containers/json?all=1'))) {
      const subject = textOf(listOf(getPath(container, 'Names'))[0]).slice(1)
      const labels = Object.keys(recordOf(getPath(container, 'Labels')))
      const text = `a container on ${node.hostname}`
      if (getPath(container, 'State') === 'paused') yield { check: 'paused', subject, text }
      if (labels.includes('com.docker.swarm.task.id')) continue
      if ([subject, ...labels].some((name) => /^swarmdeck[.-]/.test(name)))
        yield { check: 'helper', subject, text }
    }
}

/** A rule for a stack or cluster finds its data at each run. A rule that names its data must follow that data. */
async function* checkBackups({ client, connectionId }: SettledTarget): Leftovers {
  let data: readonly DataWithBackups[] = []
  for await (const overview of client.backups.read({ connectionId })) data = overview.data
  for (const { name, why } of data) if (why !== null) yield { check: 'advice', subject: name, text: why }
  const inUse = data.filter(({ state, services }) => state !== 'unused' && services.length > 0)
  for (const { on, name, actions } of (await readFirst(client.automation.watch({ connectionId }))).rules)
    for (const source of actions.flatMap((action) => (action.kind === 'backup.create' ? action.sources : [])))
      if (on && !inUse.some((each) => matchesSource(source, each)))
        yield { check: 'backupRule', subject: name, text: `no service uses ${JSON.stringify(source)}` }
}

export async function findLeftovers(target: SettledTarget, staleAdvice?: RegExp): Promise<Leftover[]> {
  const { client, connectionId } = target
  // The problem list is empty until the cluster has been read.
  await client.cluster.health({ connectionId })
  const checks = [
    ...(await client.stacks.list({ connectionId })).map(({ name }) => checkStack(target, name)),
    checkSignals(target),
    checkBackups(target),
    checkDocker(target),
  ]
  const found: Leftover[] = []
  for (const check of checks) for await (const each of check) found.push(each)
  return found.filter(({ check, text }) => check !== 'advice' || staleAdvice?.test(text))
}
