import { isDeepStrictEqual } from 'node:util'
import type { ActionOf } from '../../../shared/actions/index.ts'
import { swarmSettings, type SwarmSettings } from '../../../shared/model/swarm.ts'
import type { Engine } from '../../core/docker/engine.ts'
import type { Accepted } from '../../core/actions/accepted.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { changeSwarm, readSwarm } from './rawSwarm.ts'
import { mergedSettings, settingKeys, settingsOf, withSettings } from './swarmSettings.ts'

export type SettingsAction = ActionOf<'swarm.settings'>

/**
 * Updates only the changed settings. Throws `engine.invalid`, or `engine.conflict` if someone else has changed
 * one of them to a different value.
 */
export async function changeSettings(
  engine: Engine,
  action: SettingsAction,
  { connection }: Pick<ActionTools, 'connection'>,
  signal: AbortSignal,
): Promise<Accepted> {
  const before = await changeSwarm(
    engine,
    ({ Spec }) => withSettings(Spec, mergedSettings(settingsOf(Spec), action)),
    {},
    signal,
  )
  const was = settingsOf(before.Spec)
  // Read again, because Docker fills in the root certificate of an external CA that has none.
  const is = settingsOf((await readSwarm(engine, signal)).Spec)
  const changed = changedSettings(was, is)
  return {
    target: { kind: 'cluster', id: before.ID, name: connection.name },
    follow: {
      kind: 'nothing',
      detail: changed.length === 1 ? '1 setting changed' : `${changed.length} settings changed`,
    },
    warnings: [],
    undo: changed.length === 0 ? null : back(was, is),
    action: { ...action, settings: asked(mergedSettings(was, action)) ?? action.settings, from: was },
  }
}

export const changedSettings = (was: SwarmSettings, is: SwarmSettings): (keyof SwarmSettings)[] =>
  settingKeys.filter((key) => !isDeepStrictEqual(was[key], is[key]))

/** Returns null if the previous settings, set through the CLI, are outside the range that Swarmdeck accepts. */
function back(was: SwarmSettings, is: SwarmSettings): Accepted['undo'] {
  const settings = asked(was)
  return settings === null ? null : { kind: 'swarm.settings', settings, from: is }
}

const asked = (settings: SwarmSettings): SwarmSettings | null =>
  swarmSettings.safeParse(settings).data ?? null
