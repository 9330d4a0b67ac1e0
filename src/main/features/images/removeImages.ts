// Removes the selected images from every node that does not need them.
import type { ActionOf } from '../../../shared/actions/index.ts'
import {
  planNodes,
  spaceCommands,
  usualSpaceWish,
  type SpacePlan,
} from '../../../shared/storage/freeSpace.ts'
import type { Image, ImagesReading } from '../../../shared/model/image.ts'
import type { Consequence } from '../../../shared/model/operation.ts'
import { preciseBytes } from '../../../shared/text/units.ts'
import type { Accepted } from '../../core/actions/accepted.ts'
import { consequence, counted, listed } from '../../core/actions/consequence.ts'
import type { PreviewBody } from '../../core/actions/define.ts'
import { cleaning, lastReading, type CleaningParts } from './cleanNodes.ts'

type Wish = ActionOf<'image.remove'>

/** The user selected these images, so remove them even if they are recent or cannot be pulled again. */
const chosen = {
  ...usualSpaceWish,
  uncertain: true,
  buildCache: false,
  networks: false,
  keepHours: 0,
}

const rowsOf = ({ images }: ImagesReading, wish: Wish): Image[] =>
  images.filter((image) => wish.images.some(({ id }) => id === image.id))

/** Limits each plan to the selected images and the stopped containers that use them. */
function plansOf(reading: ImagesReading, wish: Wish): SpacePlan[] {
  const places = rowsOf(reading, wish).flatMap(({ on }) => on)
  return planNodes(reading, chosen, Date.now()).map((plan) => {
    const here = places.filter(({ nodeId }) => nodeId === plan.nodeId)
    const ids = new Set(here.map(({ id }) => id))
    const stays = plan.stays.filter(({ kind, id }) => kind === 'image' && ids.has(id))
    const staying = new Set(stays.map(({ id }) => id))
    const holders = new Set(here.filter(({ id }) => !staying.has(id)).flatMap((each) => each.endedContainers))
    const goes = plan.goes.filter(({ kind, id }) => (kind === 'image' ? ids.has(id) : holders.has(id)))
    return { ...plan, goes, stays, bytes: goes.reduce((sum, { bytes }) => sum + bytes, 0) }
  })
}

export async function previewRemoval(
  parts: CleaningParts,
  wish: Wish,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const reading = await lastReading(parts, [...parts.state.nodes.values()], false, signal)
  const rows = rowsOf(reading, wish)
  const plans = plansOf(reading, wish)
  const what = wish.images.length === 1 ? (wish.images[0]?.name ?? '') : counted(wish.images.length, 'image')
  const hostnames = (some: readonly SpacePlan[]): string => listed(some.map(({ hostname }) => hostname))
  const going = plans.filter(({ goes }) => goes.some(({ kind }) => kind === 'image'))
  const ended = plans.flatMap(({ goes }) => goes.filter(({ kind }) => kind === 'container'))
  const lost = rows.filter(({ id, on }) => {
    const isGoing = on.some((each) =>
      going.some(({ nodeId, goes }) => nodeId === each.nodeId && goes.some((item) => item.id === each.id)),
    )
    return id !== '' && isGoing && on.every(({ pulled }) => !pulled)
  })
  return {
    subject: what,
    title: `Remove ${what}?`,
    intro: '',
    consequences: [
      going.length === 0
        ? consequence('idle', 'Nothing can be removed.', '')
        : consequence(
            'ok',
            `${preciseBytes(plans.reduce((sum, { bytes }) => sum + bytes, 0))} will be freed on ${hostnames(going)}.`,
            'Removed images are pulled again when needed.',
          ),
      ...staying(plans),
      ...(lost.length === 0
        ? []
        : [
            consequence(
              'bad',
              `${listed(lost.map(({ name }) => name))} cannot be pulled again.`,
              'No registry is known to have it.',
            ),
          ]),
      ...(ended.length === 0
        ? []
        : [
            consequence(
              'warn',
              `Also removes ${counted(ended.length, 'stopped task container')}.`,
              'Their logs will be lost.',
            ),
          ]),
      ...reading.nodes.flatMap(({ hostname, error }) =>
        error === null ? [] : [consequence('warn', `${hostname} is skipped.`, error.message)],
      ),
    ],
    commands: spaceCommands(plans),
    confirm: `Remove ${what}`,
    destructive: true,
    typedName: lost.length === 0 ? null : what,
    note: 'Each node is checked again just before removal.',
  }
}

/** One line per image and reason, listing all of its nodes. */
function staying(plans: readonly SpacePlan[]): Consequence[] {
  const all = plans.flatMap(({ hostname, stays }) => stays.map(({ name, why }) => ({ name, why, hostname })))
  return [...Map.groupBy(all, ({ name, why }) => `${name} ${why}`).values()].flatMap((some) => {
    const [first] = some
    if (first === undefined) return []
    const where = listed(some.map(({ hostname }) => hostname))
    return [consequence('hold', `${first.name} stays on ${where}.`, `${first.why}.`)]
  })
}

export async function removeImages(parts: CleaningParts, wish: Wish): Promise<Accepted> {
  const name = wish.images.length === 1 ? (wish.images[0]?.name ?? '') : counted(wish.images.length, 'image')
  const nodes = [...parts.state.nodes.values()].filter(({ state }) => state === 'ready')
  return {
    target: { kind: 'image', id: null, name },
    follow: cleaning(parts, nodes, (reading) => plansOf(reading, wish)),
    warnings: [],
    undo: null,
    action: wish,
  }
}
