// Plans the restore of a cluster or stack. The plan creates only missing objects, so running it again
// resumes an interrupted restore.
import type { RebuildScope } from '#shared/actions/clusterRebuild.ts'
import { isAutomatic, previewSettingsLabel, readPreviewSettings } from '#shared/apps/appPreviews.ts'
import { isApp, readAppRecord, toAppRecordLabel, weightKey } from '#shared/apps/appStateLabels.ts'
import { parseBuiltImage } from '#shared/apps/localImages.ts'
import type { ClusterDefinition } from '#shared/state/clusterDefinition.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'
import { pluralize } from '#core/actions/previewText.ts'
import type { Step } from '#core/actions/steps.ts'
import { createBatchReader } from '#core/actions/watchServiceUpdate.ts'
import { rawSpec, type RawSpec } from '#core/state/read/rawService.ts'
import { getServiceData } from '#core/state/records/mountsRecord.ts'
import { labelsOf } from '../apps/index.ts'
import { isTemporary, planDefinitionData, type DefinitionData } from '../backups/index.ts'
import { checkSshPorts } from '../preflight/index.ts'
import { readCleanMounts } from '../services/index.ts'
import { readLiveSwarm, syncStacks, type LiveSwarm } from '../stacks/index.ts'
import { checkServiceStep } from './verifyRestoredServices.ts'
import { createServiceSteps } from './createServices.ts'
import { describePlan } from './describePlan.ts'
import { fitServices } from './fitServices.ts'
import { findNodeNeeds, mapSpec, pinSpec, type NodeMapping } from './nodeMapping.ts'
import { orderServiceSteps } from './orderServiceSteps.ts'
import { planData } from './planVolumeRestores.ts'
import { createFolderStep, planHostPaths } from './planHostPaths.ts'
import { isolateFailures, type RebuildOptions, type RebuildSource } from './rebuildPlan.ts'
import type { RebuildAction, RebuildContext, RebuildTools } from './rebuildTools.ts'
import { restoreBuiltImageSteps, restoreImageStep } from './restoreImages.ts'
import { planObjects } from './restoreObjects.ts'
import { planRules, restoreRevisions } from './restoreStacksAndRules.ts'
import { listBackups, restoreVolumeStep } from './restoreVolumes.ts'
import { resolveSecrets, type SecretValues } from './secretValues.ts'
import { selectStack } from './filterClusterDefinition.ts'

interface Inventory {
  readonly destination: string
  readonly definition: ClusterDefinition
  readonly saved: DefinitionData
  readonly live: LiveSwarm
  /**
   * Service specs from the backup. `pending` lists the services to create. `existing` lists the services that
   * are already in the swarm.
   */
  readonly pending: readonly RawSpec[]
  readonly existing: readonly RawSpec[]
  readonly secrets: SecretValues
  readonly buildSecrets: ClusterDefinition['buildSecrets']
}

export async function readDefinitionSource(
  scope: Exclude<RebuildScope, { kind: 'node' }>,
  { secrets: entered, backups: chosen }: Pick<RebuildAction, 'secrets' | 'backups'>,
  context: RebuildContext,
): Promise<RebuildSource> {
  const { engine, tools, signal } = context
  const { destination } = scope
  const fullDefinition = await tools.definitions.read({ destination, path: scope.copy }, signal)
  const definition = scope.kind === 'stack' ? selectStack(fullDefinition, scope.stack) : fullDefinition
  const [live, backups] = await Promise.all([
    readLiveSwarm(engine, signal),
    listBackups(destination, context),
  ])
  const specs = definition.services
    .filter((each) => !isTemporary(each))
    .map(({ spec }) => withoutCanaryWeight(rawSpec.parse(spec)))
  const { pending = [], existing = [] } = Object.groupBy(specs, ({ Name }) =>
    live.services.some(({ name }) => name === Name) ? 'existing' : 'pending',
  )
  const journaled = tools.rebuildJournal().readLogins()
  const secrets = await resolveSecrets({ secrets: definition.secrets, specs, live, entered, journaled })
  const missingSecrets = [...secrets.missing]
  const buildSecrets = pending
    .filter((spec) => isApp(labelsOf(spec)))
    .map((spec) => {
      const app = spec.Name
      const values = {
        ...definition.buildSecrets.find((each) => each.app === app)?.values,
        ...tools.buildSecrets.get(app),
      }
      for (const name of readAppRecord(labelsOf(spec))?.buildSecrets ?? []) {
        if (values[name]) continue
        missingSecrets.push({ name: `${app}/${name}`, services: [app], isDatabasePassword: false })
        values[name] = entered[`${app}/${name}`] ?? ''
      }
      return { app, values }
    })
  const saved = planDefinitionData({ definition, backups, pending: pending.map(({ Name }) => Name), chosen })
  const inventory = { destination, definition, saved, live, pending, existing, secrets, buildSecrets }
  return {
    nodes: definition.nodes
      .map((node) => ({
        ...node,
        needs: findNodeNeeds(node, pending, definition),
        data: definition.data.filter(({ nodeId }) => nodeId === node.id).map(({ name }) => name),
      }))
      // A node that rejoined the swarm has two entries with the same hostname. Lookups by hostname use the
      // first entry, so put the entry that has more backed-up data first.
      .sort((a, b) => a.hostname.localeCompare(b.hostname) || b.data.length - a.data.length),
    missingSecrets,
    choices: saved.items.flatMap(({ choice }) => choice ?? []),
    plan: async (mapping, options) => {
      const plan = await planDefinition(inventory, mapping, options, context)
      const hasOriginals = definition.services.every(
        (each) => isTemporary(each) || live.services.some(({ id }) => id === each.id),
      )
      const hasNoEffect =
        hasOriginals &&
        plan.objects.count + plan.rules.length + plan.stacks.length + plan.data.restores.length === 0
      const outcomes: string[] = []
      const failed = new Set<string>()
      return {
        ...describePlan(plan, tools),
        hasNoEffect,
        risks: [...plan.data.risks, ...plan.paths.risks],
        sshProblems: plan.sshProblems,
        outcomes,
        failed,
        offers: plan.fit.offers,
        steps: createSteps(plan, outcomes, failed, tools),
      }
    },
  }
}

/** Removes the label that splits an app's traffic with its canary, because canaries are not restored. */
function withoutCanaryWeight(spec: RawSpec): RawSpec {
  const { [weightKey(spec.Name)]: _, ...Labels } = labelsOf(spec)
  return isApp(Labels) ? { ...spec, Labels } : spec
}

/**
 * Returns the labels that turn off an app's automatic deploys and preview deployments. No new commit should
 * be deployed before the user has checked the restored data.
 */
function getManualDeployLabels(spec: RawSpec): Record<string, string> {
  const record = readAppRecord(labelsOf(spec))
  const previews = readPreviewSettings(labelsOf(spec))
  return {
    ...(record?.autoDeploy === true && toAppRecordLabel({ ...record, autoDeploy: false })),
    ...(isAutomatic(previews) && previewSettingsLabel({ ...previews, branches: [], pullRequests: false })),
  }
}

async function planDefinition(
  inventory: Inventory,
  mapping: NodeMapping,
  options: RebuildOptions,
  context: RebuildContext,
) {
  const { destination, definition, live, pending } = inventory
  const { tools, signal } = context
  const state = await tools.clusterState(signal)
  const objects = planObjects({ ...inventory, state, mapping }, tools)
  const data = await planData({ ...inventory, mapping }, context)
  const pinned = pending.map((saved) => {
    const manualLabels = getManualDeployLabels(saved)
    const mapped = mapSpec({ ...saved, Labels: { ...labelsOf(saved), ...manualLabels } }, mapping)
    const dataNodes = data.findDataNodes(saved.Name)
    // A spec can mount a network share by volume name alone, without driver options. That mount works only on
    // nodes that already have the volume, so pin the service to the nodes where the restore recreates it.
    const { localVolumes } = getServiceData(readCleanMounts(saved))
    const shareNodes = objects.volumes
      .filter(({ name }) => localVolumes.includes(name))
      .map(({ node }) => node)
    const pinnedTo = dataNodes.length > 0 ? dataNodes : shareNodes
    const spec = pinSpec(mapped, pinnedTo, objects.nodes)
    const archive = definition.images.find(({ image }) => image === imageOf(saved))?.archive ?? null
    return {
      name: saved.Name,
      saved,
      mapped,
      wasAutomatic: Object.keys(manualLabels).length > 0,
      spec,
      dataNodes,
      pinnedTo,
      archive: archive && { ...archive, destination },
    }
  })
  const { services, ...fit } = await fitServices(
    pinned,
    { nodes: objects.nodes, definition, options },
    context,
  )
  const swarmId = state.info?.swarmId ?? ''
  await syncStacks(
    tools.stacks.history,
    tools.connection.id,
    definition.stacks.map(({ name }) => name),
    signal,
  )
  // Files are normally not restored for a running stack. The exception is a stack on its original swarm for
  // which Swarmdeck has no files, for example on a new computer.
  const lacksFiles = (stack: string): boolean =>
    swarmId === definition.swarmId && tools.stacks.revisions.list(swarmId, stack).length === 0
  const stacks = definition.stacks.filter(
    ({ name, revisions }) =>
      revisions.length > 0 && (!live.services.some(({ stack }) => stack === name) || lacksFiles(name)),
  )
  const rules = planRules(definition, mapping, destination, tools)
  const restores = [...data.restores, ...data.shareRestores]
  const paths = await planHostPaths({ ...inventory, restores, services }, context)
  const sshProblems = await checkSshPorts(
    services.map(({ name, spec }) => ({ name, before: null, after: spec })),
    { state, signal, nodeHost: (id, each) => tools.nodeHost(id, each) },
  )
  return {
    ...inventory,
    ...rules,
    swarmId,
    mapping,
    objects,
    data,
    services,
    fit,
    stacks,
    paths,
    sshProblems,
  }
}

export type DefinitionPlan = Awaited<ReturnType<typeof planDefinition>>

function createSteps(
  plan: DefinitionPlan,
  outcomes: string[],
  failed: Set<string>,
  tools: RebuildTools,
): Step[] {
  const { definition, live, services, objects, data, secrets } = plan
  const isolate = isolateFailures(failed)
  const specs = new Map(services.map(({ name, spec }) => [name, spec]))
  // Starts with the tags' current images that replace lost digests. The steps add the built images.
  const images = new Map(
    services.flatMap(({ saved, spec }) =>
      imageOf(saved) === imageOf(spec) ? [] : [[imageOf(saved), imageOf(spec)] as const],
    ),
  )
  const createStep = createServiceSteps({ definition, restores: data.restores, images }, specs, tools)
  const read = createBatchReader()
  const checkStep = (spec: RawSpec, isBlocking: boolean): Step => {
    const name = spec.Name
    const [node, ...others] = data.findDataNodes(name)
    const restores = data.restores.filter(
      (each) => others.length === 0 && each.node === node && each.services.includes(name),
    )
    return isolate(
      [name],
      checkServiceStep(
        { name, restores, logins: secrets.findChangedCredentials(spec), isBlocking, read },
        tools,
      ),
    )
  }
  const recordsStep: Step = {
    title: 'Restore stack files and rules',
    async *run() {
      yield { detail: '' }
      for (const stack of plan.stacks) {
        await restoreRevisions(stack, { ...plan, specs: plan.pending, images }, tools.stacks)
        yield { detail: stack.name, log: await tools.stacks.history.publish(tools.connection.id, stack.name) }
      }
      for (const { app, values } of plan.buildSecrets) await tools.buildSecrets.save(app, values)
      for (const rule of plan.rules) tools.rules.import({ rule, nextAt: null, runs: [] })
      return {
        state: 'done',
        detail: `${pluralize(plan.stacks.length, 'stack')}, ${pluralize(plan.rules.length, 'rule')}`,
      }
    },
  }
  // An interrupted restore may have created services without verifying them, so verify them now. They have
  // the same name as in the backup, but a new ID.
  const unchecked = plan.existing.filter(({ Name }) =>
    definition.services.some(
      ({ id, name }) => name === Name && !live.services.some((each) => each.id === id),
    ),
  )
  return [
    objects.step,
    // Without its image, a service still gets its data, so that a new build can use it.
    ...restoreBuiltImageSteps(services, specs, images, tools).map((step) => isolate([], step)),
    recordsStep,
    ...objects.volumes.flatMap(({ name, step }) => {
      const users = services.filter(({ spec }) => readCleanMounts(spec).some(({ Source }) => Source === name))
      return users.length === 0
        ? []
        : [
            isolate(
              users.map((user) => user.name),
              step,
            ),
          ]
    }),
    ...services
      .filter(({ spec }) => parseBuiltImage(imageOf(spec)) === null)
      .filter(({ spec, archive }) => archive !== null || isApp(labelsOf(spec)))
      .map((service) => isolate([service.name], restoreImageStep(service, specs, tools))),
    ...plan.paths.allRestores.map((restore) => {
      const database = specs.get(restore.backup.name)
      const passwords = database === undefined ? [] : secrets.findChangedCredentials(database)
      const step = restoreVolumeStep({ ...restore, passwords }, specs, tools)
      return isolate(restore.services, {
        ...step,
        async *run(steps, signal) {
          const outcome = yield* step.run(steps, signal)
          const address = restore.hostPath?.isShared === true ? restore.hostPath.path : restore.share?.address
          if (address !== undefined)
            outcomes.push(
              outcome.state === 'skipped' ? outcome.detail : `${address} was restored from its backup`,
            )
          return outcome
        },
      })
    }),
    ...plan.paths.folders.map((folder) => isolate(folder.services, createFolderStep(folder, specs, tools))),
    ...orderServiceSteps({ services, unchecked, failed, finalSpecs: specs, createStep, checkStep }),
  ]
}
