// If a volume replaces a bind-mounted folder, the folder's files are copied into it when it is created.
import { at, listOf, recordOf, textOf } from '../../../shared/util/json.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { PlanFinding, PlanItem, StackFile, StackSource } from '../../../shared/model/stack.ts'
import { listed } from '../../core/actions/consequence.ts'
import { folderLabel } from '../../core/compose/adapt/names.ts'
import type { VolumeFilling } from '../storage/index.ts'
import { nodesFor } from '../services/index.ts'
import type { WantedService } from './heldPlans.ts'
import type { SeenVolumes } from '../../core/actions/tools.ts'

export interface VolumeFill extends VolumeFilling {
  readonly node: Pick<SwarmNode, 'id' | 'hostname'>
}

interface Filled {
  readonly items: PlanItem[]
  readonly findings: readonly PlanFinding[]
  readonly fills: readonly VolumeFill[]
}

/** @param items the plan's volume items. Existing volumes keep their content. */
export function planFiles(
  items: readonly PlanItem[],
  wanted: readonly WantedService[],
  source: Pick<StackSource, 'files' | 'compose'>,
  nodes: readonly SwarmNode[],
  seen: SeenVolumes,
): Filled {
  const planned = items.map((item) => {
    const users = item.verb === 'create' ? wanted.flatMap((service) => useOf(service, item.name) ?? []) : []
    const [use] = users
    if (use === undefined) return { item, findings: [], fills: [] }
    const { folder, fitting: _, ...filling } = use
    const inside = filesIn(folder, source)
    const fit = nodes.filter(({ id }) =>
      users.every(({ fitting }) => fitting(nodes).some((each) => each.id === id)),
    )
    const unread = fit.filter(({ id }) => !seen.has(id)).map(({ hostname }) => hostname)
    const fills = inside.length === 0 ? [] : fit.filter(({ id }) => seen.has(id))
    const why =
      inside.length === 0
        ? `${folder} is not among the stack’s files`
        : unread.length > 0
          ? `${listed(unread)} cannot be reached`
          : null
    const count = inside.length === 1 ? '1 file' : `${inside.length} files`
    return {
      item: fills.length === 0 ? item : { ...item, note: `${item.note}. Gets ${count} from ${folder}` },
      findings: why === null ? [] : [startsEmpty(item.name, folder, why)],
      fills: fills.map((node) => ({ ...filling, files: inside, node })),
    }
  })
  return {
    items: planned.map(({ item }) => item),
    findings: planned.flatMap(({ findings }) => findings),
    fills: planned.flatMap(({ fills }) => fills),
  }
}

/** Returns paths relative to the folder. For the project root, skips Compose and env files. */
function filesIn(folder: string, { files, compose }: Pick<StackSource, 'files' | 'compose'>): StackFile[] {
  if (folder === '.') return files.filter(({ path }) => !compose.includes(path) && !path.endsWith('.env'))
  return files.flatMap((file) =>
    file.path.startsWith(`${folder}/`) ? [{ ...file, path: file.path.slice(folder.length + 1) }] : [],
  )
}

const startsEmpty = (volume: string, folder: string, why: string): PlanFinding => ({
  severity: 'warning',
  code: 'plan.volumeEmpty',
  message: `The volume ${volume} starts empty: ${why}.`,
  hint: `If the service needs the files in ${folder}, add them to the stack, or upload them once its task is running.`,
  item: volume,
  kind: 'volume',
  place: null,
})

/** Returns null unless the service mounts this volume in place of a folder. */
function useOf({ name: service, spec }: WantedService, volume: string) {
  const container = at(spec, 'TaskTemplate', 'ContainerSpec')
  const mount = listOf(at(container, 'Mounts')).find((each) => at(each, 'Source') === volume)
  const labels = Object.entries(recordOf(at(mount, 'VolumeOptions', 'Labels'))).map(
    ([key, value]) => [key, textOf(value)] as const,
  )
  const [, folder] = labels.find(([key]) => key === folderLabel) ?? []
  if (folder === undefined) return null
  const [uid = 0, gid = uid] = /^\d+(:\d+)?$/.test(textOf(at(container, 'User')))
    ? textOf(at(container, 'User')).split(':').map(Number)
    : []
  return {
    folder,
    volume: { name: volume, driver: 'local', options: {}, labels: Object.fromEntries(labels) },
    image: textOf(at(container, 'Image')),
    target: textOf(at(mount, 'Target')),
    owner: { uid, gid },
    fitting: (nodes: readonly SwarmNode[]) => nodesFor(service, spec, nodes),
  }
}
