// Parses a service's ports, mounts, networks, secrets and configs, and expands short syntax to long syntax.
import { isIP } from 'node:net'
import type {
  ComposePort,
  ComposeMount,
  ComposeNetworkUse,
  ComposeObjectUse,
  ComposeService,
} from '../composeFile.ts'
import type { Files } from './stackFileLookup.ts'
import { isAbsolute, parseMount } from './mountSpec.ts'
import type { Path } from './problems.ts'
import {
  child,
  flagOf,
  optionalField,
  mappingOf,
  type ValueReader,
  setOwn,
  textOf,
  textsOf,
} from './valueReader.ts'
import { at, entriesOf, itemsOf, type Tree } from './yamlTree.ts'
import type { Lookup } from './variables.ts'

export function portsOf(
  reader: ValueReader,
  tree: Tree | undefined,
  path: Path,
): readonly ComposePort[] | undefined {
  if (tree?.kind !== 'list') return undefined
  return tree.items.flatMap((item, index) => {
    const itemPath = [...path, index]
    if (item.kind === 'map') return [parseLongPort(reader, item, itemPath)]
    if (item.kind !== 'leaf') return []
    if (item.type === 'float') {
      reader.problems.error(
        'port',
        itemPath,
        item.span,
        `${item.shown} is not a valid port.`,
        'Use a whole number or a quoted string.',
      )
      return []
    }
    const parsed = parsePorts(item.shown)
    if ('problem' in parsed) {
      reader.problems.error(
        'port',
        itemPath,
        item.span,
        `The port “${item.shown}” is not valid: ${parsed.problem}.`,
        'Use a format such as "80", "8080:80", "8080-8082:80-82" or "53:53/udp".',
      )
      return []
    }
    if (parsed.address !== null) {
      reader.problems.warning(
        'portAddress',
        itemPath,
        item.span,
        `The address ${parsed.address} is ignored because Swarm publishes ports on all addresses of a node.`,
        'Remove the IP address from the port mapping, and restrict access to the port with a firewall.',
      )
    }
    return parsed.ports
  })
}

/** If the mode or protocol is unset, the Docker CLI sends an empty string and Docker applies the default. */
function parseLongPort(reader: ValueReader, tree: Tree, path: Path): ComposePort {
  return {
    mode: textOf(at(tree, 'mode')) ?? '',
    target: reader.count(...child(tree, path, 'target'), 2 ** 32 - 1) ?? 0,
    published: reader.count(...child(tree, path, 'published'), 2 ** 32 - 1) ?? 0,
    protocol: textOf(at(tree, 'protocol')) ?? '',
  }
}

export interface MountContext {
  readonly files: Files
  readonly lookup: Lookup
}

export function mountsOf(
  reader: ValueReader,
  context: MountContext,
  tree: Tree | undefined,
  path: Path,
): readonly ComposeMount[] | undefined {
  if (tree?.kind !== 'list') return undefined
  return tree.items.flatMap((item, index) => {
    const itemPath = [...path, index]
    const mount =
      item.kind === 'map' ? parseLongMount(reader, item, itemPath) : parseShortMount(reader, item, itemPath)
    const isRelabeled = /:(?:\w+,)*z(?:,\w+)*$/i.test(textOf(item) ?? '') || at(at(item, 'bind'), 'selinux')
    if (mount?.type === 'bind' && isRelabeled)
      reader.problems.note(
        'selinuxLabel',
        itemPath,
        item.span,
        'Swarm ignores the mount options z and Z.',
        'If a node enforces SELinux, label the folder on that node: chcon -R -t container_file_t FOLDER',
      )
    return mount === null ? [] : [resolveBindSource(reader, context, mount, item, itemPath)]
  })
}

function parseShortMount(reader: ValueReader, tree: Tree, path: Path): ComposeMount | null {
  const spec = textOf(tree)
  if (spec === undefined) return null
  const parsed = parseMount(spec)
  if (!('problem' in parsed)) return parsed
  reader.problems.error(
    'mount',
    path,
    tree.span,
    `The mount “${spec}” is not valid: ${parsed.problem}.`,
    'Use source:target or source:target:ro.',
  )
  return null
}

function parseLongMount(reader: ValueReader, tree: Tree, path: Path): ComposeMount {
  const [bind, volume, tmpfs] = [at(tree, 'bind'), at(tree, 'volume'), at(tree, 'tmpfs')]
  return {
    type: textOf(at(tree, 'type')) ?? '',
    ...optionalField('source', textOf(at(tree, 'source'))),
    ...optionalField('target', textOf(at(tree, 'target'))),
    ...optionalField('read_only', flagOf(at(tree, 'read_only'))),
    ...optionalField('consistency', textOf(at(tree, 'consistency'))),
    ...optionalField(
      'bind',
      bind?.kind === 'map' ? optionalField('propagation', textOf(at(bind, 'propagation'))) : undefined,
    ),
    ...optionalField(
      'volume',
      volume?.kind === 'map'
        ? {
            ...optionalField('nocopy', flagOf(at(volume, 'nocopy'))),
            ...optionalField('subpath', textOf(at(volume, 'subpath'))),
          }
        : undefined,
    ),
    ...optionalField(
      'tmpfs',
      tmpfs?.kind === 'map'
        ? optionalField('size', reader.count(...child(tmpfs, [...path, 'tmpfs'], 'size')))
        : undefined,
    ),
  }
}

/**
 * Makes the source of a bind mount absolute. Expands `~`, and resolves relative paths from the stack file's
 * folder.
 */
function resolveBindSource(
  reader: ValueReader,
  { files, lookup }: MountContext,
  mount: ComposeMount,
  tree: Tree,
  path: Path,
): ComposeMount {
  if (mount.type !== 'bind') return mount
  const source = mount.source ?? ''
  if (source === '') {
    reader.problems.error(
      'mount',
      path,
      tree.span,
      'The bind mount has no source.',
      'Set “source” to a path on the node.',
    )
    return mount
  }
  // A lookup records the variable as used, and a rollback then requires its value.
  const home = source.startsWith('~') ? lookup('HOME') : undefined
  const expanded = home === undefined ? source : home + source.slice(1)
  if (source.startsWith('~') && home === undefined) {
    reader.problems.warning(
      'home',
      path,
      tree.span,
      `${source} refers to a home folder, but the variable HOME is not set.`,
      'Use an absolute path, or set HOME.',
    )
  }
  if (isAbsolute(expanded)) return { ...mount, source: expanded }
  reader.problems.warning(
    'relativeBind',
    path,
    tree.span,
    `${source} is a relative path, and its contents will not be copied to the nodes.`,
    'For a file, use a config. For a folder, use a volume or an absolute path on the node.',
  )
  return { ...mount, source: files.absolute(expanded) }
}

export function objectReferencesOf(
  reader: ValueReader,
  tree: Tree | undefined,
  path: Path,
): readonly ComposeObjectUse[] | undefined {
  if (tree?.kind !== 'list') return undefined
  return itemsOf(tree).map((item, index) => {
    if (item.kind !== 'map') return { source: textOf(item) ?? '' }
    return {
      source: textOf(at(item, 'source')) ?? '',
      ...optionalField('target', textOf(at(item, 'target'))),
      ...optionalField('uid', textOf(at(item, 'uid'))),
      ...optionalField('gid', textOf(at(item, 'gid'))),
      ...optionalField('mode', reader.count(...child(item, [...path, index], 'mode'), 2 ** 32 - 1)),
    }
  })
}

export function serviceNetworksOf(tree: Tree | undefined): ComposeService['networks'] {
  if (tree === undefined || tree.kind === 'leaf') return undefined
  const found: Record<string, ComposeNetworkUse | null> = {}
  for (const item of itemsOf(tree)) setOwn(found, textOf(item) ?? '', null)
  for (const { key, value } of entriesOf(tree))
    setOwn(found, key, value.kind === 'map' ? serviceNetworkOf(value) : null)
  return found
}

const serviceNetworkOf = (tree: Tree): ComposeNetworkUse => ({
  ...optionalField('aliases', textsOf(at(tree, 'aliases'))),
  ...optionalField('driver_opts', mappingOf(at(tree, 'driver_opts'))),
  ...optionalField('ipv4_address', textOf(at(tree, 'ipv4_address'))),
  ...optionalField('ipv6_address', textOf(at(tree, 'ipv6_address'))),
})

// Parses the short port syntax: `80`, `8080:80`, `9090-9092:80-82/udp`, `127.0.0.1:80:80`.

export type ParsedPorts =
  | { readonly ports: readonly ComposePort[]; readonly address: string | null }
  | { readonly problem: string }

interface Range {
  readonly from: number
  readonly to: number
}

/**
 * Parses a port mapping. Like the Docker CLI, it expands port ranges and sorts the ports as strings.
 * The returned `address` is the mapping's host IP, which Swarm ignores. It is null for a wildcard IP or no
 * IP.
 */
export function parsePorts(text: string): ParsedPorts {
  const [front = '', protocolText = ''] = text.split('/')
  const protocol = protocolText === '' ? 'tcp' : protocolText.toLowerCase()
  const segments = splitPortSpec(front)
  if (segments === null) return { problem: 'an IPv6 address must be in brackets' }
  const { address, published, target } = segments
  if (target === '') return { problem: 'the container port is missing' }
  const targetRange = parseRange(target)
  if (targetRange === null) return { problem: `${target} is not a port from 0 to 65535` }
  const publishedRange = published === '' ? null : parseRange(published)
  if (published !== '' && publishedRange === null)
    return { problem: `${published} is not a port from 0 to 65535` }
  if (!['tcp', 'udp', 'sctp'].includes(protocol))
    return { problem: `${protocol} is not a supported protocol` }
  if (address !== '' && !isAddress(address)) return { problem: `${address} is not a valid IP address` }
  const count = targetRange.to - targetRange.from
  if (publishedRange !== null && publishedRange.to - publishedRange.from !== count && count !== 0) {
    return { problem: 'the two ranges have different lengths' }
  }
  return {
    ports: expandRanges(targetRange, publishedRange, protocol),
    address: /^[0.:]*$/.test(address) ? null : address,
  }
}

function expandRanges(
  targetRange: Range,
  publishedRange: Range | null,
  protocol: string,
): readonly ComposePort[] {
  const toPort = (target: number, published: number): ComposePort => ({
    mode: 'ingress',
    target,
    published,
    protocol,
  })
  if (targetRange.from === targetRange.to) {
    if (publishedRange === null) return [toPort(targetRange.from, 0)]
    return listPorts(publishedRange).map((published) => toPort(targetRange.from, published))
  }
  return listPorts(targetRange)
    .map((target) =>
      toPort(target, publishedRange === null ? 0 : publishedRange.from + target - targetRange.from),
    )
    .toSorted((a, b) => compare(`${a.target}/${protocol}`, `${b.target}/${protocol}`))
}

const listPorts = ({ from, to }: Range): readonly number[] =>
  Array.from({ length: to - from + 1 }, (_, index) => from + index)
const compare = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0)

function splitPortSpec(
  text: string,
): { readonly address: string; readonly published: string; readonly target: string } | null {
  const segments = text.split(':')
  if (segments.length === 1) return { address: '', published: '', target: text }
  const target = segments.at(-1) ?? ''
  const published = segments.at(-2) ?? ''
  const front = segments.slice(0, -2).join(':')
  if (front.includes(':') !== /^\[.*\]$/.test(front)) return null
  return { address: front.replace(/^\[|\]$/g, ''), published, target }
}

function parseRange(text: string): Range | null {
  const found = /^(\d+)(?:-(\d+))?$/.exec(text)
  if (found === null) return null
  const from = Number(found[1])
  const to = Number(found[2] ?? found[1])
  return to < from || to > 65_535 ? null : { from, to }
}

const isAddress = (text: string): boolean => !text.includes('%') && isIP(text) !== 0
