// Chooses the user that copies a volume from or to a share that squashes root.
import { AppError } from '#shared/errors.ts'
import {
  assertKeepsOwner,
  checkReadableScript,
  dependsOnGroup,
  detectSquash,
  findOwner,
  isDenied,
  listOwnedFiles,
  mapUser,
  NO_SQUASH_ADVICE,
  parseOwner,
  ROOT_USER,
  uidOf,
  type RunInFolder,
} from '../replaceData/squashedShare.ts'
import { pruneSystemFolders } from '#shared/storage/systemFolders.ts'

interface CopyFolder {
  readonly name: string
  readonly run: RunInFolder
  readonly maySquash: boolean
}

export interface CopyUser {
  /** `UID:GID` */
  readonly user: string
  readonly isTargetSquashed: boolean
}

const MAX_READERS = 3

/** Tries `first`, and then the owners of the unreadable files. */
async function findReader({ name, run }: CopyFolder, first: string, maxUsers: number): Promise<string> {
  const users = new Set([first])
  let path = ''
  for (const user of users) {
    const result = await run(user, checkReadableScript(pruneSystemFolders('"$1"')))
    if (!isDenied(result)) return user
    path = /\/from\/(.+?)(?:\/\.)?'?: Permission denied/.exec(result.output)?.[1] ?? path
    if (users.size < maxUsers) users.add(parseOwner(result) ?? user)
  }
  throw new AppError('input.invalid', `Nothing was copied: no single user can read all files in ${name}.`, {
    hint: `Correct the owner and mode of ${path || 'the folder'}, or ${NO_SQUASH_ADVICE}.`,
  })
}

/**
 * Returns null if root has its usual rights. Throws if the copy would be incomplete or change who can use a file.
 * @param rootDatabase the name of a database service that uses the volume and starts as root
 */
export async function chooseCopyUser(
  from: CopyFolder,
  to: CopyFolder,
  rootDatabase: string | undefined,
): Promise<CopyUser | null> {
  const reader = from.maySquash ? await findReader(from, ROOT_USER, MAX_READERS) : ROOT_USER
  const found = to.maySquash ? await detectSquash(to.run) : null
  if (found === null && reader === ROOT_USER) return null
  const squash = found ?? { anonymous: null, isAll: false }
  const files = await listOwnedFiles(from.run, reader)
  const owner = (files.find(dependsOnGroup) ?? files[0])?.owner ?? (await findOwner(from.run))
  const writer = mapUser(squash, owner)
  for (const file of files) assertKeepsOwner((found === null ? from : to).name, squash, writer, file)
  const keepsRootAccess = ['0', uidOf(squash.anonymous ?? '')].includes(uidOf(owner))
  // The official images run chown on their data if they start as root, and exit if that fails.
  if (rootDatabase !== undefined && reader === ROOT_USER && !keepsRootAccess)
    throw new AppError(
      'input.invalid',
      `Nothing was copied: ${rootDatabase} starts as root, which ${to.name} does not allow to manage its files.`,
      {
        hint: `Set the service’s user to ${owner}, or ${NO_SQUASH_ADVICE}.`,
      },
    )
  const user = mapUser(squash, reader) === writer ? reader : await findReader(from, writer, 1)
  return { user, isTargetSquashed: found !== null }
}
