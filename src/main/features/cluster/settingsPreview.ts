// What changing the settings of a swarm would do, setting by setting.
import { assertNever } from '../../../shared/errors.ts'
import type { Consequence } from '../../../shared/model/operation.ts'
import type { SwarmSettings } from '../../../shared/model/swarm.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { consequence } from '../../core/actions/consequence.ts'
import type { PreviewBody } from '../../core/actions/define.ts'
import { readSwarm } from './rawSwarm.ts'
import { changedSettings, type SettingsAction } from './settingsAction.ts'
import { inWords, mergedSettings, settingsOf } from './swarmSettings.ts'

/** GET /swarm. Errors: `engine.conflict` where a setting is another than `from` by now. */
export async function settingsPreview(
  engine: Engine,
  action: SettingsAction,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const was = settingsOf((await readSwarm(engine, signal)).Spec)
  const to = mergedSettings(was, action)
  const changed = changedSettings(was, to)
  return {
    title: 'Change the settings of the swarm?',
    intro: '',
    consequences:
      changed.length === 0
        ? [consequence('idle', 'Nothing changes.')]
        : changed.map((key) => effectOf(key, was, to)),
    confirm: 'Change settings',
    destructive: false,
    typedName: null,
    note: changed.length === 0 ? null : 'Can be undone by setting them back.',
  }
}

function effectOf(key: keyof SwarmSettings, was: SwarmSettings, to: SwarmSettings): Consequence {
  const from = `from ${inWords(key, was)}`
  const now = inWords(key, to)
  switch (key) {
    case 'taskHistory':
      return to.taskHistory === -1
        ? consequence('hold', 'Every ended task is kept.', `${from}. Their number grows without end.`)
        : consequence(
            'hold',
            `${now} ended tasks are kept for each replica.`,
            to.taskHistory < was.taskHistory || was.taskHistory === -1
              ? `${from}. Older ones and their logs are removed.`
              : `${from}.`,
          )
    case 'heartbeatSeconds':
      return to.heartbeatSeconds < 2
        ? consequence(
            'warn',
            `Nodes report every ${now}.`,
            `${from}. So short, a busy node is taken for one that is down.`,
          )
        : consequence(
            to.heartbeatSeconds > 30 ? 'warn' : 'ok',
            `Nodes report every ${now}.`,
            `${from}. One that is lost is noticed after about three of these.`,
          )
    case 'snapshotInterval':
      return consequence('ok', `The managers take a snapshot every ${now} log entries.`, `${from}.`)
    case 'keepOldSnapshots':
      return consequence('ok', `They keep ${now} older snapshots.`, `${from}.`)
    case 'certificateSeconds':
      return consequence(
        'hold',
        `New node certificates are valid for ${now}.`,
        `${from}. Each node gets one at its next renewal; until then it keeps the one it has.`,
      )
    case 'externalCas':
      return to.externalCas.length === 0
        ? consequence('hold', 'The swarm’s own CA signs certificates again.', `${from}.`)
        : consequence(
            'warn',
            `Node certificates are signed by ${now}.`,
            `${from}. While it does not answer, no node can join and none can renew.`,
          )
    default:
      return assertNever(key)
  }
}
