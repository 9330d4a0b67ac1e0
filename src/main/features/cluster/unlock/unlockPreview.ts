import { consequence, formatList } from '#core/actions/previewText.ts'
import type { PreviewBody } from '#core/actions/defineAction.ts'
import type { ClusterTools } from '../clusterTools.ts'
import { planUnlock, type UnlockAction } from './unlockPlan.ts'

/** Throws the same errors as `planUnlock`. */
export async function unlockPreview(
  action: UnlockAction,
  tools: ClusterTools,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const { connected, others, isSavedKey } = await planUnlock(action, tools, signal)
  const names = formatList([
    ...(connected === null ? [] : [connected.membership.name]),
    ...others.map(({ hostname }) => hostname),
  ])
  return {
    title: `Unlock the swarm on ${names}?`,
    intro: isSavedKey ? `Swarmdeck will unlock ${names} with the saved key.` : '',
    consequences: [
      consequence('ok', `${names} will rejoin the swarm.`, 'Tasks will be restarted as needed.'),
      action.allManagers === true
        ? consequence('hold', 'If unlocking breaks a manager’s overlay networks, Docker will restart there.')
        : consequence(
            'hold',
            'Other locked managers will stay locked.',
            'Quorum will be restored once a majority of the managers is unlocked.',
          ),
    ],
    confirm: 'Unlock swarm',
  }
}
