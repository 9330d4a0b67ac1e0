// Labels for actions whose preview has not loaded yet, and for bulk actions.
import { formatList } from '../../ui/format.ts'
import { verbOf, type ActionInput } from '../../../shared/actions/index.ts'
import type { ActionPreview, Consequence } from '../../../shared/state/operation.ts'

/** Returns a label for the action's target, usually the name or ID that the action contains. */
export function targetOf(action: ActionInput): string {
  if ('service' in action) return action.service
  if (action.kind === 'image.build') return action.image
  if (action.kind === 'image.remove')
    return namesOf(
      action.images.map(({ name }) => name),
      'images',
    )
  if (action.kind === 'image.pull') return action.image
  if (action.kind === 'image.prune') return namesOf(action.nodes, 'nodes')
  // This action has only a node ID, so use a generic label until the preview supplies the hostname.
  if (action.kind === 'swarm.renewAddress') return 'this manager'
  if (action.kind === 'cluster.rebuild') return 'from a backup'
  if ('app' in action) return action.app
  if ('node' in action) return action.node ?? ''
  if ('draft' in action) return action.draft.name
  if ('stack' in action) return action.stack ?? 'all data'
  if ('project' in action) return action.project
  if ('secret' in action) return action.secret
  if ('config' in action) return action.config
  if ('network' in action) return action.network
  if ('volume' in action) return action.volume
  if ('name' in action) return action.name
  if ('secrets' in action) return namesOf(action.secrets, 'secrets')
  if ('configs' in action) return namesOf(action.configs, 'configs')
  if ('volumes' in action) return namesOf(action.volumes?.map(({ name }) => name) ?? [], 'volumes')
  return action.kind === 'cluster.rebalance' ? 'the cluster' : 'the swarm'
}

const namesOf = (names: readonly string[], noun: string): string =>
  names.length === 1 ? (names[0] ?? noun) : `${names.length} ${noun}`

/** The dialog title until the preview loads, such as `Restart shop_api` or `Restart 3 services`. */
export function provisionalTitle(actions: readonly [ActionInput, ...ActionInput[]]): string {
  const [first] = actions
  return `${verbOf(first)} ${actions.length === 1 ? targetOf(first) : formatBulkTargets(actions)}`
}

/** Describes the targets of a bulk action, such as `3 services`. */
export const formatBulkTargets = (actions: readonly [ActionInput, ...ActionInput[]]): string =>
  `${actions.length} ${actions[0].kind.replace(/\..*/, '')}s`

/** The button label for a bulk action, as in `Restart 3 services`. */
export const formatBulkLabel = (actions: readonly [ActionInput, ...ActionInput[]]): string =>
  `${verbOf(actions[0])} ${formatBulkTargets(actions)}`

/** Merges the previews of several actions, and prefixes each consequence with its target's name. */
export function mergePreviews(
  actions: readonly [ActionInput, ...ActionInput[]],
  previews: readonly ActionPreview[],
): ActionPreview | null {
  const [first] = previews
  if (first === undefined || previews.length < actions.length) return null
  if (previews.length === 1) return first
  const names = previews.map((preview, index) => preview.subject ?? targetOf(actions[index] ?? actions[0]))
  const places = previews.flatMap((preview, index) =>
    (preview.places ?? []).map((each) => ({ ...each, service: `${each.service} on ${names[index] ?? ''}` })),
  )
  const files = previews.flatMap((preview) => preview.stackFile ?? [])
  const joined = (key: 'now' | 'after'): string => files.map((file) => file[key]).join('\n')
  return {
    title: `${formatBulkLabel(actions)}?`,
    intro: `${formatList(names)}.`,
    consequences: deduplicate(
      previews.flatMap((preview, index) =>
        preview.consequences.map((each) => ({
          ...each,
          text: withName(names[index] ?? '', each.text),
        })),
      ),
    ),
    commands: previews.flatMap((preview) => preview.commands),
    confirm: formatBulkLabel(actions),
    destructive: previews.some((preview) => preview.destructive),
    typedName: previews.some((preview) => preview.typedName !== null) ? formatBulkTargets(actions) : null,
    note: previews.some((preview) => preview.note === null) ? null : first.note,
    dataRisks: previews.flatMap((preview) => preview.dataRisks ?? []),
    outageRisks: previews.flatMap((preview) => preview.outageRisks ?? []),
    unattended: previews.flatMap((preview) => preview.unattended ?? []),
    advice: previews.flatMap((preview) => preview.advice ?? []),
    ...(places.length === 0 ? {} : { places }),
    ...(files.length > 0 && {
      stackFile: {
        path: formatList([...new Set(files.map(({ path }) => path))]),
        now: joined('now'),
        after: joined('after'),
      },
    }),
    asOf: previews.map((preview) => preview.asOf).sort()[0] ?? first.asOf,
  }
}

/** Removes duplicates. In a bulk action, the previews of several targets can list the same consequence. */
const deduplicate = (all: readonly Consequence[]): Consequence[] => [
  ...new Map(all.map((each) => [`${each.text}${each.detail}`, each])).values(),
]

const withName = (name: string, text: string): string => (text.includes(name) ? text : `${name}: ${text}`)
