import { isDeepStrictEqual } from 'node:util'
import type { ActionOf } from '#shared/actions/index.ts'
import { swarmSettings, type SwarmSettings } from '#shared/model/swarm/swarm.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { changeSwarm, readSwarm } from '../rawSwarm.ts'
import { mergedSettings, settingKeys, settingsOf, withSettings } from './swarmSettings.ts'

export type SettingsAction = ActionOf<'swarm.settings'>

/**
 * Updates only the changed settings. Throws AppError `engine.invalid` if Docker rejects the
 * settings.
 * Throws AppError `engine.conflict` if someone else has changed an edited setting to a different value.
 */
export async function changeSettings(
  engine: Engine,
  action: SettingsAction,
  { connection }: Pick<ActionTools, 'connection'>,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  const before = await changeSwarm(
    engine,
    ({ Spec }) => withSettings(Spec, mergedSettings(settingsOf(Spec), action)),
    {},
    signal,
  )
  const previous = settingsOf(before.Spec)
  // Read the settings back, because Docker may have changed them: if an external CA has no root certificate,
  // Docker adds one.
  const current = settingsOf((await readSwarm(engine, signal)).Spec)
  const changed = changedSettings(previous, current)
  return {
    target: { kind: 'cluster', id: before.ID, name: connection.name },
    follow: {
      kind: 'nothing',
      detail: changed.length === 1 ? '1 setting changed' : `${changed.length} settings changed`,
    },
    warnings: [],
    undo: changed.length === 0 ? null : buildUndo(previous, current),
    action: {
      ...action,
      settings: validOrNull(mergedSettings(previous, action)) ?? action.settings,
      from: previous,
    },
  }
}

export const changedSettings = (previous: SwarmSettings, current: SwarmSettings): (keyof SwarmSettings)[] =>
  settingKeys.filter((key) => !isDeepStrictEqual(previous[key], current[key]))

/**
 * Builds the undo action. Returns null if the previous settings are outside the range that Swarmdeck
 * accepts. Such values can be set through the Docker CLI.
 */
function buildUndo(previous: SwarmSettings, current: SwarmSettings): AcceptedAction['undo'] {
  const settings = validOrNull(previous)
  return settings === null ? null : { kind: 'swarm.settings', settings, from: current }
}

const validOrNull = (settings: SwarmSettings): SwarmSettings | null =>
  swarmSettings.safeParse(settings).data ?? null
