// Labels for the items of a plan.
import { assertNever } from '#shared/errors.ts'
import type { PlanField, PlanItem } from '#shared/model/swarm/stack.ts'
import { describeFields } from '#shared/services/describeFields.ts'
import { formatPlural } from '#ui/format.ts'
import type { Status } from '#ui/status/status.ts'

export interface VerbLabel {
  readonly word: string
  readonly status: Status
}

const verbLabels: Readonly<Record<PlanItem['verb'], VerbLabel>> = {
  create: { word: 'Create', status: 'ok' },
  update: { word: 'Update', status: 'busy' },
  replace: { word: 'Replace', status: 'warn' },
  leave: { word: 'Unchanged', status: 'idle' },
  remove: { word: 'Remove', status: 'bad' },
}
export const getVerbLabel = (verb: PlanItem['verb']): VerbLabel => verbLabels[verb]

export const kindHeadings: readonly (readonly [PlanItem['kind'], string])[] = [
  ['service', 'Services'],
  ['config', 'Configs'],
  ['secret', 'Secrets'],
  ['network', 'Networks'],
  ['volume', 'Volumes'],
]

/** Returns a resource's name as written in the Compose file. For example, `shop_web` becomes `web`. */
export const nameInFile = (stack: string, name: string): string =>
  name.startsWith(`${stack}_`) ? name.slice(stack.length + 1) : name

/** Returns only the fields whose value changes. `item.fields` also contains unchanged fields. */
export const changedFields = (item: PlanItem): readonly PlanField[] =>
  item.fields.filter((field) => field.now !== field.after)

/** The line that describes an object, such as `restarts 6 tasks · image 1.2 → 1.3, ports`. */
export function describeItem(item: PlanItem): string {
  const { verb, kind, tasks, restarts } = item
  if (kind === 'volume')
    return verb === 'leave' ? formatVolumeSummary(item) : verb === 'update' ? item.note : ''
  if (item.runsBefore) return `runs the command before the release of ${item.runsBefore}`
  const fields = changedFields(item)
  switch (verb) {
    case 'update':
    case 'replace': {
      if (fields.length === 0) return item.note
      const effect =
        tasks === 0
          ? 'no restart'
          : `${item.mayStay ? 'may restart' : restarts ? 'restarts' : 'starts'} ${formatPlural(tasks, 'task')}`
      return `${kind === 'service' ? `${effect} · ` : ''}${describeFields(fields)}`
    }
    case 'create': {
      if (kind !== 'service') return ''
      const image = fields.find(({ name }) => name === 'image')?.after?.replace(/@.*$/, '')
      return [formatPlural(tasks, 'task'), ...(image === undefined ? [] : [image])].join(' · ')
    }
    case 'remove':
      return kind === 'service' ? `stops ${formatPlural(tasks, 'task')}` : ''
    case 'leave':
      return item.note
    default:
      return assertNever(verb)
  }
}

/** For example, `differs on node4` or `on 2 nodes`. */
function formatVolumeSummary({ volume }: PlanItem): string {
  const getHostnames = (state: 'there' | 'differs'): readonly string[] =>
    volume?.nodes.flatMap((node) => (node.state === state ? [node.hostname] : [])) ?? []
  const differingNodes = getHostnames('differs')
  if (differingNodes.length > 0)
    return `differs on ${differingNodes.length === 1 ? differingNodes.join('') : `${differingNodes.length} nodes`}`
  const matchingNodes = getHostnames('there')
  return matchingNodes.length === 0
    ? ''
    : matchingNodes.length === 1
      ? `on ${matchingNodes.join('')}`
      : `on ${matchingNodes.length} nodes`
}
