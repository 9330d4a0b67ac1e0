// Parses the short mount syntax: `data:/var/lib`, `./conf:/etc/conf:ro`, `C:\data:D:\data`.
import type { ComposeMount } from '../composeFile.ts'

const propagations = ['rprivate', 'private', 'rshared', 'shared', 'rslave', 'slave']

/** If the mount is invalid, `problem` gives the reason as part of a sentence, such as "it is empty". */
export function parseMount(spec: string): ComposeMount | { readonly problem: string } {
  if (spec === '') return { problem: 'it is empty' }
  if (new TextEncoder().encode(spec).length <= 2) return { type: 'volume', target: spec }
  const segments = splitSpec(spec)
  if (segments.some((segment) => segment === '')) return { problem: 'there is nothing between two colons' }
  if (segments.length > 3) return { problem: 'it has too many colons' }
  if (segments.length === 1) return { type: 'volume', target: segments[0] ?? '' }
  const [source = '', target = '', options = ''] = segments
  const mount = { type: isPath(source) ? 'bind' : 'volume', source, target }
  return { ...mount, ...optionsOf(options) }
}

function optionsOf(text: string): Pick<ComposeMount, 'read_only' | 'volume' | 'bind'> {
  let parsedOptions: Pick<ComposeMount, 'read_only' | 'volume' | 'bind'> = {}
  for (const option of text.split(',')) {
    if (option === 'ro') parsedOptions = { ...parsedOptions, read_only: true }
    else if (option === 'rw') parsedOptions = { ...parsedOptions, read_only: false }
    else if (option === 'nocopy') parsedOptions = { ...parsedOptions, volume: { nocopy: true } }
    else if (propagations.includes(option))
      parsedOptions = { ...parsedOptions, bind: { propagation: option } }
  }
  return parsedOptions
}

/** Splits on colons, except after a Windows drive letter. */
function splitSpec(spec: string): readonly string[] {
  const segments: string[] = []
  let segment = ''
  for (const character of spec) {
    if (character === ':' && !isLetter(segment)) {
      segments.push(segment)
      segment = ''
    } else segment += character
  }
  return [...segments, segment]
}

const isLetter = (text: string): boolean => /^\p{L}$/u.test(text)

/** Whether the source is a path on the node rather than a volume name. */
const isPath = (source: string): boolean =>
  /^[./~]/.test(source) || (source.length > 1 && (source.startsWith('\\\\') || /^\p{L}:/u.test(source)))

/**
 * Follows the Docker CLI's rules for Windows paths: `\\server\share\dir` is absolute, but `\\server\share`
 * and named pipes are not.
 */
export const isAbsolute = (path: string): boolean =>
  path.startsWith('/') ||
  /^[a-zA-Z]:[\\/]/.test(path) ||
  /^\\\\[^\\/.][^\\/]*[\\/][^\\/.][^\\/]*[\\/]/.test(path)
