// Plans all work on a project's mounted folders: the first fill of their volumes, and their later updates.
import type { PlanItem } from '#shared/model/swarm/stack.ts'
import { isAtOrBelow } from '#core/compose/mountedFiles.ts'
import { withPath } from '#shared/util/json.ts'
import { mountsOf } from '#shared/services/dockerSpec.ts'
import type { PlanDeps, PlanOptions } from './createDeployPlan.ts'
import type { ObservedSwarm } from './observeSwarm.ts'
import type { ComparedService } from './planServices.ts'
import { planVolumeFiles } from '../folders/planVolumeFiles.ts'
import { findMigrations, runsOnce } from '../model/readStartOrder.ts'
import { replicaCount } from '../../services/index.ts'
import { findLeftVolumes, servedEarly } from '../folders/folderFindings.ts'
import type { WithHelper } from '../folders/folderHelper.ts'
import { planFolderUpdates } from '../folders/planFolderUpdates.ts'
import { readProjectFolders } from '../folders/readProjectFolders.ts'

/** @param volumes the volume items of the plan */
export async function planFolders<Service extends ComparedService>(
  { volumes, services }: { readonly volumes: readonly PlanItem[]; readonly services: readonly Service[] },
  { nodes, inspection, stackServices: live }: ObservedSwarm,
  { stacks, history, withHelper, signal }: PlanDeps & { readonly withHelper: WithHelper },
  { stack, files, listings, fileChoices: choices = {}, ...options }: PlanOptions,
) {
  const source = { ...options.source, files, listings }
  const origin = { ...options, source, git: stacks.git }
  const folders = await readProjectFolders(services, origin, signal)
  const nodeVolumes = inspection.volumes
  const first = planVolumeFiles(volumes, services, { ...source, folders }, nodes, nodeVolumes)
  const filled = new Set(first.fills.map(({ volume }) => volume.name))
  const context = { stack, services, live, nodes, nodeVolumes, history, folders, filled, choices }
  const planned = await planFolderUpdates({ ...context, origin, withHelper, signal })
  const notes = new Map(planned.flatMap(({ volume, note }) => (note ? [[volume, note]] : [])))
  const migrations = findMigrations(services.map(({ spec }) => spec))
  const isOutdated = ({ spec }: Service) =>
    mountsOf(spec).some(({ Source, VolumeOptions }) =>
      planned.some(
        ({ volume, changed }) =>
          volume === Source && changed?.some((path) => isAtOrBelow(path, VolumeOptions?.Subpath || '.')),
      ),
    )
  return {
    ...first,
    items: first.items.map((item): PlanItem => {
      const note = notes.get(item.name)
      return note === undefined ? item : { ...item, verb: 'update', note }
    }),
    services: services.map((each) => (isOutdated(each) ? withRestart(each) : each)),
    updates: planned.flatMap(({ updates = [] }) => updates),
    findings: [
      ...first.findings,
      ...planned.flatMap(({ findings = [] }) => findings),
      ...(services.some(({ name, changes }) => changes && migrations.has(name))
        ? planned.flatMap(({ volume, note }) => (note ? servedEarly(volume) : []))
        : []),
      ...(options.rollbackTarget ? findLeftVolumes(live, services) : []),
    ],
  }
}

/** A service's spec stays the same if it mounts only a subfolder, or after a failed deploy or a restore. */
function withRestart<Service extends ComparedService>(service: Service): Service {
  const { spec, live, item } = service
  if (live === null || item.restarts || runsOnce(spec)) return service
  const note = 'Restarts, because its mounted files change'
  return {
    ...service,
    changes: true,
    spec: withPath(spec, ['TaskTemplate', 'ForceUpdate'], (live.spec.TaskTemplate?.ForceUpdate ?? 0) + 1),
    item: { ...item, verb: 'update', restarts: true, tasks: replicaCount(spec) ?? 1, note },
  }
}
