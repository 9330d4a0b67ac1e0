import { commandLine } from '../../../shared/actions/index.ts'
import { defineAction } from '../../core/actions/define.ts'
import { specFacts, specIn } from '../services/index.ts'
import { rawServices } from '../../core/state/read/rawServices.ts'
import { normalizeService } from '../../core/state/records/serviceRecord.ts'
import { getObject, listObjects } from '../../core/state/read/swarmObjects.ts'
import { createObject } from './createObject.ts'
import { labelObject } from './labelObject.ts'
import { createObjectPreview, labelObjectPreview, removeObjectsPreview } from './objectPreviews.ts'
import { foundIn, removeObjects } from './removeObjects.ts'
import { rotateObject } from './rotateObject.ts'
import { rotationCommands } from './rotationCommands.ts'
import { planRotation } from './rotationPlan.ts'
import { rotationPreview } from './rotationPreview.ts'

const create = defineAction<'secret.create' | 'config.create'>({
  preview: async (wish, { engine, signal }) =>
    createObjectPreview(
      wish,
      await listObjects(engine, wish.kind === 'secret.create' ? 'secret' : 'config', signal),
    ),
  run: (wish, { engine, signal }) => createObject(engine, wish, signal),
})

const rotate = defineAction<'secret.rotate' | 'config.rotate'>({
  preview: async (wish, { engine, tools, signal }) => {
    const { services } = await tools.picture(signal)
    const kind = wish.kind === 'secret.rotate' ? 'secret' : 'config'
    const plan = planRotation(wish, await listObjects(engine, kind, signal))
    const ids = plan.movers.map(({ id }) => id)
    const raw = ids.length === 0 ? [] : await rawServices(engine, ids, signal)
    const facts = new Map(raw.map((each) => [normalizeService(each).id, specFacts(specIn(each))]))
    return { ...rotationPreview(plan, { services, facts }), commands: rotationCommands(plan) }
  },
  run: (wish, { engine, signal }) => rotateObject(engine, wish, signal),
})

const label = defineAction<'secret.labels' | 'config.labels'>({
  preview: async (wish, { engine, signal }) => {
    const [kind, reference] =
      wish.kind === 'secret.labels' ? (['secret', wish.secret] as const) : (['config', wish.config] as const)
    return labelObjectPreview(await getObject(engine, kind, reference, signal), wish.labels)
  },
  run: (wish, { engine, signal }) => labelObject(engine, wish, signal),
})

const remove = defineAction<'secret.remove' | 'config.remove'>({
  preview: async (wish, { engine, signal }) => {
    const kind = wish.kind === 'secret.remove' ? 'secret' : 'config'
    const references = wish.kind === 'secret.remove' ? wish.secrets : wish.configs
    const objects = foundIn(kind, await listObjects(engine, kind, signal), references)
    const names = objects.map(({ name }) => name)
    const named = wish.kind === 'secret.remove' ? { ...wish, secrets: names } : { ...wish, configs: names }
    return { ...removeObjectsPreview(kind, objects), commands: commandLine(named) }
  },
  run: (wish, { engine, signal }) => removeObjects(engine, wish, signal),
})

export const secretActions = {
  'secret.create': create,
  'secret.rotate': rotate,
  'secret.labels': label,
  'secret.remove': remove,
  'config.create': create,
  'config.rotate': rotate,
  'config.labels': label,
  'config.remove': remove,
}
