// Removes the selected images from every node that does not need them.
import type { ActionOf } from '#shared/actions/index.ts'
import { planNodes, spaceCommands, defaultPruneOptions, type SpacePlan } from '#shared/storage/prunePlan.ts'
import type { Image, ImageInventory } from '#shared/model/containers/image.ts'
import type { Consequence } from '#shared/state/operation.ts'
import { formatPreciseBytes } from '#shared/text/units.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import { consequence, pluralize, formatList } from '#core/actions/previewText.ts'
import type { PreviewBody } from '#core/actions/defineAction.ts'
import { pruneNodes, readAllImages, type CleanupDeps } from './pruneNodes.ts'

type RemoveImagesAction = ActionOf<'image.remove'>

/** The user selected these images, so remove them even if they are recent or cannot be pulled again. */
const removalOptions = {
  ...defaultPruneOptions,
  uncertain: true,
  buildCache: false,
  networks: false,
  keepHours: 0,
}

const findSelectedImages = ({ images }: ImageInventory, action: RemoveImagesAction): Image[] =>
  images.filter((image) => action.images.some(({ id }) => id === image.id))

/** Limits each plan to the selected images and the stopped containers that use them. */
function planRemovals(inventory: ImageInventory, action: RemoveImagesAction): SpacePlan[] {
  const copies = findSelectedImages(inventory, action).flatMap(({ on }) => on)
  return planNodes(inventory, removalOptions, Date.now()).map((plan) => {
    const nodeCopies = copies.filter(({ nodeId }) => nodeId === plan.nodeId)
    const ids = new Set(nodeCopies.map(({ id }) => id))
    const itemsToKeep = plan.itemsToKeep.filter(({ kind, id }) => kind === 'image' && ids.has(id))
    const keptImages = new Set(itemsToKeep.map(({ id }) => id))
    const stoppedContainerIds = new Set(
      nodeCopies.filter(({ id }) => !keptImages.has(id)).flatMap((each) => each.endedContainers),
    )
    const itemsToRemove = plan.itemsToRemove.filter(({ kind, id }) =>
      kind === 'image' ? ids.has(id) : stoppedContainerIds.has(id),
    )
    return {
      ...plan,
      itemsToRemove,
      itemsToKeep,
      bytes: itemsToRemove.reduce((sum, { bytes }) => sum + bytes, 0),
    }
  })
}

export async function previewRemoval(
  deps: CleanupDeps,
  action: RemoveImagesAction,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const inventory = await readAllImages(
    { ...deps, ignoresRemovedStacks: true },
    [...deps.state.nodes.values()],
    false,
    signal,
  )
  const rows = findSelectedImages(inventory, action)
  const plans = planRemovals(inventory, action)
  const subject =
    action.images.length === 1 ? (action.images[0]?.name ?? '') : pluralize(action.images.length, 'image')
  const hostnames = (group: readonly SpacePlan[]): string => formatList(group.map(({ hostname }) => hostname))
  const affected = plans.filter(({ itemsToRemove }) => itemsToRemove.some(({ kind }) => kind === 'image'))
  const stopped = plans.flatMap(({ itemsToRemove }) =>
    itemsToRemove.filter(({ kind }) => kind === 'container'),
  )
  const localOnlyImages = rows.filter(({ id, on }) => {
    const isRemoved = on.some((each) =>
      affected.some(
        ({ nodeId, itemsToRemove }) =>
          nodeId === each.nodeId && itemsToRemove.some((item) => item.id === each.id),
      ),
    )
    return id !== '' && isRemoved && on.every(({ pulled }) => !pulled)
  })
  return {
    subject,
    title: `Remove ${subject}?`,
    consequences: [
      affected.length === 0
        ? consequence('idle', 'Nothing can be removed.', '')
        : consequence(
            'ok',
            `${formatPreciseBytes(plans.reduce((sum, { bytes }) => sum + bytes, 0))} will be freed on ${hostnames(affected)}.`,
            'Removed images will be pulled again when needed.',
          ),
      ...keptImages(plans),
      ...(localOnlyImages.length === 0
        ? []
        : [
            consequence(
              'bad',
              `${formatList(localOnlyImages.map(({ name }) => name))} cannot be pulled again.`,
              'No known registry has a copy.',
            ),
          ]),
      ...(stopped.length === 0
        ? []
        : [
            consequence(
              'warn',
              `${pluralize(stopped.length, 'stopped task container')} will also be removed.`,
              'The container logs will be lost.',
            ),
          ]),
      ...inventory.nodes.flatMap(({ hostname, error }) =>
        error === null ? [] : [consequence('warn', `${hostname} will be skipped.`, error.message)],
      ),
    ],
    commands: spaceCommands(plans),
    confirm: `Remove ${subject}`,
    destructive: true,
    typedName: localOnlyImages.length === 0 ? null : subject,
    note: 'Each node will be checked again just before its images are removed.',
  }
}

/** Explains why images are kept: one line for each combination of image and reason, with the affected nodes. */
function keptImages(plans: readonly SpacePlan[]): Consequence[] {
  const all = plans.flatMap(({ hostname, itemsToKeep }) =>
    itemsToKeep.map(({ name, why }) => ({ name, why, hostname })),
  )
  return [...Map.groupBy(all, ({ name, why }) => `${name} ${why}`).values()].flatMap((group) => {
    const [first] = group
    if (first === undefined) return []
    const hostnameList = formatList(group.map(({ hostname }) => hostname))
    return [consequence('warn', `${first.name} will not be removed from ${hostnameList}.`, `${first.why}.`)]
  })
}

export async function removeImages(deps: CleanupDeps, action: RemoveImagesAction): Promise<AcceptedAction> {
  const name =
    action.images.length === 1 ? (action.images[0]?.name ?? '') : pluralize(action.images.length, 'image')
  const nodes = [...deps.state.nodes.values()].filter(({ state }) => state === 'ready')
  return {
    target: { kind: 'image', id: null, name },
    follow: pruneNodes({ ...deps, ignoresRemovedStacks: true }, nodes, (inventory) =>
      planRemovals(inventory, action),
    ),
    warnings: [],
    undo: null,
    action,
  }
}
