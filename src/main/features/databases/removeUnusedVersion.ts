// Removes the volume of a database version that is not in use, such as the volume left by an upgrade.
import { formatMajorVersion } from '#shared/databases/databaseEngines.ts'
import { readDatabaseRecord } from '#shared/databases/databaseStateLabels.ts'
import { consequence } from '#core/actions/previewText.ts'
import { defineAction } from '#core/actions/defineAction.ts'
import type { Step } from '#core/actions/steps.ts'
import { labelsOf } from '../apps/index.ts'
import type { RawService, RawSpec } from '#core/state/read/rawService.ts'
import { updateServiceSpec } from '../services/index.ts'
import { withDatabase } from './databaseSpec.ts'
import { acceptWithSteps } from './databaseSteps.ts'
import { findDatabase, findDataNode } from './findDatabase.ts'
import { removeVolumeStep } from './removalSteps.ts'
import { findOtherVersionData } from './switchDatabaseVersion.ts'

export const prune = defineAction<'database.prune'>({
  preview: async ({ service, volume }, context) => {
    const found = await findDatabase(service, context)
    const { node, image } = findOtherVersionData(found, volume)
    return {
      title: `Remove ${volume}?`,
      intro: `${found.name} will keep running with its current data.`,
      consequences: [
        consequence(
          'bad',
          `The volume ${volume} on ${node} and all its data will be deleted.`,
          `You will no longer be able to switch ${found.name} to ${formatMajorVersion(found.record.engine, image)}.`,
        ),
      ],
      confirm: `Remove ${volume}`,
      destructive: true,
      typedName: volume,
      note: 'Cannot be undone.',
    }
  },
  run: async (action, context) => {
    const { volume } = action
    const found = await findDatabase(action.service, context)
    const { name, service, state } = found
    const data = findOtherVersionData(found, volume)
    // If the node has left the swarm, the volume cannot be deleted and is only removed from the database's record.
    const nodes = [...state.nodes.values()].some(({ hostname }) => hostname === data.node)
      ? [findDataNode(data, state)]
      : []
    const labelStep: Step = {
      title: `Label ${name}`,
      async *run(tools, signal) {
        yield { detail: '' }
        const apply = ({ Spec: spec }: RawService): RawSpec => {
          const record = readDatabaseRecord(labelsOf(spec)) ?? found.record
          return withDatabase(spec, {
            ...record,
            others: record.others.filter((each) => each.volume !== volume),
          })
        }
        await updateServiceSpec(await tools.engine(signal), service.id, { apply }, signal)
        return { state: 'done', detail: `The service no longer refers to ${volume}` }
      },
    }
    return acceptWithSteps(
      { id: service.id, name },
      {
        action: { ...action, service: name },
        undo: null,
        steps: [...nodes.map((node) => removeVolumeStep({ volume, node }, context.tools)), labelStep],
        closing: { done: () => `${volume} was removed`, describeState: () => `${name} keeps running` },
      },
    )
  },
})
