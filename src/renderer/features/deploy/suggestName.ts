import type { GitLocation } from '#shared/model/swarm/stack.ts'
import { pathSegments } from '#shared/text/localPath.ts'
import { isYaml } from '../codeEditor/sourceEdits.ts'

/** Names the stack after the folder that contains the Compose file, as Docker Compose does. */
export const suggestName = (path: string): string =>
  (pathSegments(path).findLast((name) => !isYaml(name) && name !== '.git' && name !== '.') ?? '').replace(
    /\.git$/,
    '',
  )

/** Folder names that are too generic to use as a stack name. */
const GENERIC_FOLDER = /^\.?(deploy(ments?)?|docker|compose|swarm|stacks?)$/i

export function suggestGitName({ url, path }: GitLocation): string {
  const folders = pathSegments(path).filter((name) => !GENERIC_FOLDER.test(name))
  return suggestName(folders.join('/')) || suggestName(url)
}

export const suggestServiceName = (image: string): string =>
  (image.split('/').at(-1) ?? '').replace(/[:@].*/, '').replaceAll('.', '-')
