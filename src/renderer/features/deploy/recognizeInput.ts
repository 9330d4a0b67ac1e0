// Classifies the text in the Deploy page's field by its form alone, without contacting a registry or repository.
import { convertCommand, type ConvertedCommand } from '#shared/compose/convertCommand.ts'
import { MAX_COMMAND_CHARS, MAX_FILE_CHARS } from '#shared/text/sizeLimits.ts'
import type { GitLocation } from '#shared/model/swarm/stack.ts'
import { imageReference } from '#shared/services/serviceSpec.ts'
import { cleanTypedPath, isAbsoluteLocalPath } from '#shared/text/localPath.ts'
import { findImageOfPage } from './registryPages.ts'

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
const GIT_URL = /^(?:(?:https?|ssh|git|file):\/\/|[\w.-]+@(?!sha\d+:)[\w.-]+:)\S+$/i
/** These look like image references, but are repositories. */
const GIT_URL_WITHOUT_SCHEME =
  /^(?:(?:github\.com|gitlab\.com|bitbucket\.org)\/\S+|[\w-]+\.[\w.-]+\/\S+\.git)$/i
/** The web page of a folder or file on GitHub, GitLab or Gitea. */
const REPOSITORY_PAGE =
  /^(https?:\/\/[^/]+\/[^/]+\/.+?)\/(?:(?:src|raw)\/(?:branch|tag|commit|refs\/(?:heads|tags))|(?:-\/)?(?:tree|blob|raw))\/([^/]+)\/?(.*)$/
const GITHUB_RAW_FILE = /^https:\/\/raw\.githubusercontent\.com\/([^/]+\/[^/]+)\/(?:refs\/(?:heads|tags)\/)?/

/** The longest URL or path. */
const MAX_LINE_CHARS = 4096

const invalid = (error: string): DeployInput => ({ kind: 'invalid', error })
const UNRECOGNIZED = invalid(
  'This text was not recognized. Paste a Compose file with a “services” key, or a docker run or docker service create command.',
)
const TOO_LONG = invalid(
  `This text is too long. Paste a Compose file of up to ${MAX_FILE_CHARS.toLocaleString('en-US')} characters, or commands of up to ${MAX_COMMAND_CHARS.toLocaleString('en-US')}.`,
)

export function recognizeInput(text: string): DeployInput {
  if (text.length > MAX_FILE_CHARS) return TOO_LONG
  const line = text.trim().replace(FETCH_COMMAND, '')
  if (line === '') return { kind: 'empty' }
  if (COMPOSE_KEY.test(text))
    return { kind: 'compose', name: COMPOSE_NAME.exec(text)?.[1] ?? '', compose: text, skipped: [] }
  if (text.length > MAX_COMMAND_CHARS) return TOO_LONG
  const command = convertCommand(text)
  if (command !== null)
    return 'error' in command ? { kind: 'invalid', ...command } : { kind: 'command', ...command }
  if (line.includes('\n') || line.length > MAX_LINE_CHARS) return UNRECOGNIZED
  const image = findImageOfPage(line)
  if (image !== null) return { kind: 'image', image }
  const url = GIT_URL_WITHOUT_SCHEME.test(line) ? `https://${line}` : line
  if (GIT_URL.test(url)) return recognizeUrl(url)
  const path = cleanTypedPath(line)
  if (isAbsoluteLocalPath(path) || /^(?:~|\.\.?)[\\/]/.test(path)) return { kind: 'path', path }
  return imageReference.safeParse(line).success ? { kind: 'image', image: line } : { kind: 'search' }
}

function recognizeUrl(url: string): DeployInput {
  const location = toGitLocation(url)
  if (/^https?:\/\/(?:registry\.)?hub\.docker\.com(?:\/|$)/.test(url))
    return invalid('This Docker Hub page does not name an image. Paste the image’s name or page.')
  if (/^https?:.*\.ya?ml$/i.test(location.url))
    return invalid('This is a download link, not a repository. Open the link, and paste the file’s content.')
  return { kind: 'git', location }
}

function toGitLocation(pasted: string): GitLocation {
  const page = pasted
    .replace(/\/*(?:[?#][^@]*)?$/, '')
    .replace(GITHUB_RAW_FILE, 'https://github.com/$1/blob/')
  const [, url = page, ref = '', path = ''] = REPOSITORY_PAGE.exec(page) ?? []
  return { url, ref, path }
}
