// Resolves an app's volumes and the node that they pin it to.
import type { ActionOf } from '../../../shared/actions/index.ts'
import { volumeKind } from '../../../shared/storage/shareOptions.ts'
import type { Consequence } from '../../../shared/model/operation.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { consequence } from '../../core/actions/consequence.ts'
import type { Engine } from '../../core/docker/engine.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import type { RawSpec } from '../../core/state/read/rawService.ts'
import { mountAt, mountedSpec, mountsOf, mountWish, type VolumeWish } from '../storage/index.ts'

export interface FoundVolumes {
  readonly wanted: ReadonlyArray<{ readonly path: string; readonly volume: VolumeWish }>
  /** Hostname of the node that the app must stay on. Empty if it has no local volumes. */
  readonly pinnedTo: string
}

/**
 * Reuses a volume unchanged if it exists or another service mounts it. Throws if a required password is not saved.
 * @param fallbackHostname the node for new volumes
 */
export async function findVolumes(
  engine: Engine,
  state: ClusterState,
  {
    app,
    volumes,
  }: { readonly app: string; readonly volumes: NonNullable<ActionOf<'app.deploy'>['volumes']> },
  tools: ActionTools,
  otherwise: string,
  signal: AbortSignal,
): Promise<FoundVolumes> {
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
      const { wish, scene } = await mountWish(engine, state, mount, tools, signal)
      const isShared = !onNode.has(volumeKind(wish.driver, wish.options))
      return { path, volume: wish, places: isShared ? null : scene.held.map(({ node }) => node) }
    }),
  )
  const local = found.flatMap(({ places }) => (places === null ? [] : [places]))
  const service = [...state.services.values()].find(({ name }) => name === app)
  const running = [...state.tasks.values()].find(
    ({ serviceId, phase }) => serviceId === service?.id && phase === 'running',
  )
  const now = state.nodes.get(running?.nodeId ?? '')?.hostname ?? otherwise
  const holding = local.flat().map(({ hostname }) => hostname)
  const place = holding.includes(now) ? now : (holding[0] ?? now)
  return {
    wanted: found.map(({ path, volume }) => ({ path, volume })),
    pinnedTo: local.length === 0 ? '' : place,
  }
}

export const staysThere = (app: string, hostname: string): Consequence =>
  consequence(
    'warn',
    `${app} runs only on ${hostname}, where its data is stored.`,
    'To let it move between nodes, put its volumes on a network share.',
  )

/** Kinds of volumes whose data does not move with a task. */
const onNode = new Set(['local', 'bind', 'tmpfs'])
const staysOn = (hostname: string): string => `node.hostname==${hostname}`

/**
 * Replaces the service's volumes and keeps its other mounts. A user's node constraint takes precedence over
 * pinning to the data.
 * @param pinned hostname of the node that the service was pinned to before
 */
export function withVolumes(
  spec: RawSpec,
  { wanted, pinnedTo }: FoundVolumes,
  pinned: string,
  isPlacement: (constraint: string) => boolean,
): RawSpec {
  const isVolume = ({ Type }: { readonly Type?: string | null | undefined }): boolean =>
    (Type ?? 'volume') === 'volume'
  const others = mountsOf(spec).filter((mount) => !isVolume(mount))
  const withMounts = (mounts: readonly unknown[]): RawSpec => ({
    ...spec,
    TaskTemplate: {
      ...spec.TaskTemplate,
      ContainerSpec: { ...spec.TaskTemplate.ContainerSpec, Mounts: mounts },
    },
  })
  const kept = wanted.map(({ path, volume }) => {
    const there = mountAt(spec, path)
    return there !== undefined && isVolume(there) && there.Source === volume.name ? there : null
  })
  const next = wanted.reduce(
    (made, { path, volume }, index) =>
      kept[index] === null ? mountedSpec(made, { target: path, readOnly: false }, volume) : made,
    withMounts([...others, ...kept.filter((mount) => mount !== null)]),
  )
  const constraints = (next.TaskTemplate.Placement?.Constraints ?? []).filter(
    (each) => pinned === '' || each !== staysOn(pinned),
  )
  const isPlaced = constraints.some((each) => !isPlacement(each) && /node\.(?:hostname|id|labels)/.test(each))
  return {
    ...next,
    TaskTemplate: {
      ...next.TaskTemplate,
      Placement: {
        ...next.TaskTemplate.Placement,
        Constraints: pinnedTo === '' || isPlaced ? constraints : [...constraints, staysOn(pinnedTo)],
      },
    },
  }
}
