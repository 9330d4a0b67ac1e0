import { commandLine } from '#shared/actions/index.ts'
import { defineAction } from '#core/actions/defineAction.ts'
import { formatList } from '#core/actions/previewText.ts'
import { joinStackFilePreviews } from '#core/actions/stackFilePreviews.ts'
import { summarizeSpec, getSpec, proposeRestarts } from '../services/index.ts'
import { listRawServices } from '#core/state/read/rawServices.ts'
import { normalizeService } from '#core/state/records/serviceRecord.ts'
import { getObject, listObjects } from '#core/state/read/secretsAndConfigs.ts'
import { createSecretOrConfig } from './createSecretOrConfig.ts'
import { labelSecretOrConfig } from './labelSecretOrConfig.ts'
import { createObjectPreview, labelObjectPreview, removeObjectsPreview } from './secretAndConfigPreviews.ts'
import { resolveObjects, removeSecretsOrConfigs } from './removeSecretsOrConfigs.ts'
import { toPassword } from './passwordChange.ts'
import { toObjectBytes } from './secretOrConfigValue.ts'
import { changesPassword, planPassword, planRequestedPassword } from './passwordPlan.ts'
import { rotateSecretOrConfig } from './rotateSecretOrConfig.ts'
import { rotationCommands } from './rotationCommands.ts'
import { listStacks, planRotation, toFileRotation } from './rotationPlan.ts'
import { describeStaleFile } from './rotationPreview.ts'
import { planRenewal } from './renewalPlan.ts'
import { renewalPreview } from './renewalPreview.ts'

const create = defineAction<'secret.create' | 'config.create'>({
  preview: async (action, { engine, signal }) =>
    createObjectPreview(
      action,
      await listObjects(engine, action.kind === 'secret.create' ? 'secret' : 'config', signal),
    ),
  run: (action, { engine, signal }) => createSecretOrConfig(engine, action, signal),
})

const rotate = defineAction<'secret.rotate' | 'config.rotate'>({
  propose: async (action, context) => {
    const kind = action.kind === 'secret.rotate' ? 'secret' : 'config'
    const plan = planRotation(action, await listObjects(context.engine, kind, context.signal))
    const apps =
      (await planRequestedPassword(action, plan, context))?.apps.map(({ service }) => service) ?? []
    return proposeRestarts([...new Set([...plan.affected, ...apps].map(({ id }) => id))], context)
  },
  preview: async (action, context) => {
    const { engine, tools, signal } = context
    const { services } = await tools.clusterState(signal)
    const rotation = await planRenewal(action, context)
    const { plan } = rotation
    const ids = plan.affected.map(({ id }) => id)
    const raw = ids.length === 0 ? [] : await listRawServices(engine, ids, signal)
    const facts = new Map(raw.map((each) => [normalizeService(each).id, summarizeSpec(getSpec(each))]))
    const found = await planPassword(plan, context)
    const password = changesPassword(action, found) ? found : undefined
    if (password && 'text' in action.data) toPassword(plan, toObjectBytes('secret', action.data))
    const titles = [...new Set(found.databases.map(({ title }) => title))]
    const body = {
      ...renewalPreview(rotation, { services, facts, password }),
      commands: rotationCommands(plan),
      ...(titles.length > 0 && { passwordOf: formatList(titles) }),
    }
    const change = toFileRotation(plan, action.stackFile ?? true)
    const previews = listStacks(plan).map((stack) =>
      tools.stackFile.previewRotation(context, change, stack, body, () => describeStaleFile(plan, stack)),
    )
    return joinStackFilePreviews(body, await Promise.all(previews))
  },
  run: rotateSecretOrConfig,
})

const label = defineAction<'secret.labels' | 'config.labels'>({
  preview: async (action, { engine, signal }) => {
    const [kind, reference] =
      action.kind === 'secret.labels'
        ? (['secret', action.secret] as const)
        : (['config', action.config] as const)
    return labelObjectPreview(await getObject(engine, kind, reference, signal), action.labels)
  },
  run: (action, { engine, signal }) => labelSecretOrConfig(engine, action, signal),
})

const remove = defineAction<'secret.remove' | 'config.remove'>({
  preview: async (action, { engine, signal }) => {
    const kind = action.kind === 'secret.remove' ? 'secret' : 'config'
    const references = action.kind === 'secret.remove' ? action.secrets : action.configs
    const objects = resolveObjects(kind, await listObjects(engine, kind, signal), references)
    const names = objects.map(({ name }) => name)
    const actionWithNames =
      action.kind === 'secret.remove' ? { ...action, secrets: names } : { ...action, configs: names }
    return { ...removeObjectsPreview(kind, objects), commands: commandLine(actionWithNames) }
  },
  run: (action, { engine, signal }) => removeSecretsOrConfigs(engine, action, signal),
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
