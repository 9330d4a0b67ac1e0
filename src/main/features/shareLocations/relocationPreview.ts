import type { ActionContext, PreviewBody } from '#core/actions/defineAction.ts'
import { consequence, formatList } from '#core/actions/previewText.ts'
import { joinStackFilePreviews } from '#core/actions/stackFilePreviews.ts'
import {
  formatHostnames,
  formatUsers,
  planRelocation,
  type RelocateAction,
  type RelocationPlan,
} from './relocationPlan.ts'
import { maskOptionValue } from '#shared/storage/volumeOptions.ts'

export const describeUnreachable = ({ unreachable }: RelocationPlan): string =>
  `${formatHostnames(unreachable)} cannot be reached and may keep the old volume`

export async function previewRelocation(
  action: RelocateAction,
  context: ActionContext,
): Promise<PreviewBody> {
  const plan = await planRelocation(action, context)
  const { volumes, stops, jobs, unreachable, risks, state } = plan
  const names = volumes.map(({ name }) => name)
  const previous = [...new Set(volumes.flatMap((each) => [...each.previous.keys()]))]
  const isRemount = action.volumes.every(({ location }) => location === undefined)
  const isDead = state.shares?.some(
    (share) => share.problem !== null && !share.isStale && share.volumes.some((name) => names.includes(name)),
  )
  const body: PreviewBody = {
    title: `${isRemount ? 'Remount' : 'Change the location of'} ${formatList(names, 2)}?`,
    intro: [
      stops.length === 0
        ? 'No service needs to stop.'
        : `${formatUsers(stops)} will stop, and then start again.`,
      previous.length > 0 && `Files will not be copied from ${formatList(previous)}.`,
      !action.stackFile &&
        plan.stacks.length > 0 &&
        `Afterward, deploy ${formatList(plan.stacks)} with the new location.`,
    ]
      .filter(Boolean)
      .join(' '),
    consequences: [
      isDead === true &&
        previous.length > 0 &&
        consequence('warn', 'Writes that are still waiting for the old server will be lost.'),
      unreachable.length > 0 &&
        risks.length === 0 &&
        !isRemount &&
        consequence(
          'warn',
          `${describeUnreachable(plan)}.`,
          'Overview will report a node that returns with it.',
        ),
      ...volumes.map(
        ({ name, options, hasMixedOptions }) =>
          hasMixedOptions &&
          consequence(
            'warn',
            `The mount options of ${name} differ between nodes.`,
            `All nodes will use ${maskOptionValue(options['o'] ?? '')}.`,
          ),
      ),
      consequence('ok', 'The location will be tested first. No file on a share will be changed.'),
      ...volumes.map(({ name, nodes }) =>
        consequence('idle', `${name} will be recreated on ${formatHostnames(nodes)}.`),
      ),
      jobs.length > 0 &&
        consequence('idle', `Jobs will use the new volume on their next run: ${formatUsers(jobs)}.`),
    ].filter((each) => each !== false),
    ...(risks.length > 0 && { dataRisks: risks }),
    confirm: isRemount ? 'Remount' : 'Change location',
    note: 'Docker deletes the logs of the stopped tasks, and each service’s previous version.',
  }
  if (!action.stackFile) return body
  const previews = plan.stacks.map((stack) =>
    context.tools.stackFile.previewRotation(context, plan.fileChange, stack, body, () => [
      `Change the location in the file of ${stack} too.`,
      'A deploy with the old location will be refused.',
    ]),
  )
  return joinStackFilePreviews(body, await Promise.all(previews))
}
