// The volumes of an app: what they are made of, and where the app has to run because of them.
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
  /** Host name of the node that the app has to stay on; empty: all its volumes are on shares, or it has none. */
  readonly pinnedTo: string
}

/**
 * A volume that exists, or that another service mounts, is used as it is. @param otherwise host name of the node for new volumes
 * Errors: a password that is not kept.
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
    `${app} runs on ${hostname} only, where its data is.`,
    'Put its volumes on a share if it must be able to move.',
  )

/** Kinds of volumes whose data does not move with a task. */
const onNode = new Set(['local', 'bind', 'tmpfs'])
const staysOn = (hostname: string): string => `node.hostname==${hostname}`

/**
 * The service with these volumes and no others; what else it mounts stays. Somebody's own choice of nodes counts more than the
 * place of the data. @param pinned the node that it was kept on until now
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
