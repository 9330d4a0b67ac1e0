// Build contexts can be large, so they stay in the main process until an image.build action uses them.
import { z } from 'zod'
import { toSources } from '../access/access.ts'
import { stackFile } from '../model/swarm/stack.ts'
import { command } from './defineMethod.ts'

/** Where a build's files come from. */
export const buildOrigin = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('files'), files: z.array(stackFile).min(1).max(5000) }),
  /** A folder on the computer that runs Swarmdeck. */
  z.object({ kind: z.literal('folder'), path: z.string().trim().min(1, 'Enter the path of the folder.') }),
  /** A Git repository, cloned temporarily with the local git. */
  z.object({
    kind: z.literal('git'),
    url: z.string().trim().min(1, 'Enter the repository URL.'),
    ref: z.string().trim().default(''),
    /** A folder in the repository. Empty for the root. */
    path: z.string().trim().default(''),
  }),
])
export type BuildOrigin = z.infer<typeof buildOrigin>

export const heldContext = z.object({
  /** Pass this as the context of `image.build`. Valid for an hour. */
  id: z.string(),
  files: z.number().int(),
  /** The total size of all files in the build context. */
  bytes: z.number().int(),
  /** The number of files that the ignore file excludes. */
  ignored: z.number().int(),
  /** Candidate Dockerfiles, most likely first. */
  dockerfiles: z.array(z.string()),
})
export type HeldContext = z.infer<typeof heldContext>

export const buildsContract = {
  /**
   * Prepares a build context for `image.build`.
   * - `dockerfile` adds a Dockerfile from another source, such as a Compose file. It replaces any file at the
   *   same path.
   * - `dockerfilePath` selects the Dockerfile to build. If `<dockerfilePath>.dockerignore` exists, that file
   *   overrides `.dockerignore`.
   *
   * Throws AppError `input.invalid` if `origin` is not a folder, is empty or is too large. `git.*`
   * errors are rethrown.
   */
  hold: command(
    z.object({
      origin: buildOrigin,
      dockerfile: stackFile.optional(),
      dockerfilePath: z.string().trim().min(1).optional(),
    }),
    heldContext,
    // Only an admin may build from a local folder, because the folder could contain Swarmdeck's own keys.
    {
      needs: ({ origin }) =>
        origin.kind === 'folder'
          ? { role: 'admin' }
          : { clusters: 'none', sources: origin.kind === 'git' ? toSources('repository', origin.url) : [] },
    },
  ),
  /** Discards a cached build context without waiting for it to expire. */
  forget: command(z.object({ id: z.string() }), z.void(), { clusters: 'none' }),
}
