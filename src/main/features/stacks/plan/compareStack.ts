// The second phase of a plan: compares the requests with the observed swarm, and decides what the deploy changes.
import { readProjectRecord } from '#shared/compose/projectRecord.ts'
import { BEFORE_LABEL } from '#shared/model/swarm/service.ts'
import { findUnusedRelay } from '#shared/network/portRelay.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'
import { engineName } from '#core/compose/convert/conversionContext.ts'
import { compareLocalBuilds } from '../../services/index.ts'
import { findComposeKey } from '../model/findDeclaration.ts'
import { bindHelper, refuseHelper } from '../folders/folderHelper.ts'
import { planFolders } from './planFolders.ts'
import { findMovedTags } from '../revisions/revisionImages.ts'
import { getDeployedDigests } from '../revisions/runningRevisions.ts'
import { planMigrations } from './planMigrations.ts'
import type { PlanDeps, PlanOptions } from './createDeployPlan.ts'
import type { ObservedSwarm } from './observeSwarm.ts'
import { findKeptImages } from './planChecks.ts'
import { planNetworks } from './planNetworks.ts'
import { planObjects } from './planSecretsAndConfigs.ts'
import { collectDigests, planOrphanedService, planServices } from './planServices.ts'
import { planVolumes } from './planVolumes.ts'
import { readImageFacts } from './readImageFacts.ts'

export type StackChanges = Awaited<ReturnType<typeof compareStack>>

export async function compareStack(observed: ObservedSwarm, deps: PlanDeps, options: PlanOptions) {
  const { requests, live, stackServices, state, nodes, inspection } = observed
  const { stack, file, rollbackTarget } = options
  const networks = planNetworks(requests.networks, live.networks, stack, { nodes })
  const lookups = {
    isSame: options.isSameSecret,
    keyOf: (kind: 'secret' | 'config', name: string) => findComposeKey(file, stack, kind, name) ?? name,
    // In a rollback, the files of secrets have no content, because revisions do not store them.
    hasValue: (kind: 'secret' | 'config', name: string) =>
      !Object.entries(file[`${kind}s`]).some(
        ([key, object]) =>
          engineName(stack, key, object) === name && object.file !== undefined && object.data === undefined,
      ),
  }
  const secrets = planObjects('secret', requests.secrets, live, lookups)
  const configs = planObjects('config', requests.configs, live, lookups)

  const input = {
    ...observed,
    deployed: getDeployedDigests(observed.liveRevisions),
    hasCredentials: options.isSameSecret,
    isUnattended: options.isUnattended,
  }
  const draft = planServices(input)
  // The draft is needed to find the local images. A rollback must not restart a service for a newer build.
  const imageChanges = (rollbackTarget === undefined ? draft : []).flatMap(({ live: existing, spec }) =>
    existing === null ? [] : { id: existing.id, current: imageOf(existing.spec), requested: imageOf(spec) },
  )
  const localBuilds = await compareLocalBuilds(imageChanges, deps, deps.signal)
  const rebuilt = localBuilds.size === 0 ? draft : planServices({ ...input, builds: localBuilds })
  const { images, pulls } = await readImageFacts(rebuilt, observed, deps, options)
  const compared = images.size === 0 ? rebuilt : planServices({ ...input, builds: localBuilds, images })
  const migrations = await planMigrations(compared, options, deps, deps.signal)
  const services = migrations.services.map((each) =>
    rollbackTarget === undefined
      ? each
      : { ...each, partOf: 'rollback' as const, reusesImage: each.lookup !== null, canKeepImage: false },
  )

  const orphans = stackServices.filter((each) => !services.some(({ name }) => name === each.name))
  const unneeded = orphans.filter(
    ({ name, labels }) => BEFORE_LABEL in labels || options.prunedNames?.has(name),
  )
  const removed = options.prune ? orphans : [...new Set([...findUnusedRelay(stack, orphans), ...unneeded])]
  const keptOrphans = orphans.filter((each) => !removed.includes(each))
  const volumes = planVolumes({
    stack,
    desired: services,
    orphans: keptOrphans,
    live: stackServices,
    nodeVolumes: inspection.volumes,
    hostPaths: inspection.hostPaths,
    standaloneVolumes: inspection.standaloneVolumes,
    allServices: live.services,
    nodes,
    tasks: state.tasks,
  })
  const volumeFiles = await planFolders(
    { volumes: volumes.items, services },
    observed,
    { ...deps, withHelper: options.connection?.readOnly ? refuseHelper : bindHelper(deps) },
    options,
  )
  const record = readProjectRecord(options.source)
  const items = [
    ...[networks, secrets, configs, volumeFiles].flatMap((each) => each.items),
    ...volumeFiles.services.map(({ item }) => item),
    ...orphans.map((each) => planOrphanedService(each, removed.includes(each), state)),
  ]
  return {
    items,
    networks,
    objects: [...secrets.desired, ...configs.desired],
    fills: volumeFiles.fills,
    folderUpdates: volumeFiles.updates,
    services: volumeFiles.services.map((each) => ({
      ...each,
      predecessor: observed.predecessors.get(each.name),
      unfilledVolumes: volumeFiles.unfilled.get(each.name),
      ...(record && {
        project: {
          sources: record.sources[each.key] ?? {},
          emptied: record.emptied[each.key] ?? {},
          orphans,
        },
      }),
    })),
    localBuilds,
    images,
    pulls,
    removed,
    keptOrphans: keptOrphans.map(({ name }) => name),
    findings: {
      objects: [...networks.findings, ...secrets.findings, ...configs.findings],
      migrations: migrations.findings,
      keptImages: findKeptImages(migrations.services.filter(({ name }) => !observed.heldServices.has(name))),
      volumes: volumes.findings,
      volumeFiles: volumeFiles.findings,
      movedTags: rollbackTarget
        ? findMovedTags(rollbackTarget, requests.services, collectDigests(compared))
        : [],
    },
  }
}
