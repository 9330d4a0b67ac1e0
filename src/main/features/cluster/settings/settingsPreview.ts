import { assertNever } from '#shared/errors.ts'
import type { Consequence } from '#shared/state/operation.ts'
import type { SwarmSettings } from '#shared/model/swarm/swarm.ts'
import type { Engine } from '#core/docker/engine.ts'
import { consequence } from '#core/actions/previewText.ts'
import type { PreviewBody } from '#core/actions/defineAction.ts'
import { readSwarm } from '../rawSwarm.ts'
import { changedSettings, type SettingsAction } from './settingsAction.ts'
import { formatSetting, mergedSettings, settingsOf } from './swarmSettings.ts'

/** Throws AppError `engine.conflict` if someone else has changed one of the edited settings. */
export async function settingsPreview(
  engine: Engine,
  action: SettingsAction,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const current = settingsOf((await readSwarm(engine, signal)).Spec)
  const next = mergedSettings(current, action)
  const changed = changedSettings(current, next)
  return {
    title: 'Change the swarm settings?',
    intro: changed.length > 1 ? `${changed.length} settings will change.` : '',
    consequences:
      changed.length === 0
        ? [consequence('idle', 'Nothing will change.')]
        : changed.map((key) => effectOf(key, current, next)),
    confirm: 'Change settings',
    note: changed.length === 0 ? null : 'You can change the settings back at any time.',
  }
}

function effectOf(key: keyof SwarmSettings, current: SwarmSettings, next: SwarmSettings): Consequence {
  const from = `Previously ${formatSetting(key, current)}`
  const value = formatSetting(key, next)
  switch (key) {
    case 'taskHistory':
      return next.taskHistory === -1
        ? consequence(
            'hold',
            'All stopped tasks will be kept.',
            `${from}. The task history will grow without limit.`,
          )
        : consequence(
            'hold',
            `${value} stopped ${next.taskHistory === 1 ? 'task' : 'tasks'} will be kept for each replica.`,
            next.taskHistory < current.taskHistory || current.taskHistory === -1
              ? `${from}. Older tasks and their logs will be removed.`
              : `${from}.`,
          )
    case 'heartbeatSeconds':
      return next.heartbeatSeconds < 2
        ? consequence(
            'warn',
            `Nodes will send a heartbeat every ${value}.`,
            `${from}. With such a short interval, a busy node may be marked as down.`,
          )
        : consequence(
            next.heartbeatSeconds > 30 ? 'warn' : 'ok',
            `Nodes will send a heartbeat every ${value}.`,
            `${from}. A node is marked as down after about three missed heartbeats.`,
          )
    case 'snapshotInterval':
      return consequence(
        'ok',
        `The managers will take a snapshot every ${value} Raft log entries.`,
        `${from}.`,
      )
    case 'keepOldSnapshots':
      return consequence(
        'ok',
        `The managers will keep ${value} older ${next.keepOldSnapshots === 1 ? 'snapshot' : 'snapshots'}.`,
        `${from}.`,
      )
    case 'certificateSeconds':
      return consequence(
        'hold',
        `New node certificates will be valid for ${value}.`,
        `${from}. Each node will keep its current certificate until the next renewal.`,
      )
    case 'externalCas':
      return next.externalCas.length === 0
        ? consequence('hold', 'The swarm’s built-in CA will sign node certificates again.', `${from}.`)
        : consequence(
            'warn',
            `Node certificates will be signed by ${value}.`,
            `${from}. While the CA is unavailable, nodes cannot join or renew their certificates.`,
          )
    default:
      return assertNever(key)
  }
}
