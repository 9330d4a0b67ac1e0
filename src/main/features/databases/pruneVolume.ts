// Removes the volume that holds a database's data from another version.
import { majorInWords } from '../../../shared/databases/databaseEngines.ts'
import { databaseIn } from '../../../shared/databases/databaseRecord.ts'
import { consequence } from '../../core/actions/consequence.ts'
import { defineAction } from '../../core/actions/define.ts'
import type { Step } from '../../core/actions/steps.ts'
import { labelsOf } from '../apps/index.ts'
import type { RawService, RawSpec } from '../../core/state/read/rawService.ts'
import { changeService } from '../services/index.ts'
import { withDatabase } from './databaseSpec.ts'
import { inSteps } from './databaseSteps.ts'
import { findDatabase, nodeWith } from './findDatabase.ts'
import { removingVolume } from './removeParts.ts'
import { otherData } from './switchVolume.ts'

export const prune = defineAction<'database.prune'>({
  preview: async ({ service, volume }, asked) => {
    const found = await findDatabase(service, asked)
    const { node, image } = otherData(found, volume)
    return {
      title: `Remove ${volume}?`,
      intro: '',
      consequences: [
        consequence(
          'bad',
          `${volume} on ${node} is deleted with its data.`,
          `${found.name} can no longer switch to ${majorInWords(found.record.engine, image)}.`,
        ),
        consequence('ok', `${found.name} keeps running with its current data.`),
      ],
      confirm: `Remove ${volume}`,
      destructive: true,
      typedName: volume,
      note: 'Cannot be undone.',
    }
  },
  run: async (wish, asked) => {
    const { volume } = wish
    const found = await findDatabase(wish.service, asked)
    const { name, service, state } = found
    const data = otherData(found, volume)
    // If the node has left the swarm, the volume is only removed from the record.
    const nodes = [...state.nodes.values()].some(({ hostname }) => hostname === data.node)
      ? [nodeWith(data, state)]
      : []
    const forgetting: Step = {
      title: `Label ${name}`,
      async *take(tools, signal) {
        yield { detail: '' }
        const apply = ({ Spec: spec }: RawService): RawSpec => {
          const record = databaseIn(labelsOf(spec)) ?? found.record
          return withDatabase(spec, {
            ...record,
            others: record.others.filter((each) => each.volume !== volume),
          })
        }
        await changeService(await tools.engine(signal), service.id, { apply }, signal)
        return { state: 'done', detail: `Removed the reference to ${volume}` }
      },
    }
    return inSteps(
      { id: service.id, name },
      {
        action: { ...wish, service: name },
        undo: null,
        steps: [...nodes.map((node) => removingVolume({ volume, node }, asked.tools)), forgetting],
        closing: { done: () => `${volume} was removed`, standing: () => `${name} keeps running` },
      },
    )
  },
})
