// Resolves an app's volumes and chooses the node that the app must run on to reach their data.
import type { ActionOf } from '#shared/actions/index.ts'
import { findPinnedNode } from '#shared/databases/databaseStateLabels.ts'
import { volumeKind } from '#shared/storage/shareOptions.ts'
import type { Consequence } from '#shared/state/operation.ts'
import { constraintsOf, mountsOf } from '#shared/services/dockerSpec.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { consequence } from '#core/actions/previewText.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import type { RawSpec } from '#core/state/read/rawService.ts'
import { mountAt, mountedSpec, resolveVolumeOptions, type VolumeSpec } from '../storage/index.ts'

export interface ResolvedVolumes {
  readonly desired: ReadonlyArray<{
    readonly path: string
    readonly volume: VolumeSpec
    readonly noCopy?: boolean
  }>
  /** Hostname of the node that the app must stay on. Empty if it has no local volumes. */
  readonly pinnedTo: string
}

/**
 * Resolves the app's volumes. A volume is reused unchanged if it already exists or another service mounts
 * it. Throws if a volume needs a password that is not saved.
 * @param fallbackHostname the node on which to create new volumes if the app is not running yet
 */
export async function findVolumes(
  engine: Engine,
  state: ClusterState,
  {
    app,
    volumes,
  }: { readonly app: string; readonly volumes: NonNullable<ActionOf<'app.deploy'>['volumes']> },
  tools: ActionTools,
  fallbackHostname: string,
  signal: AbortSignal,
): Promise<ResolvedVolumes> {
  const found = await Promise.all(
    volumes.map(async ({ name, path }) => {
      const mount = {
        kind: 'volume.mount',
        service: app,
        name,
        target: path,
        readOnly: false,
        stackFile: false,
        driver: 'local',
        options: {},
        labels: {},
      } as const
      const { volumeSpec: volume, usage } = await resolveVolumeOptions(engine, state, mount, tools, signal)
      const isShared = !LOCAL_VOLUME_KINDS.has(volumeKind(volume.driver, volume.options))
      const isMounted = usage.services.some((each) => each.name === app && each.target === path)
      const noCopy = !isMounted && (await tools.checkNewMount({ ...volume, service: app }, signal)).noCopy
      const live = usage.liveNodes.flatMap((id) => state.nodes.get(id) ?? [])
      const places = live.length > 0 ? live : usage.instances.map(({ node }) => node)
      return { path, volume, noCopy, places: isShared ? null : places }
    }),
  )
  const nodesByLocalVolume = found.flatMap(({ places }) => (places === null ? [] : [places]))
  const service = [...state.services.values()].find(({ name }) => name === app)
  const running = [...state.tasks.values()].find(
    ({ serviceId, phase }) => serviceId === service?.id && phase === 'running',
  )
  const currentHost = state.nodes.get(running?.nodeId ?? '')?.hostname ?? fallbackHostname
  const hostsWithData = nodesByLocalVolume.flat().map(({ hostname }) => hostname)
  const targetHost = hostsWithData.includes(currentHost) ? currentHost : (hostsWithData[0] ?? currentHost)
  // Prefer the node in the service's placement constraint. Other nodes that have the volume may hold outdated
  // data, because moving a volume leaves the old copy behind.
  const keepsVolume = volumes.some(({ name }) => service?.data.localVolumes.includes(name))
  const pinnedNode = service && keepsVolume ? findPinnedNode(service, state.nodes.values()) : null
  return {
    desired: found.map(({ path, volume, noCopy }) => ({ path, volume, noCopy })),
    pinnedTo: nodesByLocalVolume.length === 0 ? '' : (pinnedNode?.hostname ?? targetHost),
  }
}

/** For a preview, which must not start containers. */
export const skipMountChecks = <T extends ActionTools>(tools: T): T => ({
  ...tools,
  checkNewMount: async () => ({ noCopy: false, warnings: [] }),
})

export const createSingleNodeWarning = (app: string, hostname: string): Consequence =>
  consequence(
    'warn',
    `${app} will run only on ${hostname}, where its data is stored.`,
    'To let the app move between nodes, put its volumes on a network share.',
  )

/** Volumes of these kinds keep their data on a single node. */
const LOCAL_VOLUME_KINDS = new Set(['local', 'bind', 'tmpfs'])
const hostnameConstraint = (hostname: string): string => `node.hostname==${hostname}`

export function withNodeIdPin(spec: RawSpec, hostname: string, nodeId: string): RawSpec {
  const { Placement } = spec.TaskTemplate
  const Constraints = Placement?.Constraints?.map((each) =>
    each === hostnameConstraint(hostname) ? `node.id==${nodeId}` : each,
  )
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, Placement: { ...Placement, Constraints } } }
}

/**
 * Replaces the service's volumes and keeps its other mounts. If the user has set no node constraint, pins the
 * service to the node that holds the data.
 * @param previousHostname the node that Swarmdeck pinned the app to earlier. That pin is removed.
 */
export function withVolumes(
  spec: RawSpec,
  { desired, pinnedTo }: ResolvedVolumes,
  previousHostname: string,
  isVersionConstraint: (constraint: string) => boolean,
): RawSpec {
  const isVolume = ({ Type }: { readonly Type?: string | null | undefined }): boolean =>
    (Type ?? 'volume') === 'volume'
  const others = mountsOf(spec).filter((mount) => !isVolume(mount))
  const withMounts = (mounts: readonly object[]): RawSpec => ({
    ...spec,
    TaskTemplate: {
      ...spec.TaskTemplate,
      ContainerSpec: { ...spec.TaskTemplate.ContainerSpec, Mounts: mounts },
    },
  })
  const existingMounts = desired.map(({ path, volume }) => {
    const existing = mountAt(spec, path)
    return existing !== undefined && isVolume(existing) && existing.Source === volume.name ? existing : null
  })
  const next = desired.reduce(
    (result, { path, volume, noCopy }, index) =>
      existingMounts[index] === null
        ? mountedSpec(result, { target: path, readOnly: false, noCopy }, volume)
        : result,
    withMounts([...others, ...existingMounts.filter((mount) => mount !== null)]),
  )
  const constraints = constraintsOf(next).filter(
    (each) => previousHostname === '' || each !== hostnameConstraint(previousHostname),
  )
  const hasNodeConstraint = constraints.some(
    (each) => !isVersionConstraint(each) && /node\.(?:hostname|id|labels)/.test(each),
  )
  return {
    ...next,
    TaskTemplate: {
      ...next.TaskTemplate,
      Placement: {
        ...next.TaskTemplate.Placement,
        Constraints:
          pinnedTo === '' || hasNodeConstraint ? constraints : [...constraints, hostnameConstraint(pinnedTo)],
      },
    },
  }
}
