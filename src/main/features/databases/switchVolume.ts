// Switches a database to the volume and image of another of its versions, to undo or redo an upgrade.
import type { ActionOf } from '../../../shared/actions/index.ts'
import { majorInWords } from '../../../shared/databases/databaseEngines.ts'
import type { StoredData } from '../../../shared/databases/databaseRecord.ts'
import { AppError } from '../../../shared/errors.ts'
import { consequence } from '../../core/actions/consequence.ts'
import { defineAction, type Asked } from '../../core/actions/define.ts'
import type { RawService } from '../../core/state/read/rawService.ts'
import { changeService, chosenImage, movedMeanwhile } from '../services/index.ts'
import { volumeOf, withData } from './databaseSpec.ts'
import {
  findDatabase,
  nodeWith,
  presentData,
  refuseLost,
  unplaced,
  type FoundDatabase,
} from './findDatabase.ts'

/** Errors: `input.invalid` at `volume`. */
export function otherData({ name, record }: FoundDatabase, volume: string): StoredData {
  const found = record.others.find((each) => each.volume === volume)
  if (found !== undefined) return found
  throw new AppError('input.invalid', `${volume} is not the volume of another version of ${name}.`, {
    field: 'volume',
  })
}

async function planSwitch({ service, volume }: ActionOf<'database.switch'>, asked: Asked) {
  const found = await findDatabase(service, asked)
  const wanted = otherData(found, volume)
  const present = presentData(found)
  if (present === null) throw unplaced(found.name)
  const node = nodeWith(wanted, found.state)
  await refuseLost(wanted, node, asked.tools, asked.signal, 'Restore a backup instead.')
  return { ...found, wanted, present, node }
}

export const switchVersion = defineAction<'database.switch'>({
  preview: async (wish, asked) => {
    const { name, record, wanted, present } = await planSwitch(wish, asked)
    const will = majorInWords(record.engine, wanted.image)
    return {
      title: `Switch ${name} to ${will}?`,
      intro: '',
      consequences: [
        consequence(
          'bad',
          `${name} switches to its data as of ${wanted.until.slice(0, 16).replace('T', ' ')} UTC, from ${wanted.volume}.`,
          'Data written since then is not in that volume.',
        ),
        consequence('busy', `${name} restarts, so its clients are disconnected for a few seconds.`),
        consequence('ok', `The current data is kept in ${present.volume}.`),
      ],
      confirm: `Switch to ${will}`,
      destructive: true,
      typedName: null,
      note: 'Can be undone with Switch.',
    }
  },
  run: async (wish, asked) => {
    const { engine, tools, signal } = asked
    const { name, service, state, record, wanted, present, node } = await planSwitch(wish, asked)
    const { image, volume } = wanted
    const withRegistryAuth = (await tools.logins(image)) !== null
    const chosen = await chosenImage(engine, { image, withRegistryAuth }, tools.logins, signal)
    const others = [present, ...record.others.filter((each) => each !== wanted)]
    const apply = ({ Spec: spec }: RawService) => {
      const mounted = volumeOf(spec, record.engine)
      if (mounted !== present.volume) throw movedMeanwhile(`The volume of ${name}`, present.volume, mounted)
      return chosen.into(
        withData(spec, { record: { ...record, others }, image, volume, node }, [...state.nodes.values()]),
      )
    }
    const { warnings } = await changeService(
      engine,
      service.id,
      { apply, registryAuth: chosen.login },
      signal,
    )
    return {
      target: { kind: 'service', id: service.id, name },
      follow: { kind: 'serviceConverges', serviceId: service.id, rollback: false },
      warnings,
      undo: { kind: 'database.switch', service: name, volume: present.volume },
      action: { ...wish, service: name },
    }
  },
})
