// Labels and summaries for a plan and its items.
import { assertNever } from '../../../../shared/errors.ts'
import type { PlanField, PlanItem, StackPlan } from '../../../../shared/model/stack.ts'
import { formatCount, formatPlural } from '../../../ui/format.ts'
import type { Status } from '../../../ui/status.ts'

export interface VerbWord {
  readonly word: string
  readonly status: Status
}

const verbWords: Readonly<Record<PlanItem['verb'], VerbWord>> = {
  create: { word: 'Create', status: 'ok' },
  update: { word: 'Update', status: 'busy' },
  replace: { word: 'Replace', status: 'warn' },
  leave: { word: 'Unchanged', status: 'idle' },
  remove: { word: 'Remove', status: 'bad' },
}
export const verbWord = (verb: PlanItem['verb']): VerbWord => verbWords[verb]

export const kindHeads: readonly (readonly [PlanItem['kind'], string])[] = [
  ['service', 'Services'],
  ['config', 'Configs'],
  ['secret', 'Secrets'],
  ['network', 'Networks'],
  ['volume', 'Volumes'],
]

/** Strips the stack's prefix. */
export const nameInFile = (stack: string, name: string): string =>
  name.startsWith(`${stack}_`) ? name.slice(stack.length + 1) : name

/** A plan item may also list unchanged fields. */
export const changedFields = (item: PlanItem): readonly PlanField[] =>
  item.fields.filter((field) => field.now !== field.after)

/** For example, `1 created, 3 updated, 1 removed`. */
export function planCounts(plan: StackPlan): string {
  const count = (...verbs: readonly PlanItem['verb'][]): number =>
    plan.items.filter((item) => verbs.includes(item.verb)).length
  const parts = [
    [count('create'), 'created'],
    [count('update'), 'updated'],
    [count('replace'), 'replaced'],
    [count('remove'), 'removed'],
  ] as const
  const said = parts.filter(([n]) => n > 0).map(([n, word]) => `${formatCount(n)} ${word}`)
  return said.length === 0 ? 'Nothing changes' : said.join(', ')
}

/** For example, `2 services unchanged`. Empty if everything changes. */
export function planStays(plan: StackPlan): string {
  const left = plan.items.filter((item) => item.verb === 'leave')
  const services = left.filter((item) => item.kind === 'service').length
  if (left.length === 0) return ''
  if (services === 0) {
    const [first] = left
    const noun = first !== undefined && left.every((item) => item.kind === first.kind) ? first.kind : 'object'
    return `${formatPlural(left.length, noun)} unchanged`
  }
  return `${formatPlural(services, 'service')} unchanged`
}

/**
 * For example, `3 services change, 14 tasks restart; 1 network is created; nothing is removed.`
 * A blocked plan starts with its errors: `2 errors to fix first.`
 */
export function planSentence(plan: StackPlan): string {
  const errors = plan.findings.filter(({ severity }) => severity === 'error').length
  const does = whatItDoes(plan)
  if (!plan.blocked || errors === 0) return does ?? 'Nothing changes: the cluster already matches the files.'
  return `${formatPlural(errors, 'error')} to fix first.${does === null ? '' : ` Then: ${does}`}`
}

/** Returns null if nothing changes. */
function whatItDoes(plan: StackPlan): string | null {
  const active = plan.items.filter((item) => item.verb !== 'leave')
  if (active.length === 0) return null
  const services = active.filter((item) => item.kind === 'service')
  const clauses = [
    changeOfServices(services),
    creationOfServices(services),
    ...kindHeads.flatMap(([kind]) => (kind === 'service' ? [] : othersOf(active, kind))),
    removal(active),
  ].filter((clause) => clause !== '')
  const text = clauses.join('; ')
  return `${text.slice(0, 1).toUpperCase()}${text.slice(1)}.`
}

const sumOfTasks = (items: readonly PlanItem[]): number => items.reduce((sum, item) => sum + item.tasks, 0)

function changeOfServices(services: readonly PlanItem[]): string {
  const updated = services.filter((item) => item.verb === 'update' || item.verb === 'replace')
  if (updated.length === 0) return ''
  const restarted = sumOfTasks(updated.filter((item) => item.restarts))
  const restarts =
    restarted === 0 ? 'no task restarts' : `${formatPlural(restarted, 'task')} ${verb(restarted, 'restart')}`
  return `${formatPlural(updated.length, 'service')} ${verb(updated.length, 'change')}, ${restarts}`
}

function creationOfServices(services: readonly PlanItem[]): string {
  const created = services.filter((item) => item.verb === 'create')
  if (created.length === 0) return ''
  const started = sumOfTasks(created)
  const starts = started === 0 ? '' : `, ${formatPlural(started, 'task')} ${verb(started, 'start')}`
  return `${formatPlural(created.length, 'service')} ${created.length === 1 ? 'is' : 'are'} created${starts}`
}

const passives = { create: 'created', update: 'changed', replace: 'replaced' } as const

function othersOf(active: readonly PlanItem[], kind: PlanItem['kind']): readonly string[] {
  return (['create', 'update', 'replace'] as const).flatMap((verbOf) => {
    const count = active.filter((item) => item.kind === kind && item.verb === verbOf).length
    return count === 0
      ? []
      : [`${formatPlural(count, kind)} ${count === 1 ? 'is' : 'are'} ${passives[verbOf]}`]
  })
}

function removal(active: readonly PlanItem[]): string {
  const removed = active.filter((item) => item.verb === 'remove')
  if (removed.length === 0) return 'nothing is removed'
  const words = kindHeads.flatMap(([kind]) => {
    const count = removed.filter((item) => item.kind === kind).length
    return count === 0 ? [] : [formatPlural(count, kind)]
  })
  return `${words.join(', ')} ${removed.length === 1 ? 'is' : 'are'} removed`
}

const verb = (count: number, word: string): string => (count === 1 ? `${word}s` : word)

/** Shown to the right of a list item, such as `7 fields` or `1 task stops`. */
export function itemRemark(item: PlanItem): string {
  switch (item.verb) {
    case 'update':
    case 'replace': {
      const count = changedFields(item).length
      return count === 0 && item.kind === 'service'
        ? formatPlural(item.tasks, 'task')
        : formatPlural(count, 'field')
    }
    case 'create':
      return item.kind === 'service' ? formatPlural(item.tasks, 'task') : ''
    case 'remove':
      return item.kind === 'service' ? `${formatPlural(item.tasks, 'task')} ${verb(item.tasks, 'stop')}` : ''
    case 'leave':
      return volumeRemark(item)
    default:
      return assertNever(item.verb)
  }
}

/** For example, `differs on node4` or `on 2 nodes`. */
function volumeRemark({ volume }: PlanItem): string {
  const on = (state: 'there' | 'differs'): readonly string[] =>
    volume?.nodes.flatMap((node) => (node.state === state ? [node.hostname] : [])) ?? []
  const differ = on('differs')
  if (differ.length > 0)
    return `differs on ${differ.length === 1 ? differ.join('') : `${differ.length} nodes`}`
  const there = on('there')
  return there.length === 0 ? '' : there.length === 1 ? `on ${there.join('')}` : `on ${there.length} nodes`
}

/** Shown next to an item's title, such as `7 of 41 fields change; its 6 tasks restart`. */
export function itemClause(item: PlanItem): string {
  const { verb: does, kind } = item
  const tasks = formatPlural(item.tasks, 'task')
  switch (does) {
    case 'update':
    case 'replace': {
      const count = changedFields(item).length
      const fields = `${formatCount(count)} of ${formatPlural(item.fieldCount, 'field')} ${verb(count, 'change')}`
      if (kind !== 'service') return fields
      if (count === 0) return `no changes; ${tasks} ${verb(item.tasks, 'start')} again`
      return `${fields}; ${item.restarts ? `its ${tasks} ${verb(item.tasks, 'restart')}` : 'no task restarts'}`
    }
    case 'create':
      return kind === 'service' ? `${tasks} ${verb(item.tasks, 'start')}` : 'does not exist yet'
    case 'remove':
      return kind === 'service' ? `its ${tasks} ${verb(item.tasks, 'stop')}` : 'no longer in the files'
    case 'leave':
      if (kind === 'volume') return 'an existing volume with this name is reused unchanged'
      return item.fieldCount === 0
        ? 'matches the files'
        : `${formatPlural(item.fieldCount, 'field')}, no changes`
    default:
      return assertNever(does)
  }
}
