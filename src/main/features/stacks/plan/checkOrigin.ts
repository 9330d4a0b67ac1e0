// Refuses to deploy a project under a name that belongs to something else.
import { parseBuiltImage } from '#shared/apps/localImages.ts'
import { isOtherRepository } from '#shared/compose/builtImages.ts'
import { readProjectRecord } from '#shared/compose/projectRecord.ts'
import { AppError } from '#shared/errors.ts'
import { optionFix } from '#shared/fix.ts'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import type { StoredRevision } from '../revisions/revisionTable.ts'

export type ListComposeProjects = (
  connectionId: string,
  signal: AbortSignal,
) => Promise<ReadonlyArray<{ readonly name: string; readonly running: number; readonly hostname: string }>>

interface Request {
  readonly connectionId: string
  readonly stack: string
  readonly source: StackSource
  readonly adopt?: boolean | undefined
}

const listMembers = ({ services }: ClusterState, stack: string) =>
  [...services.values()].filter((each) => each.stack === stack)

/** A new stack would mount the volumes that Compose's containers still use, because they have the same names. */
export async function assertNotRunningWithCompose(
  { connectionId, stack, source }: Request,
  state: ClusterState,
  listProjects: ListComposeProjects,
  signal: AbortSignal,
): Promise<void> {
  if (readProjectRecord(source) === null || listMembers(state, stack).length > 0) return
  const found = (await listProjects(connectionId, signal)).find(
    ({ name, running }) => name === stack && running > 0,
  )
  if (found === undefined) return
  throw new AppError('engine.conflict', `${stack} is running with Compose on ${found.hostname}.`, {
    hint: 'To keep its data, convert the project to a stack on Swarmdeck’s Stacks page. To deploy beside it, use another name.',
  })
}

/** A folder's name often becomes the stack's name without the user choosing it. */
export function assertOwnStack(
  { stack, source, adopt }: Request,
  state: ClusterState,
  newest: StoredRevision | undefined,
): void {
  const members = listMembers(state, stack)
  if (adopt || members.length === 0 || readProjectRecord(source)?.origin !== 'folder') return
  const last = newest?.revision.filesUnavailable ? undefined : newest?.document.source
  // Without a readable history, only a built image shows where the stack came from.
  const isOwn = last
    ? readProjectRecord(last)?.origin === 'folder'
    : members.some(({ image }) => parseBuiltImage(image) !== null)
  if (isOwn && !isOtherRepository(source, last)) return
  const cause = isOwn ? 'was deployed from another Git repository' : 'was deployed from other files'
  throw new AppError('engine.conflict', `The stack ${stack} ${cause}.`, {
    hint: 'Use another name, or replace its files with this project.',
    fixes: [optionFix('adopt')],
  })
}
