// Plans a stack's volumes. Swarm does not create them: each node does when a task first mounts one. If the node
// already has a volume with that name, it is reused and the options in the file are ignored.
import { byName } from '../../../shared/text/byName.ts'
import { volumeKind } from '../../../shared/storage/shareOptions.ts'
import { passwordsIn } from '../../../shared/storage/volumeOptions.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { PlanFinding, PlanItem, PlanVolume } from '../../../shared/model/stack.ts'
import { listed } from '../../core/actions/consequence.ts'
import { nodesFor } from '../services/index.ts'
import { at, recordOf } from '../../../shared/util/json.ts'
import type { WantedService } from './heldPlans.ts'
import type { LiveService } from './liveStack.ts'
import type { SeenVolume, SeenVolumes } from '../../core/actions/tools.ts'
import { wantedVolumes, type WantedVolume } from './wantedVolumes.ts'

export interface VolumeScene {
  readonly stack: string
  readonly wanted: readonly WantedService[]
  /** Services of the stack that are not in the files and will not be pruned. */
  readonly staying: readonly LiveService[]
  /** All current services of the stack. */
  readonly live: readonly LiveService[]
  readonly seen: SeenVolumes
  readonly nodes: readonly SwarmNode[]
}

type Planned = { readonly items: PlanItem[]; readonly findings: PlanFinding[] }

const still = { kind: 'volume', id: null, restarts: false, tasks: 0 } as const

/** Lists the mounted volumes first, then the stack's volumes that no service mounts. */
export function planVolumes(scene: VolumeScene): Planned {
  const { wanted, staying, live, seen, nodes, stack } = scene
  const mounted = wantedVolumes(wanted)
  const names = new Set([...mounted, ...wantedVolumes(staying)].map(({ name }) => name))
  const before = wantedVolumes(live)
  const planned = mounted.map((volume) => itemOf(volume, scene))
  const leftOnes = new Set([
    ...before.map(({ name }) => name),
    ...[...seen.values()].flatMap((each) =>
      each.flatMap((volume) => (volume.stack === stack ? [volume.name] : [])),
    ),
  ])
  const left = [...leftOnes]
    .filter((name) => !names.has(name))
    .flatMap((name) => {
      const on = nodes.filter(({ id }) => seen.get(id)?.some((each) => each.name === name) === true)
      return on.length === 0 ? [] : [leftOver(name, on, scene, before)]
    })
  return {
    items: [...planned, ...left].map(({ item }) => item),
    findings: [
      ...wanted.flatMap((service) => leavingData(service, scene)),
      ...[...planned, ...left].flatMap(({ findings }) => findings),
    ],
  }
}

/** Warns if a service with local volumes can run on several nodes. For a global service, that is intended. */
function leavingData(service: WantedService, { seen, nodes }: VolumeScene): PlanFinding[] {
  const { name, spec } = service
  const [mode = 'Replicated'] = Object.keys(recordOf(spec['Mode']))
  const copies = mode === 'Replicated' ? Number(at(spec, 'Mode', 'Replicated', 'Replicas') ?? 1) : 0
  const fit = copies === 0 ? [] : nodesFor(name, spec, nodes)
  if (fit.length < 2) return []
  const holders = (volume: string): readonly SwarmNode[] =>
    fit.filter(({ id }) => seen.get(id)?.some((each) => each.name === volume) === true)
  const local = wantedVolumes([service]).filter(({ name: volume, asked }) => {
    const [there] = holders(volume)
    const options = asked ?? seen.get(there?.id ?? '')?.find((each) => each.name === volume)?.options
    return options !== undefined && volumeKind(options['driver'] ?? 'local', options) === 'local'
  })
  const [first] = local
  if (first === undefined) return []
  const volumes = listed(local.map((each) => each.name))
  const place = holders(first.name)[0]?.hostname ?? fit[0]?.hostname ?? ''
  return [
    {
      severity: 'warning',
      code: 'plan.dataStays',
      message:
        copies === 1
          ? `${name} may move to another node, and its data in ${volumes} does not move with it.`
          : `The ${copies} tasks of ${name} may run on different nodes, and each node has its own ${volumes}.`,
      hint: `Pin it to one node with a constraint such as node.hostname == ${place}, or put the data on a network share.`,
      item: name,
      place: null,
    },
  ]
}

interface One {
  readonly item: PlanItem
  readonly findings: readonly PlanFinding[]
}

function itemOf(volume: WantedVolume, { wanted, seen, nodes }: VolumeScene): One {
  const { name, asked, services } = volume
  const users = wanted.filter((service) => services.includes(service.name))
  const fit = new Set(
    users.flatMap((service) => nodesFor(service.name, service.spec, nodes).map(({ id }) => id)),
  )
  const places = placesOf(volume, nodes, seen, fit)
  const has = places.filter(({ state }) => state === 'there' || state === 'differs')
  const unread = places.filter(({ state }) => state === 'unread')
  const begins = users.some(({ changes }) => changes)
  // If a running service mounts the volume, assume that it exists even if no node could be checked.
  const ranBefore = users.some(
    ({ live }) => live !== null && wantedVolumes([live]).some((each) => each.name === name),
  )
  const isCreated = asked !== null && begins && has.length === 0 && (unread.length === 0 || !ranBefore)
  const kind = asked === null ? null : volumeKind(asked['driver'] ?? 'local', asked)
  const share = asked === null ? has.find(isShare) : undefined
  const fields = isCreated
    ? Object.entries(asked).map(([option, after]) => ({
        name: option === 'driver' ? option : `driver_opts.${option}`,
        now: null,
        after,
        drift: false,
      }))
    : []
  return {
    item: {
      ...still,
      name,
      verb: isCreated ? 'create' : 'leave',
      fields,
      fieldCount: asked === null ? 0 : Object.keys(asked).length,
      note: share === undefined ? noteOf(places, isCreated, kind) : shareNote(places),
      volume: { asked: asked === null ? null : { ...asked }, nodes: places },
    },
    findings: [
      ...differing(name, places),
      ...(share === undefined
        ? []
        : findMissingShare(
            volume,
            share,
            places,
            nodes.filter(({ id }) => fit.has(id)),
          )),
      ...(asked === null && has.length === 0 && unread.length === 0 && places.length > 0
        ? [missing(name, services)]
        : []),
    ],
  }
}

type Place = PlanVolume['nodes'][number]

/** Covers every eligible node, and any other node that has the volume. */
function placesOf(
  volume: WantedVolume,
  nodes: readonly SwarmNode[],
  seen: SeenVolumes,
  fit: ReadonlySet<string>,
): Place[] {
  return nodes
    .flatMap(({ id, hostname }): Place[] => {
      const read = seen.get(id)
      const found = read?.find((each) => each.name === volume.name)
      if (found !== undefined) {
        const differs = differences(volume, found)
        const state = differs.length > 0 ? 'differs' : 'there'
        return [{ hostname, state, options: { ...found.options }, differs }]
      }
      const state = read === undefined ? 'unread' : 'absent'
      return fit.has(id) ? [{ hostname, state, options: {}, differs: [] }] : []
    })
    .toSorted((a, b) => byName(a.hostname, b.hostname))
}

/** Returns the differing option keys, plus `password` if the masked passwords differ. Empty if external. */
function differences({ asked, passwordMark }: WantedVolume, found: SeenVolume): string[] {
  if (asked === null) return []
  const keys = Object.keys({ ...asked, ...found.options }).filter((key) => asked[key] !== found.options[key])
  return passwordMark === found.passwordMark ? keys : [...keys, 'password']
}

function noteOf(places: readonly Place[], isCreated: boolean, kind: string | null): string {
  const named = (...states: readonly Place['state'][]): string[] =>
    places.filter(({ state }) => states.includes(state)).map(({ hostname }) => hostname)
  const has = named('there', 'differs')
  const others = named('absent')
  const unread = named('unread')
  const may = [...others, ...unread]
  const where = isCreated
    ? may.length === 0
      ? 'No node can run its tasks yet'
      : may.length === 1
        ? `Created on ${listed(may)} when its task starts`
        : `Created on each of ${listed(may)} when a task first runs there`
    : has.length === 0
      ? others.length === 0 && unread.length > 0
        ? `Unchanged; ${listed(unread)} could not be checked`
        : 'Not created yet, because no task has mounted it'
      : `Stays on ${listed(has)}${others.length === 0 ? '' : `; created on ${listed(others)} when a task moves there`}`
  // Users need to know that local data does not follow a task to another node.
  const apart =
    kind === 'local' && has.length + may.length > 1
      ? '. Each node keeps its own data, which tasks on other nodes cannot see'
      : ''
  return `${where}${apart}`
}

function differing(name: string, places: readonly Place[]): PlanFinding[] {
  const differ = places.filter(({ state }) => state === 'differs')
  if (differ.length === 0) return []
  const keys = [...new Set(differ.flatMap(({ differs }) => differs))]
  const on = listed(differ.map(({ hostname }) => hostname))
  return [
    {
      severity: 'warning',
      code: 'plan.volumeDiffers',
      message: `The volume ${name} already exists on ${on} with different options (${listed(keys)}). Tasks there will use the existing options.`,
      hint: 'Migrate the volume to a new name, or remove it on that node while nothing uses it.',
      item: name,
      kind: 'volume',
      place: null,
    },
  ]
}

const isShare = ({ options }: Place): boolean =>
  ['nfs', 'cifs'].includes(volumeKind(options['driver'] ?? 'local', options))

function shareNote(places: readonly Place[]): string {
  const names = (some: readonly Place[]): string => listed(some.map(({ hostname }) => hostname))
  const absent = places.filter(({ state }) => state === 'absent')
  const rest = absent.length === 0 ? '' : `; a task on ${names(absent)} gets an empty local volume`
  return `A share on ${names(places.filter(isShare))}${rest}`
}

/** An external volume carries no options, so a node that does not know the share creates a local volume of that name. */
function findMissingShare(
  { name, services }: WantedVolume,
  share: Place,
  places: readonly Place[],
  fitting: readonly SwarmNode[],
): PlanFinding[] {
  const withoutShare = (state: Place['state']): SwarmNode[] =>
    fitting.filter(({ hostname }) =>
      places.some((place) => place.hostname === hostname && place.state === state && !isShare(place)),
    )
  const [absent, local, unread] = [withoutShare('absent'), withoutShare('there'), withoutShare('unread')]
  const known = [...absent, ...local]
  if (known.length + unread.length === 0) return []
  const names = (some: readonly SwarmNode[]): string => listed(some.map(({ hostname }) => hostname))
  const { driver = 'local', ...options } = share.options
  // A password is masked here, so such a volume cannot be copied.
  const canCreate = absent.length > 0 && passwordsIn(options).length === 0
  return [
    {
      severity: 'warning',
      code: 'plan.shareMissing',
      message:
        known.length === 0
          ? `The external volume ${name} is a share on ${share.hostname}, but ${names(unread)} could not be checked. On a node without it, ${listed(services)} gets an empty local volume.`
          : `The external volume ${name} is a share on ${share.hostname}, but on ${names(known)}, ${listed(services)} would get ${local.length === 0 ? 'an empty' : 'a'} local volume instead.`,
      hint: `${local.length === 0 ? '' : `Remove the local volume on ${names(local)}. `}Create the share’s volume on those nodes under Storage, or declare it with driver_opts in the file.`,
      item: name,
      kind: 'volume',
      place: null,
      ...(canCreate && { newVolume: { name, nodes: absent.map(({ id }) => id), driver, options } }),
    },
  ]
}

const missing = (name: string, services: readonly string[]): PlanFinding => ({
  severity: 'warning',
  code: 'plan.volumeMissing',
  message: `The external volume ${name} does not exist on any node that can run ${listed(services)}. Each node will create an empty local volume.`,
  hint: 'Create it first on those nodes, or correct its name.',
  item: name,
  kind: 'volume',
  place: null,
})

function leftOver(
  name: string,
  on: readonly SwarmNode[],
  { stack, seen }: VolumeScene,
  before: readonly WantedVolume[],
): One {
  const where = listed(on.map(({ hostname }) => hostname))
  const isNews = before.some((volume) => volume.name === name)
  return {
    item: {
      ...still,
      name,
      verb: 'leave',
      fields: [],
      fieldCount: 0,
      note: `No service of ${stack} mounts it${isNews ? ' anymore' : ''}; it stays on ${where} with its data`,
      volume: {
        asked: null,
        nodes: on.map(({ id, hostname }) => ({
          hostname,
          state: 'there' as const,
          options: { ...seen.get(id)?.find((each) => each.name === name)?.options },
          differs: [],
        })),
      },
    },
    findings: isNews
      ? [
          {
            severity: 'note',
            code: 'plan.volumeLeft',
            message: `The volume ${name} is no longer mounted; it stays on ${where} with its data.`,
            hint: 'Remove it under Storage when you no longer need its data.',
            item: name,
            kind: 'volume',
            place: null,
          },
        ]
      : [],
  }
}
