// Builds an image from the files that its plan has hashed, and notices if they change before the build ends.
import { filesChangedError, isInGitFolder } from '../../images/index.ts'
import { withContexts, type BuildInput } from './buildContexts.ts'
import { hashBuilds } from './hashBuilds.ts'
import type { ImageBuild } from './nameBuilds.ts'

/** An input lists up to 50,000 files, so plans do not hold their own. */
const MAX_KEPT_INPUTS = 12
const inputsByBuild = new Map<ImageBuild['settings'], BuildInput>()

/** Only for a local folder, because the files of a commit are in a temporary clone. */
export function keepInput(settings: ImageBuild['settings'], input: BuildInput): void {
  inputsByBuild.set(settings, input)
  for (const old of [...inputsByBuild.keys()].slice(0, -MAX_KEPT_INPUTS)) inputsByBuild.delete(old)
}

/** Throws AppError `build.failed` if the files differ from the plan's. */
export const withPlannedInput = (
  { origin, settings, hash }: ImageBuild,
  signal: AbortSignal,
  build: (input: BuildInput, secrets: Record<string, Buffer>) => Promise<unknown>,
): Promise<void> =>
  withContexts(origin, signal, async (read, readSecrets) => {
    const verify = async (input: BuildInput): Promise<BuildInput> => {
      if ((await hashBuilds([settings], input, signal))[0]?.hash !== hash) throw filesChangedError()
      return input
    }
    const input = inputsByBuild.get(settings) ?? (await verify(await read(settings)))
    await build(input, await readSecrets(settings))
    if (origin.kind !== 'folder') return
    const current = await read(settings)
    // A file that was saved again with the same content has not changed.
    if (describeFiles(current) !== describeFiles(input)) await verify(current)
  })

const describeFiles = ({ context }: BuildInput): string =>
  JSON.stringify(
    context.entries.flatMap(({ path, mode, content, changedAtMs }) =>
      isInGitFolder(path) ? [] : [path, mode, content, changedAtMs],
    ),
  )
