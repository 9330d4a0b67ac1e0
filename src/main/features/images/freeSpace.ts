// Previews and runs the action that frees disk space on nodes.
import type { ActionOf } from '../../../shared/actions/index.ts'
import { volumesWord } from '../../../shared/actions/images.ts'
import { AppError } from '../../../shared/errors.ts'
import { planNodes, spaceCommands } from '../../../shared/storage/freeSpace.ts'
import { preciseBytes } from '../../../shared/text/units.ts'
import type { Accepted } from '../../core/actions/accepted.ts'
import { consequence, counted, listed } from '../../core/actions/consequence.ts'
import type { PreviewBody } from '../../core/actions/define.ts'
import { nodesOf } from '../storage/index.ts'
import { cleaning, lastReading, whatIn, type CleaningParts } from './cleanNodes.ts'

type Wish = ActionOf<'image.prune'>

/** Errors: `engine.notFound` for an unknown node. */
export async function previewFreeSpace(
  parts: CleaningParts,
  wish: Wish,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const nodes = nodesOf(parts.state, wish.nodes)
  const reading = await lastReading(parts, nodes, wish.volumes, signal)
  const plans = planNodes(reading, wish, Date.now())
  const bytes = plans.reduce((sum, plan) => sum + plan.bytes, 0)
  const where = nodes.length === 1 ? (nodes[0]?.hostname ?? '') : counted(nodes.length, 'node')
  const missing = reading.nodes.filter(({ state }) => state === 'failed')
  const volumes = plans.flatMap(({ goes }) => goes.filter(({ kind }) => kind === 'volume'))
  return {
    subject: where,
    title: `Free ${preciseBytes(bytes)} on ${where}?`,
    intro: 'No running task needs any of this. Removed images are pulled again when needed.',
    consequences: [
      ...plans.map(({ hostname, goes, bytes: own }) =>
        consequence(
          goes.length === 0 ? 'idle' : 'ok',
          goes.length === 0 ? `Nothing to remove on ${hostname}.` : `${hostname}: ${preciseBytes(own)}.`,
          whatIn(goes),
        ),
      ),
      ...missing.map(({ hostname, error }) =>
        consequence('warn', `${hostname} is skipped.`, error?.message ?? ''),
      ),
      ...(volumes.length === 0
        ? []
        : [
            consequence(
              'bad',
              `The data in ${counted(volumes.length, 'volume')} will be lost.`,
              listed(volumes.map(({ name }) => name)),
            ),
          ]),
    ],
    commands: spaceCommands(plans),
    confirm: `Free ${preciseBytes(bytes)}`,
    destructive: true,
    typedName: wish.volumes ? volumesWord : null,
    note: 'Each node is checked again just before it is cleaned.',
  }
}

/** Errors: `engine.notFound` for an unknown node, `input.invalid` if volumes are included without confirmation. */
export async function freeSpace(parts: CleaningParts, wish: Wish): Promise<Accepted> {
  if (wish.volumes && wish.typedName !== volumesWord)
    throw new AppError('input.invalid', `Type ${volumesWord} to remove unused volumes as well.`, {
      field: 'typedName',
    })
  const nodes = nodesOf(parts.state, wish.nodes)
  const name = nodes.length === 1 ? (nodes[0]?.hostname ?? '') : counted(nodes.length, 'node')
  return {
    target: { kind: 'image', id: null, name },
    follow: cleaning(parts, nodes, (reading) => planNodes(reading, wish, Date.now())),
    warnings: [],
    undo: null,
    action: { ...wish, nodes: nodes.map(({ hostname }) => hostname) },
  }
}
