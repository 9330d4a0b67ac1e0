// Switches a database to another stored version, which has its own volume and image. This undoes or redoes
// an upgrade.
import type { ActionOf } from '#shared/actions/index.ts'
import { formatMajorVersion } from '#shared/databases/databaseEngines.ts'
import type { StoredData } from '#shared/databases/databaseStateLabels.ts'
import { AppError } from '#shared/errors.ts'
import { formatUtcTime } from '#shared/text/times.ts'
import { consequence } from '#core/actions/previewText.ts'
import { defineAction, type ActionContext } from '#core/actions/defineAction.ts'
import type { RawService } from '#core/state/read/rawService.ts'
import { updateServiceSpec, prepareImage, staleValueError } from '../services/index.ts'
import { volumeOf, withData } from './databaseSpec.ts'
import {
  findDatabase,
  findDataNode,
  getCurrentData,
  assertVolumeExists,
  unknownLocationError,
  type FoundDatabase,
} from './findDatabase.ts'

/** Throws AppError `input.invalid` if the volume does not belong to another version of the database. */
export function findOtherVersionData({ name, record }: FoundDatabase, volume: string): StoredData {
  const found = record.others.find((each) => each.volume === volume)
  if (found !== undefined) return found
  throw new AppError('input.invalid', `No other version of ${name} is stored in the volume ${volume}.`, {
    field: 'volume',
  })
}

async function planSwitch({ service, volume }: ActionOf<'database.switch'>, context: ActionContext) {
  const found = await findDatabase(service, context)
  const target = findOtherVersionData(found, volume)
  const current = getCurrentData(found)
  if (current === null) throw unknownLocationError(found.name)
  const node = findDataNode(target, found.state)
  if (target.node !== current.node && node.availability !== 'active')
    throw new AppError('engine.conflict', `${volume} is on ${node.hostname}, which is paused or drained.`, {
      hint: 'Set that node’s availability to Active first.',
    })
  await assertVolumeExists(target, node, context.tools, context.signal, 'Restore a backup instead.')
  return { ...found, target, current, node }
}

export const switchVersion = defineAction<'database.switch'>({
  propose: async () => ({ managesData: true }),
  preview: async (action, context) => {
    const { name, record, target, current } = await planSwitch(action, context)
    const newVersion = formatMajorVersion(record.engine, target.image)
    return {
      title: `Switch ${name} to ${newVersion}?`,
      intro: `${name} will restart, and its current data will be kept in ${current.volume}.`,
      consequences: [
        consequence(
          'bad',
          `${name} will use the volume ${target.volume}, which has data up to ${formatUtcTime(target.until)}.`,
          'Data written since then is not in that volume.',
        ),
        ...(target.node === current.node
          ? []
          : [consequence('warn', `${name} will move to ${target.node}, which stores that volume.`)]),
        consequence('busy', 'Clients will be disconnected for a few seconds.'),
      ],
      confirm: `Switch to ${newVersion}`,
      destructive: true,
      note: 'To undo, switch back to the previous volume.',
    }
  },
  run: async (action, context) => {
    const { engine, tools, signal } = context
    const { name, service, state, record, target, current, node } = await planSwitch(action, context)
    const { image, volume } = target
    const withRegistryAuth = (await tools.logins(image)) !== null
    const preparedImage = await prepareImage(engine, { image, withRegistryAuth }, tools.logins, signal)
    const others = [current, ...record.others.filter((each) => each !== target)]
    const apply = ({ Spec: spec }: RawService) => {
      const mounted = volumeOf(spec, record.engine)
      if (mounted !== current.volume) throw staleValueError(`${name}’s volume`, current.volume, mounted)
      // The volume has its files already, and may be on a share that squashes root.
      return preparedImage.applyTo(
        withData(spec, { record: { ...record, others }, image, volume, node, noCopy: true }, [
          ...state.nodes.values(),
        ]),
      )
    }
    const { warnings } = await updateServiceSpec(
      engine,
      service.id,
      { apply, registryAuth: preparedImage.registryAuth },
      signal,
    )
    return {
      target: { kind: 'service', id: service.id, name },
      follow: { kind: 'serviceConverges', serviceId: service.id, rollback: false },
      warnings,
      undo: { kind: 'database.switch', service: name, volume: current.volume },
      action: { ...action, service: name },
    }
  },
})
