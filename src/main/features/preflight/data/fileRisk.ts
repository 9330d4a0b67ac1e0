// What the checks for files in containers and in anonymous volumes have in common: their exemptions and their advice.
import { posix } from 'node:path'
import { readPreviewMark } from '#shared/apps/appPreviews.ts'
import { readCanaryRecord } from '#shared/apps/appStateLabels.ts'
import { databaseKindOf } from '#shared/databases/databaseStorage.ts'
import type { Fix } from '#shared/fix.ts'
import { BEFORE_LABEL, RUN_ONCE_LABEL } from '#shared/model/swarm/service.ts'
import { imageOf, type ServiceSpec } from '#shared/services/dockerSpec.ts'
import { listMarked } from '#shared/storage/classifyMount.ts'
import { keepFolderChoiceId } from '#shared/storage/dataFolders.ts'
import { isPinned } from '#shared/swarm/dataPin.ts'
import { shellLine, shellQuote } from '#shared/text/shellQuote.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { SpecChange } from '#core/actions/proposal.ts'
import { nameFromPath } from '#core/compose/adaptToSwarm/generatedNames.ts'
import { constraintFor, readCleanMounts, summarizeSpec } from '../../services/index.ts'
import type { Facts } from '../check.ts'
import { mountAt } from './dataRisk.ts'

export const CONTAINER_FILES_CODE = 'plan.containerFiles'
export const ANONYMOUS_DATA_CODE = 'plan.anonymousData'
export const FILE_CODES = [CONTAINER_FILES_CODE, ANONYMOUS_DATA_CODE]
const DISPOSABLE_LABEL = 'swarmdeck.data.disposable'

export const isJob = ({ Mode, Labels }: ServiceSpec): boolean =>
  Object.keys(Mode ?? {}).some((mode) => mode.endsWith('Job')) ||
  BEFORE_LABEL in (Labels ?? {}) ||
  Labels?.[RUN_ONCE_LABEL] === 'true'

/** Redis without a volume is usually a cache. Jobs, previews and canaries are not meant to last. */
export function hasDisposableFiles(spec: ServiceSpec): boolean {
  const labels = spec.Labels ?? {}
  return (
    isJob(spec) ||
    databaseKindOf(imageOf(spec), labels) === 'redis' ||
    (readPreviewMark(labels) ?? readCanaryRecord(labels)) !== null
  )
}

/** The service's name in its stack's file. */
export function toServiceKey({ Name, Labels }: ServiceSpec): string {
  const stack = Labels?.[STACK_LABEL]
  return (Name ?? '').slice(stack === undefined ? 0 : stack.length + 1)
}

export const adviseLabel = (paths: readonly string[]): string =>
  `If the data does not matter, add the service label ${DISPOSABLE_LABEL}=${paths.join(',')}.`

interface FilesAtRisk {
  readonly task: { readonly nodeId: string; readonly containerId: string }
  readonly folders: readonly string[]
  /** The files beside the code, which cannot have their own volume. */
  readonly loose?: readonly string[]
}

/** Says how to give the files a volume. A stack's deploy copies them. Elsewhere, the user runs a command. */
export function adviseOnFiles(
  { id, name, before, after }: Pick<SpecChange, 'id' | 'name' | 'before' | 'after'>,
  { task, folders, loose = [] }: FilesAtRisk,
  { nodes, projectServices }: Pick<Facts, 'nodes' | 'projectServices'>,
): { hint: string; fixes: Fix[] } {
  const [key, node] = [toServiceKey(before), nodes.get(task.nodeId)]
  const disposable = [...new Set([...listMarked(after.Labels ?? {}, 'disposable'), ...folders, ...loose])]
  const toAdvice = (hint: string, fixes: Fix[]) => ({ hint: `${hint} ${adviseLabel(disposable)}`, fixes })
  const toVolume = (folder: string) => `${key}_${nameFromPath(folder)}`
  const findSource = (folder: string) => mountAt(readCleanMounts(after), folder)?.Source
  if (before.Labels?.[STACK_LABEL] !== undefined && loose.length === 0) {
    const pin = node ? constraintFor(node, nodes) : 'a node’s name'
    if (folders.some(findSource))
      return toAdvice(
        `To have the files copied, deploy the stack’s file with a local volume at ${formatList(folders)}, the constraint ${pin}, and a task history of at least 3.`,
        [],
      )
    if (projectServices.some((each) => each.id === id && !each.isOutsideProject))
      return toAdvice(
        `Keep ${formatList(folders)}, or mount a named volume there. The deploy then copies the files.`,
        folders.map((path) => ({
          kind: 'choice',
          id: keepFolderChoiceId(key, path),
          way: 'keep',
          label: `Keep ${path}`,
        })),
      )
    const lines = (format: (folder: string) => string) =>
      formatList(folders.map((each) => `“${format(each)}”`))
    const additions = [
      `${lines((each) => `- ${toVolume(each)}:${each}`)} under the service’s volumes`,
      `${lines((each) => `${toVolume(each)}:`)} under the top-level volumes`,
      ...(isPinned(summarizeSpec(after).constraints, nodes)
        ? []
        : [`“- ${pin}” under deploy.placement.constraints`]),
    ]
    return toAdvice(
      `To keep the files, add ${formatList(additions)}. Swarmdeck’s next deploy then copies them.`,
      [],
    )
  }
  const container = task.containerId.slice(0, 12)
  const newFolder = posix.join(posix.dirname(loose[0] ?? ''), 'data')
  const kept = [...new Set([...folders, ...(loose.length > 0 ? [newFolder] : [])])]
  const toSource = (folder: string) => findSource(folder) || toVolume(folder)
  // The `*` also matches SQLite's `-wal` and `-journal` files.
  const gather = `mkdir -p ${shellQuote(newFolder)} && cp -p ${loose.map((each) => `${shellQuote(each)}*`).join(' ')} ${shellQuote(newFolder)}`
  const command = [
    ...(loose.length > 0 ? [shellLine(['docker', 'exec', container, 'sh', '-c', gather])] : []),
    ...kept.flatMap((folder) => [
      `c=$(docker create -v ${shellQuote(`${toSource(folder)}:${folder}`)} $(docker inspect -f {{.Image}} ${container}) true)`,
      `docker cp ${shellQuote(`${container}:${folder}`)} - | docker cp - $c:${shellQuote(posix.dirname(folder))}`,
      'docker rm -v $c',
    ]),
  ].join(' && ')
  const changes = [{ field: 'labels', name: DISPOSABLE_LABEL, to: disposable.join(',') }]
  return toAdvice(
    `To keep the files, copy them with this command while ${name} is idle. Then mount ${formatList(kept.map((each) => `${toSource(each)} at ${each}`))}${loose.length > 0 ? `, make the app use ${posix.join(newFolder, posix.basename(loose[0] ?? ''))}` : ''}, and confirm that change.`,
    [
      { kind: 'shell', command, node: node?.hostname ?? task.nodeId },
      {
        kind: 'action',
        label: 'Mark the files as disposable',
        action: { kind: 'service.edit', service: name, changes },
      },
    ],
  )
}
