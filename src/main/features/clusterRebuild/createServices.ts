// Recreates services from the specs in a backup.
import { AppError } from '#shared/errors.ts'
import type { ClusterDefinition } from '#shared/state/clusterDefinition.ts'
import { constraintsOf, imageOf } from '#shared/services/dockerSpec.ts'
import type { Step } from '#core/actions/steps.ts'
import { withObjectIds } from '#core/compose/convert/secretsAndConfigs.ts'
import { readService, type RawSpec } from '#core/state/read/rawService.ts'
import { prepareStackFileChange, readLiveSwarm, saveChangedFile, type LiveSwarm } from '../stacks/index.ts'
import { withConstraints } from '../storage/index.ts'
import { createService } from '#core/docker/api/services.ts'
import { journalKey } from './rebuildJournal.ts'
import type { RebuildTools } from './rebuildTools.ts'
import { withRestoredImage, type RestoredImages } from './restoreImages.ts'
import type { VolumeRestore } from './restoreVolumes.ts'

const idsByName = (objects: LiveSwarm['secrets']) =>
  Object.fromEntries(objects.map(({ id, name }) => [name, id]))

/**
 * Returns a function that builds the step to create one service. If the plan added or dropped constraints, the
 * step also changes them in the stack file. `specs` maps service names to the final specs.
 */
export function createServiceSteps(
  {
    definition,
    restores,
    images,
  }: {
    readonly definition: ClusterDefinition
    readonly restores: readonly VolumeRestore[]
    readonly images: RestoredImages
  },
  specs: ReadonlyMap<string, RawSpec>,
  tools: RebuildTools,
) {
  const created = new Set<string>()
  let currentSwarm: LiveSwarm | undefined
  return (mapped: RawSpec): Step => ({
    title: `Create ${mapped.Name}`,
    async *run(steps, signal) {
      yield { detail: '' }
      const unpinned = withRestoredImage(mapped, images)
      const engine = await steps.engine(signal)
      const { networks, secrets, configs } = (currentSwarm ??= await readLiveSwarm(engine, signal))
      const { Networks: legacyNetworks, ...spec } = specs.get(unpinned.Name) ?? unpinned
      const Networks = (spec.TaskTemplate.Networks ?? legacyNetworks ?? []).map((each) => {
        const target = each.Target ?? ''
        const name = definition.networks.find(({ id }) => id === target)?.name ?? target
        return {
          ...each,
          Target: networks.find((network) => network.name === name && network.scope === 'swarm')?.id ?? name,
        }
      })
      const ids = { secrets: idsByName(secrets), configs: idsByName(configs) }
      const body = withObjectIds({ ...spec, TaskTemplate: { ...spec.TaskTemplate, Networks } }, ids)
      const registryAuth = (await tools.logins(imageOf(spec))) ?? undefined
      await createService(engine, body, signal, { registryAuth, about: `service ${spec.Name}` })
      created.add(spec.Name)
      // The journal lists this volume as an exact copy of the backup, which stops being true when services
      // write to it. Remove the entry once all services that use the volume are created.
      for (const restore of restores)
        if (restore.services.includes(spec.Name) && restore.services.every((name) => created.has(name)))
          tools.rebuildJournal().forgetVolume(journalKey(restore))

      const stack = definition.services.find(({ name }) => name === spec.Name)?.stack ?? null
      if (stack === null || constraintsOf(spec).join() === constraintsOf(unpinned).join())
        return { state: 'done', detail: '' }
      const { Spec: after } = await readService(engine, spec.Name, signal)
      const before = withConstraints(after, constraintsOf(unpinned))
      const file = await prepareStackFileChange({ engine, tools, signal }, [before, after])
      if (file === null) return { state: 'done', detail: '' }
      if (file instanceof AppError) {
        const text = `Update the constraints of ${spec.Name} in the file of ${stack}. ${file.message}`
        tools.addAdvice?.({ text, isFileStale: true })
        return {
          state: 'done',
          detail: `Update the service’s constraints in the stack file. ${file.message}`,
        }
      }
      const { onEnd } = await saveChangedFile(file, tools, [before, after])
      onEnd('converged', `Adapted the constraints of ${spec.Name} to the new nodes`)
      return { state: 'done', detail: 'The new constraints were saved to the stack file' }
    },
  })
}
