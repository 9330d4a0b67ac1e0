// Converts the Docker CLI's flags for ports, mounts, networks, secrets and configs.
import { isCacheTarget } from '../storage/classifyMount.ts'
import { looksLikeFile } from '../storage/looksLikeFile.ts'
import { type FlagConverter, isTrue, type ServiceBuilder, splitPair, toNumber } from './serviceBuilder.ts'

/** Matches a colon, except in `${PORT:-80}` and `[::1]`. */
const COLON = /:(?![^{]{0,255}\})(?![^[]{0,255}\])/

/** Reads a value such as `type=bind,"source=/a,b"`, and tracks which options were not read. */
function parseOptions(text: string) {
  let unread = (text.match(/("[^"]*"|[^,])+/g) ?? []).map((field) =>
    splitPair(field.replace(/^"(.*)"$/s, '$1')),
  )
  const takeAll = (...keys: string[]): string[] => {
    const found = unread.filter(([key]) => keys.includes(key.toLowerCase()))
    unread = unread.filter(([key]) => !keys.includes(key.toLowerCase()))
    return found.map(([, value]) => value ?? '')
  }
  return {
    takeAll,
    take: (...keys: string[]) => takeAll(...keys).at(-1),
    takeMap: (key: string) => omitEmpty(Object.fromEntries(takeAll(key).map(splitPair))),
    describeUnread: () =>
      unread.length === 0
        ? undefined
        : `Converted without these options: ${unread.map(([key]) => key).join(', ')}.`,
  }
}

const omitEmpty = (fields: object) =>
  Object.values(fields).some((value) => value !== undefined) ? fields : undefined

function toBytes(size: string | undefined) {
  const [, count, unit = ''] = /^([\d.]+) ?([kmgt]?)i?b?$/i.exec(size ?? '') ?? []
  return count === undefined ? size : Math.floor(Number(count) * 1024 ** ' kmgt'.indexOf(unit.toLowerCase()))
}

export const convertPort: FlagConverter = (value, service) => {
  if (service.usesHostNetwork && !value.includes('mode=host'))
    return 'On the host network, the container listens directly on the node’s ports.'
  if (value.includes('=')) {
    const { take, describeUnread } = parseOptions(value)
    const port = {
      target: toNumber(take('target')),
      published: toNumber(take('published')),
      protocol: take('protocol'),
      mode: take('mode'),
    }
    if (describeUnread() !== undefined) return 'Not published, because it has an unknown option.'
    return service.add('ports', port)
  }
  const parts = value.split(COLON)
  const address = parts.slice(0, -2).join(':') || (/\d{1,3}(\.\d{1,3}){3}/.exec(value)?.[0] ?? '')
  if (!['', '0.0.0.0', '[::]'].includes(address))
    return `Not published, because Swarm would open the port on every address, not only on ${address}.`
  return service.add('ports', parts.slice(-2).filter(Boolean).join(':'))
}

const WINDOWS_PATH = /^([a-z]:\\|[a-z]:\/.*:\/|\\\\)/i
const WINDOWS_PATH_REASON = 'The nodes do not have this Windows folder. Mount a volume instead.'

/** The editor offers to adapt paths that start with `.` or `~`. */
const toComposePath = (path: string): string =>
  path
    .replace(/^\$\{PWD\}/, '.')
    .replace(/^\$\{HOME\}/, '~')
    .replaceAll('\\', '/')

/** A volume from `docker service create` may already hold data, so `name` prevents the stack's prefix. */
const declareVolume = (service: ServiceBuilder, name: string, settings: object = {}): string =>
  service.declare('volumes', name, { name: service.isService ? name : undefined, ...settings })

/** Swarm discards an anonymous volume at each restart. But replicas on one node would share a named volume. */
const needsName = (target: string, { hasOneReplica }: ServiceBuilder): boolean =>
  hasOneReplica && target.startsWith('/') && !isCacheTarget(target)

export const convertVolume: FlagConverter = (value, service) => {
  if (WINDOWS_PATH.test(value)) return WINDOWS_PATH_REASON
  const [source = '', ...rest] = value.split(COLON)
  const isNamed = rest.length > 0 && !/^[.~]|[/\\]|^\$\{[^}]*\}$/.test(source)
  const add = (...parts: string[]) => service.add('volumes', [...parts, ...rest].join(':'))
  if (isNamed) return add(declareVolume(service, source))
  const path = toComposePath(source)
  const [target, options = ''] = rest
  if (target === undefined)
    return needsName(path, service) ? add(service.declareVolumeFor(path), path) : add(path)
  // A file, a read-only folder or the whole working directory is useless without its content.
  const isDataFolder =
    /^[.~]+\/.*\w/.test(path) && !/\bro\b/.test(options) && ![path, target].some(looksLikeFile)
  if (!isDataFolder) return add(path)
  const volume = service.declareVolumeFor(path)
  add(volume)
  return `Swarm has no relative paths, so an empty volume named “${volume}” replaces this folder. To use a folder on a node, enter its absolute path.`
}

export const convertMount: FlagConverter = (value, service) => {
  const { take, takeMap, describeUnread } = parseOptions(value)
  const type = take('type') ?? 'volume'
  const source = take('source', 'src') || undefined
  const target = take('target', 'destination', 'dst')
  if (type === 'bind' && WINDOWS_PATH.test(`${source}:/`)) return WINDOWS_PATH_REASON
  const settings = omitEmpty({
    driver: take('volume-driver'),
    driver_opts: takeMap('volume-opt'),
    labels: takeMap('volume-label'),
  })
  const resolveSource = () => {
    if (source !== undefined)
      return type === 'volume' ? declareVolume(service, source, settings) : toComposePath(source)
    // Compose has no settings for an anonymous volume.
    const isNamed = settings !== undefined || (type === 'volume' && needsName(target ?? '', service))
    return isNamed ? service.declareVolumeFor(target ?? '', settings) : undefined
  }
  service.add('volumes', {
    type,
    source: resolveSource(),
    target,
    read_only: isTrue(take('readonly', 'ro')) || undefined,
    bind: omitEmpty({ propagation: take('bind-propagation') }),
    volume: omitEmpty({
      nocopy: isTrue(take('volume-nocopy')) || undefined,
      subpath: take('volume-subpath'),
    }),
    tmpfs: omitEmpty({ size: toBytes(take('tmpfs-size')) }),
  })
  return describeUnread()
}

export const convertTmpfs: FlagConverter = (value, service) => {
  const [target, options = ''] = value.split(COLON)
  // These options are Docker's defaults.
  const custom = options.replace(/\b(rw|noexec|nosuid|nodev)\b/g, '').replace('size=', 'tmpfs-size=')
  return convertMount(`type=tmpfs,target=${target},${custom}`, service)
}

export const convertNetwork: FlagConverter = (value, service) => {
  const { take, takeAll, describeUnread } = parseOptions(value.includes('=') ? value : `name=${value}`)
  const name = take('name') ?? 'default'
  if (name === 'none' || name.startsWith('container:'))
    return 'Swarm does not support this mode. The service joins the stack’s network.'
  const isDefault = name === 'default' || (name === 'bridge' && !service.isService)
  const key = isDefault ? 'default' : service.declare('networks', name, { external: true })
  service.set(['networks', key], {})
  for (const alias of takeAll('alias')) service.add(['networks', key, 'aliases'], alias)
  return describeUnread()
}

export const convertReference =
  (section: 'secrets' | 'configs'): FlagConverter =>
  (value, service) => {
    const { take, describeUnread } = parseOptions(value.includes('=') ? value : `source=${value}`)
    const source = service.declare(section, take('source', 'src') ?? '', { external: true })
    const mode = take('mode')
    const file = omitEmpty({
      target: take('target'),
      uid: take('uid'),
      gid: take('gid'),
      mode: mode?.startsWith('0') ? Number(mode.replace(/^0o?/, '0o0')) : toNumber(mode),
    })
    service.add(section, file === undefined ? source : { source, ...file })
    return describeUnread()
  }
