// Classifies the text in the Deploy page's field by its form alone, without contacting a registry or repository.
import { convertCommand, type ConvertedCommand } from '../../../shared/compose/convertCommand.ts'
import type { GitLocation } from '../../../shared/model/swarm/stack.ts'
import { imageReference } from '../../../shared/services/serviceSpec.ts'
import { cleanTypedPath, isAbsoluteLocalPath } from '../../../shared/text/localPath.ts'

export type DeployInput =
  | { readonly kind: 'empty' | 'search' }
  | { readonly kind: 'image'; readonly image: string }
  | { readonly kind: 'git'; readonly location: GitLocation }
  | { readonly kind: 'path'; readonly path: string }
  | { readonly kind: 'invalid'; readonly error: string }
  | ({ readonly kind: 'compose' | 'command' } & ConvertedCommand)

const COMPOSE_KEY = /^[\uFEFF \t]*(?:\{.*)?["']?(?:services|include)["']? *:(?:[\s{[]|$)/m
const COMPOSE_NAME = /^\uFEFF?name: *["']?([\w.-]+)["']?(?:\s|$)/m
const FETCH_COMMAND = /^(?:\$ +)?(?:sudo +)?(?:docker +(?:image +)?pull|git +clone) +/
const DOCKER_HUB_PAGE = /^(?:https:\/\/)?hub\.docker\.com\/(?:_\/([\w.-]+)|r\/([\w.-]+\/[\w.-]+))/
const GIT_URL = /^(?:(?:https?|ssh|git|file):\/\/|[\w.-]+@(?!sha\d+:)[\w.-]+:)\S+$/i
/** These look like image references, but are repositories. */
const GIT_URL_WITHOUT_SCHEME =
  /^(?:(?:github\.com|gitlab\.com|bitbucket\.org)\/\S+|[\w-]+\.[\w.-]+\/\S+\.git)$/i
/** The web page of a folder or file on GitHub, GitLab or Gitea. */
const REPOSITORY_PAGE =
  /^(https?:\/\/[^/]+\/[^/]+\/.+?)\/(?:(?:-\/)?(?:tree|blob|raw)|src\/(?:branch|tag|commit))\/([^/]+)\/?(.*)$/
const GITHUB_RAW_FILE = /^https:\/\/raw\.githubusercontent\.com\/([^/]+\/[^/]+)\/(?:refs\/(?:heads|tags)\/)?/

export function recognizeInput(text: string): DeployInput {
  const line = text.trim().replace(FETCH_COMMAND, '')
  if (line === '') return { kind: 'empty' }
  if (COMPOSE_KEY.test(text))
    return { kind: 'compose', name: COMPOSE_NAME.exec(text)?.[1] ?? '', compose: text, skipped: [] }
  const command = convertCommand(text)
  if (command !== null)
    return 'error' in command ? { kind: 'invalid', ...command } : { kind: 'command', ...command }
  if (line.includes('\n'))
    return {
      kind: 'invalid',
      error:
        'This text was not recognized. Paste a Compose file with a “services” key, or a docker run or docker service create command.',
    }
  const hubPage = DOCKER_HUB_PAGE.exec(line)
  if (hubPage !== null) return { kind: 'image', image: hubPage[1] ?? hubPage[2] ?? '' }
  const url = GIT_URL_WITHOUT_SCHEME.test(line) ? `https://${line}` : line
  if (GIT_URL.test(url)) return { kind: 'git', location: toGitLocation(url) }
  const path = cleanTypedPath(line)
  if (isAbsoluteLocalPath(path) || /^(?:~|\.\.?)[\\/]/.test(path)) return { kind: 'path', path }
  return imageReference.safeParse(line).success ? { kind: 'image', image: line } : { kind: 'search' }
}

function toGitLocation(pasted: string): GitLocation {
  const page = pasted
    .replace(/\/*(?:[?#][^@]*)?$/, '')
    .replace(GITHUB_RAW_FILE, 'https://github.com/$1/blob/')
  const [, url = page, ref = '', path = ''] = REPOSITORY_PAGE.exec(page) ?? []
  return { url, ref, path }
}
