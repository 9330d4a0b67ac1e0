// Labels for actions whose preview has not loaded yet, and for bulk actions.
import { formatList } from '#ui/format.ts'
import { withName } from '#ui/dialog/toServiceTable.ts'
import { verbOf, type ActionInput } from '#shared/actions/index.ts'
import type { ActionPreview, Consequence } from '#shared/state/operation.ts'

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
  `${actions.length} ${actions[0].kind.replace(/\..*/, '')}${actions.length === 1 ? '' : 's'}`

/** The button label for a bulk action, as in `Restart 3 services`. */
export const formatBulkLabel = (actions: readonly [ActionInput, ...ActionInput[]]): string =>
  `${verbOf(actions[0])} ${formatBulkTargets(actions)}`

export const isCurrent = (preview: ActionPreview | undefined): boolean =>
  preview?.services?.[0]?.isCurrent === true

/** Like `mergePreviews`, but leaves out the services that already run their newest image. */
export function mergeOutdated(
  actions: readonly [ActionInput, ...ActionInput[]],
  previews: readonly ActionPreview[],
): ActionPreview | null {
  const all = mergePreviews(actions, previews)
  const count = previews.filter(isCurrent).length
  if (all === null || actions.length === 1 || count === 0) return all
  const [first, ...rest] = actions.filter((_, index) => !isCurrent(previews[index]))
  const outdated = previews.filter((each) => !isCurrent(each))
  if (first === undefined) {
    const intro = `All ${count} services run their newest image.`
    return { ...all, intro, services: [], consequences: [], commands: [], note: null, advice: [] }
  }
  const intro = `${count} more ${count === 1 ? 'service is' : 'services are'} up to date, and will not change.`
  return { ...joinPreviews([first, ...rest], outdated, all), intro }
}

/** Merges the previews of several actions. Each consequence names its target. */
export function mergePreviews(
  actions: readonly [ActionInput, ...ActionInput[]],
  previews: readonly ActionPreview[],
): ActionPreview | null {
  const [first] = previews
  if (first === undefined || previews.length < actions.length) return null
  return previews.length === 1 ? first : joinPreviews(actions, previews, first)
}

function joinPreviews(
  actions: readonly [ActionInput, ...ActionInput[]],
  previews: readonly ActionPreview[],
  first: ActionPreview,
): ActionPreview {
  const areServices = actions.every((action) => 'service' in action)
  const names = previews.map((preview, index) => preview.subject ?? targetOf(actions[index] ?? actions[0]))
  const places = previews.flatMap((preview, index) =>
    (preview.places ?? []).map((each) => ({ ...each, service: `${each.service} on ${names[index] ?? ''}` })),
  )
  const files = previews.flatMap((preview) => preview.stackFile ?? [])
  const joined = (key: 'now' | 'after'): string => files.map((file) => file[key]).join('\n')
  return {
    title: `${formatBulkLabel(actions)}?`,
    intro: areServices ? '' : `${formatList(names)}.`,
    services: areServices ? names.map((name, index) => previews[index]?.services?.[0] ?? { name }) : [],
    consequences: deduplicate(
      previews.flatMap((preview, index) =>
        preview.consequences.map((each) =>
          areServices
            ? { service: names[index], ...each }
            : { ...each, text: withName(names[index] ?? '', each.text) },
        ),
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
  ...new Map(all.map((each) => [`${each.service}${each.text}${each.detail}`, each])).values(),
]
