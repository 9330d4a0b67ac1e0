// Combines the previews of the moves with the preview of the drain that follows them.
import { AppError } from '#shared/errors.ts'
import type { Consequence } from '#shared/state/operation.ts'
import type { PreviewBody } from '#core/actions/defineAction.ts'
import { consequence, formatList, forService, pluralize } from '#core/actions/previewText.ts'
import { joinStackFilePreviews } from '#core/actions/stackFilePreviews.ts'
import { planMoveAll, type MoveAllAction, type MoveAllContext, type MoveAllPlan } from './moveAllPlan.ts'

/** The table already says that the services move together, and with their data. */
const isRelevant = ({ tone, code }: Consequence): boolean =>
  (tone === 'bad' || tone === 'warn') && code !== 'move.sharesData' && code !== 'drain.leavesVolumes'

export const notDrainedError = ({ node }: MoveAllPlan, remaining: Iterable<string>, hint: string): AppError =>
  new AppError(
    'engine.conflict',
    `${node.hostname} cannot be drained yet, because of ${formatList([...remaining])}.`,
    {
      hint,
    },
  )

export async function previewMoveAll(action: MoveAllAction, context: MoveAllContext): Promise<PreviewBody> {
  const [plan, drain] = await Promise.all([
    planMoveAll(action, context),
    context.tools.previewAction({ ...action, moveTo: undefined }, context),
  ])
  const { node, target, moves, obstacles } = plan
  if (moves.length === 0 && obstacles.size === 0) return drain
  const previews = moves.map(({ preview }) => preview)
  const moved = new Set(previews.flatMap(({ movedServices = [] }) => movedServices))
  const willDrain = obstacles.size === 0
  const isLeftToDrain = ({ service = '' }: { readonly service?: string | undefined }): boolean =>
    willDrain && !moved.has(service)
  const places = drain.places?.filter(isLeftToDrain) ?? []
  const others = places.filter(({ fate }) => fate === 'moves').length
  const rowNames = previews.map(({ movedServices = [] }) => movedServices.join(', '))
  const dataRisks = [
    ...previews.flatMap((each) => each.dataRisks ?? []),
    ...(drain.dataRisks?.filter(isLeftToDrain) ?? []),
  ]
  const count = pluralize(moved.size, 'service')
  const body: PreviewBody = {
    subject: node.hostname,
    title: drain.title,
    intro: [
      others > 0 &&
        `The drain will move ${pluralize(others, 'more service')} that ${others === 1 ? 'has' : 'have'} no data.`,
      moves.length > 0 && `Each moved service stops briefly. Its old data stays on ${node.hostname}.`,
    ]
      .filter(Boolean)
      .join(' '),
    services: [
      ...obstacles.keys().map((name) => ({ name })),
      ...previews.map(({ copy }, index) => ({
        name: rowNames[index] ?? '',
        bytes: copy?.bytes ?? undefined,
        result: `Moves to ${target.hostname} with its data`,
      })),
    ],
    consequences: [
      ...(willDrain ? [] : [consequence('warn', `${node.hostname} will not be drained yet.`)]),
      ...[...obstacles].map(([name, need]) =>
        forService(
          name,
          consequence('warn', `${name} cannot be moved automatically.`, need),
          'Cannot be moved automatically.',
        ),
      ),
      ...previews.flatMap(({ consequences }, index) =>
        consequences.filter(isRelevant).map((each) => ({ ...each, service: rowNames[index] })),
      ),
      ...drain.consequences.filter((each) => isRelevant(each) && isLeftToDrain(each)),
    ],
    commands: willDrain ? drain.commands : [],
    confirm: willDrain ? `Move ${count} and drain` : `Move ${count}`,
    note: 'If a move fails, repeat this action to continue.',
    places,
    ...(dataRisks.length > 0 && { dataRisks }),
    ...(moves.length === 0 && {
      refusal: notDrainedError(plan, obstacles.keys(), 'Move these services first, or only drain.').toData(),
    }),
  }
  const { stackFile } = joinStackFilePreviews(body, previews)
  return { ...body, stackFile, advice: previews.flatMap(({ advice = [] }) => advice) }
}
