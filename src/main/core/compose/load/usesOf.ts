// Reads a service's ports, mounts, networks, secrets and configs into the long syntax.
import { isIP } from 'node:net'
import type {
  ComposePort,
  ComposeMount,
  ComposeNetworkUse,
  ComposeObjectUse,
  ComposeService,
} from '../composeFile.ts'
import type { Files } from './files.ts'
import { isAbsolute, parseMount } from './mountSpec.ts'
import type { Path } from './problems.ts'
import { child, flagOf, given, mappingOf, type Reading, set, textOf, textsOf } from './reading.ts'
import { at, entriesOf, itemsOf, type Tree } from './tree.ts'
import type { Lookup } from './variables.ts'

export function portsOf(
  reading: Reading,
  tree: Tree | undefined,
  path: Path,
): readonly ComposePort[] | undefined {
  if (tree?.kind !== 'list') return undefined
  return tree.items.flatMap((item, index) => {
    const here = [...path, index]
    if (item.kind === 'map') return [longPort(reading, item, here)]
    if (item.kind !== 'leaf') return []
    if (item.type === 'float') {
      reading.problems.error(
        'port',
        here,
        item.span,
        `${item.shown} is not a valid port.`,
        'Use a whole number or a quoted string.',
      )
      return []
    }
    const parsed = parsePorts(item.shown)
    if ('fault' in parsed) {
      reading.problems.error(
        'port',
        here,
        item.span,
        `The port “${item.shown}” is not valid: ${parsed.fault}.`,
        'Use a format such as "80", "8080:80", "8080-8082:80-82" or "53:53/udp".',
      )
      return []
    }
    if (parsed.address !== null) {
      reading.problems.warning(
        'portAddress',
        here,
        item.span,
        `The address ${parsed.address} is ignored: Swarm publishes on all addresses of a node.`,
        'Remove the address, and restrict access to the port with a firewall.',
      )
    }
    return parsed.ports
  })
}

/** The CLI sends an unset mode and protocol as empty, and Docker applies the defaults. */
function longPort(reading: Reading, tree: Tree, path: Path): ComposePort {
  return {
    mode: textOf(at(tree, 'mode')) ?? '',
    target: reading.count(...child(tree, path, 'target'), 2 ** 32 - 1) ?? 0,
    published: reading.count(...child(tree, path, 'published'), 2 ** 32 - 1) ?? 0,
    protocol: textOf(at(tree, 'protocol')) ?? '',
  }
}

export interface MountContext {
  readonly files: Files
  readonly lookup: Lookup
}

export function mountsOf(
  reading: Reading,
  context: MountContext,
  tree: Tree | undefined,
  path: Path,
): readonly ComposeMount[] | undefined {
  if (tree?.kind !== 'list') return undefined
  return tree.items.flatMap((item, index) => {
    const here = [...path, index]
    const mount = item.kind === 'map' ? longMount(reading, item, here) : shortMount(reading, item, here)
    return mount === null ? [] : [inPlace(reading, context, mount, item, here)]
  })
}

function shortMount(reading: Reading, tree: Tree, path: Path): ComposeMount | null {
  const spec = textOf(tree)
  if (spec === undefined) return null
  const parsed = parseMount(spec)
  if (!('fault' in parsed)) return parsed
  reading.problems.error(
    'mount',
    path,
    tree.span,
    `The mount “${spec}” is not valid: ${parsed.fault}.`,
    'Use source:target or source:target:ro.',
  )
  return null
}

function longMount(reading: Reading, tree: Tree, path: Path): ComposeMount {
  const [bind, volume, tmpfs] = [at(tree, 'bind'), at(tree, 'volume'), at(tree, 'tmpfs')]
  return {
    type: textOf(at(tree, 'type')) ?? '',
    ...given('source', textOf(at(tree, 'source'))),
    ...given('target', textOf(at(tree, 'target'))),
    ...given('read_only', flagOf(at(tree, 'read_only'))),
    ...given('consistency', textOf(at(tree, 'consistency'))),
    ...given(
      'bind',
      bind?.kind === 'map' ? given('propagation', textOf(at(bind, 'propagation'))) : undefined,
    ),
    ...given(
      'volume',
      volume?.kind === 'map'
        ? {
            ...given('nocopy', flagOf(at(volume, 'nocopy'))),
            ...given('subpath', textOf(at(volume, 'subpath'))),
          }
        : undefined,
    ),
    ...given(
      'tmpfs',
      tmpfs?.kind === 'map'
        ? given('size', reading.count(...child(tmpfs, [...path, 'tmpfs'], 'size')))
        : undefined,
    ),
  }
}

/** Makes a bind source absolute, based on the home folder or the stack file's folder. */
function inPlace(
  reading: Reading,
  { files, lookup }: MountContext,
  mount: ComposeMount,
  tree: Tree,
  path: Path,
): ComposeMount {
  if (mount.type !== 'bind') return mount
  const source = mount.source ?? ''
  if (source === '') {
    reading.problems.error(
      'mount',
      path,
      tree.span,
      'The bind mount has no source.',
      'Set source to a path on the node.',
    )
    return mount
  }
  const home = lookup('HOME')
  const expanded = source.startsWith('~') && home !== undefined ? home + source.slice(1) : source
  if (source.startsWith('~') && home === undefined) {
    reading.problems.warning(
      'home',
      path,
      tree.span,
      `${source} refers to a home folder, but the variable HOME is not set.`,
      'Use an absolute path, or set HOME.',
    )
  }
  if (isAbsolute(expanded)) return { ...mount, source: expanded }
  reading.problems.warning(
    'relativeBind',
    path,
    tree.span,
    `${source} is relative to this file and is not copied to the nodes.`,
    'Use a config for files, a volume on NFS or CIFS for folders, or a path that every node has.',
  )
  return { ...mount, source: files.absolute(expanded) }
}

export function objectUsesOf(
  reading: Reading,
  tree: Tree | undefined,
  path: Path,
): readonly ComposeObjectUse[] | undefined {
  if (tree?.kind !== 'list') return undefined
  return itemsOf(tree).map((item, index) => {
    if (item.kind !== 'map') return { source: textOf(item) ?? '' }
    return {
      source: textOf(at(item, 'source')) ?? '',
      ...given('target', textOf(at(item, 'target'))),
      ...given('uid', textOf(at(item, 'uid'))),
      ...given('gid', textOf(at(item, 'gid'))),
      ...given('mode', reading.count(...child(item, [...path, index], 'mode'), 2 ** 32 - 1)),
    }
  })
}

export function networkUsesOf(tree: Tree | undefined): ComposeService['networks'] {
  if (tree === undefined || tree.kind === 'leaf') return undefined
  const found: Record<string, ComposeNetworkUse | null> = {}
  for (const item of itemsOf(tree)) set(found, textOf(item) ?? '', null)
  for (const { key, value } of entriesOf(tree))
    set(found, key, value.kind === 'map' ? networkUseOf(value) : null)
  return found
}

const networkUseOf = (tree: Tree): ComposeNetworkUse => ({
  ...given('aliases', textsOf(at(tree, 'aliases'))),
  ...given('driver_opts', mappingOf(at(tree, 'driver_opts'))),
  ...given('ipv4_address', textOf(at(tree, 'ipv4_address'))),
  ...given('ipv6_address', textOf(at(tree, 'ipv6_address'))),
})

// Short port syntax: `80`, `8080:80`, `9090-9092:80-82/udp`, `127.0.0.1:80:80`.

export type ParsedPorts =
  { readonly ports: readonly ComposePort[]; readonly address: string | null } | { readonly fault: string }

interface Range {
  readonly from: number
  readonly to: number
}

/** Sorts ports as strings, like the CLI. `address` is the host IP, which Swarm ignores, or null for all IPs. */
export function parsePorts(text: string): ParsedPorts {
  const [front = '', written = ''] = text.split('/')
  const protocol = written === '' ? 'tcp' : written.toLowerCase()
  const parts = split(front)
  if (parts === null) return { fault: 'an IPv6 address must be in brackets' }
  const { address, published, target } = parts
  if (target === '') return { fault: 'the container port is missing' }
  const inside = range(target)
  if (inside === null) return { fault: `${target} is not a port from 0 to 65535` }
  const outside = published === '' ? null : range(published)
  if (published !== '' && outside === null) return { fault: `${published} is not a port from 0 to 65535` }
  if (!['tcp', 'udp', 'sctp'].includes(protocol)) return { fault: `${protocol} is not a supported protocol` }
  if (address !== '' && !isAddress(address)) return { fault: `${address} is not a valid IP address` }
  const count = inside.to - inside.from
  if (outside !== null && outside.to - outside.from !== count && count !== 0) {
    return { fault: 'the two ranges have different lengths' }
  }
  return { ports: spread(inside, outside, protocol), address: /^[0.:]*$/.test(address) ? null : address }
}

function spread(inside: Range, outside: Range | null, protocol: string): readonly ComposePort[] {
  const one = (target: number, published: number): ComposePort => ({
    mode: 'ingress',
    target,
    published,
    protocol,
  })
  if (inside.from === inside.to) {
    if (outside === null) return [one(inside.from, 0)]
    return numbers(outside).map((published) => one(inside.from, published))
  }
  return numbers(inside)
    .map((target) => one(target, outside === null ? 0 : outside.from + target - inside.from))
    .toSorted((a, b) => compare(`${a.target}/${protocol}`, `${b.target}/${protocol}`))
}

const numbers = ({ from, to }: Range): readonly number[] =>
  Array.from({ length: to - from + 1 }, (_, index) => from + index)
const compare = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0)

function split(
  text: string,
): { readonly address: string; readonly published: string; readonly target: string } | null {
  const parts = text.split(':')
  if (parts.length === 1) return { address: '', published: '', target: text }
  const target = parts.at(-1) ?? ''
  const published = parts.at(-2) ?? ''
  const front = parts.slice(0, -2).join(':')
  if (front.includes(':') !== /^\[.*\]$/.test(front)) return null
  return { address: front.replace(/^\[|\]$/g, ''), published, target }
}

function range(text: string): Range | null {
  const found = /^(\d+)(?:-(\d+))?$/.exec(text)
  if (found === null) return null
  const from = Number(found[1])
  const to = Number(found[2] ?? found[1])
  return to < from || to > 65_535 ? null : { from, to }
}

const isAddress = (text: string): boolean => !text.includes('%') && isIP(text) !== 0
