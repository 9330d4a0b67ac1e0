// Previews and runs the action that frees disk space on nodes.
import type { ActionOf } from '#shared/actions/index.ts'
import { volumesConfirmation } from '#shared/actions/images.ts'
import { AppError } from '#shared/errors.ts'
import { describePrune, planNodes, spaceCommands } from '#shared/storage/prunePlan.ts'
import { formatPreciseBytes } from '#shared/text/units.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import { consequence, pluralize, formatList } from '#core/actions/previewText.ts'
import type { PreviewBody } from '#core/actions/defineAction.ts'
import { resolveNodes } from '../storage/index.ts'
import { pruneNodes, readAllImages, summarizeItems, type CleanupDeps } from './pruneNodes.ts'

type PruneAction = ActionOf<'image.prune'>

/** Throws AppError `engine.notFound` if a node does not exist. */
export async function previewFreeSpace(
  deps: CleanupDeps,
  action: PruneAction,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const nodes = resolveNodes(deps.state, action.nodes)
  const inventory = await readAllImages(deps, nodes, action.volumes, signal)
  const plans = planNodes(inventory, action, Date.now())
  const bytes = plans.reduce((sum, plan) => sum + plan.bytes, 0)
  const targetLabel = nodes.length === 1 ? (nodes[0]?.hostname ?? '') : pluralize(nodes.length, 'node')
  const failedNodes = inventory.nodes.filter(({ state }) => state === 'failed')
  const volumes = plans.flatMap(({ itemsToRemove }) => itemsToRemove.filter(({ kind }) => kind === 'volume'))
  return {
    subject: targetLabel,
    title: `Free ${formatPreciseBytes(bytes)} on ${targetLabel}?`,
    intro: describePrune(action),
    consequences: [
      ...plans.map(({ hostname, itemsToRemove, bytes: nodeBytes }) =>
        consequence(
          itemsToRemove.length === 0 ? 'idle' : 'ok',
          itemsToRemove.length === 0
            ? `Nothing to remove on ${hostname}.`
            : `${hostname}: ${formatPreciseBytes(nodeBytes)}.`,
          summarizeItems(itemsToRemove),
        ),
      ),
      ...failedNodes.map(({ hostname, error }) =>
        consequence('warn', `${hostname} will be skipped.`, error?.message ?? ''),
      ),
      ...(volumes.length === 0
        ? []
        : [
            consequence(
              'bad',
              `The data in ${pluralize(volumes.length, 'volume')} will be lost.`,
              formatList(volumes.map(({ name }) => name)),
            ),
          ]),
    ],
    commands: spaceCommands(plans),
    confirm: `Free ${formatPreciseBytes(bytes)}`,
    destructive: true,
    typedName: action.volumes ? volumesConfirmation : null,
    note: 'Each node will be checked again just before it is cleaned.',
  }
}

/**
 * Throws AppError `engine.notFound` if a node does not exist, and `input.invalid` if the action
 * removes volumes but lacks the typed confirmation.
 */
export async function freeDiskSpace(deps: CleanupDeps, action: PruneAction): Promise<AcceptedAction> {
  if (action.volumes && action.typedName !== volumesConfirmation)
    throw new AppError('input.invalid', `Type “${volumesConfirmation}” to remove unused volumes as well.`, {
      field: 'typedName',
    })
  const nodes = resolveNodes(deps.state, action.nodes)
  const name = nodes.length === 1 ? (nodes[0]?.hostname ?? '') : pluralize(nodes.length, 'node')
  return {
    target: { kind: 'image', id: null, name },
    follow: pruneNodes(deps, nodes, (inventory) => planNodes(inventory, action, Date.now())),
    warnings: [],
    undo: null,
    action: { ...action, nodes: nodes.map(({ hostname }) => hostname) },
  }
}
