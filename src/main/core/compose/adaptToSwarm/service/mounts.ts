// Adapts volumes and bind mounts. Project files exist on only one host, but tasks can run on any node.
import { hash } from 'node:crypto'
import { isScalar, isSeq, type YAMLMap, isMap } from 'yaml'
import { parseBytes } from '#shared/text/units.ts'
import { escapeDollars } from '#shared/compose/parseEnvStatement.ts'
import { expandPath, expandVariables, type RuleContext } from '../ruleContext.ts'
import {
  dropKey,
  hasKey,
  list,
  mapping,
  quoted,
  seqIn,
  setKey,
  textIn,
  textOf,
  valueOf,
  plainScalar,
  mapIn,
  plainOf,
  ensureMap,
} from '#shared/yaml/yamlNodes.ts'
import { splitMount } from '../../resolve/shortSyntax.ts'
import { targetOf, resolveMount } from './parseMount.ts'
import { addConstraint } from './placement.ts'
import { adaptRelativeBind, isProjectPath } from './relativeBind.ts'

/** A variable can hold several parts of a mount, as in `${SITE:-./public:/www}`. */
export function expandMounts(context: RuleContext): void {
  for (const item of seqIn(context.node, 'volumes')?.items.filter(isScalar) ?? []) {
    const expanded = expandPath(context, textOf(item) ?? '')
    if (splitMount(expanded).length > splitMount(textOf(item) ?? '').length)
      item.value = escapeDollars(expanded)
  }
}

export function adaptMounts(context: RuleContext): void {
  adaptVolumeDriver(context)
  adaptMemoryMounts(context)
  const mounts = seqIn(context.node, 'volumes')
  if (mounts !== null) {
    const adaptedMounts = mounts.items.flatMap((item) => adaptMount(context, item))
    if (adaptedMounts.length === 0 && mounts.items.length > 0) dropKey(context.node, 'volumes')
    else mounts.items = adaptedMounts
  }
  if (hasKey(context.node, 'use_api_socket')) {
    const value = expandVariables(context, textIn(context.node, 'use_api_socket') ?? '')
    const isEnabled = /^(?:true|yes|y|on)$/i.test(value)
    const { on } = context.propose({
      key: 'use_api_socket',
      effect: 'changed',
      title: isEnabled
        ? 'use_api_socket becomes a mount of docker.sock'
        : 'use_api_socket is disabled, so it is removed',
      reason: 'Stack files do not support this key.',
      switchable: false,
    })
    if (on) dropKey(context.node, 'use_api_socket')
    if (on && isEnabled) {
      const volumeList = seqIn(context.node, 'volumes') ?? list([])
      volumeList.items.push(plainScalar('/var/run/docker.sock:/var/run/docker.sock'))
      setKey(context.node, 'volumes', volumeList)
    }
  }
  adaptDockerSocket(context)
}

function adaptMount(context: RuleContext, item: unknown): readonly unknown[] {
  const type = isMap(item) ? expandVariables(context, textIn(item, 'type') ?? '') : null
  if (type !== null && !['bind', 'volume', 'tmpfs', 'npipe', 'cluster'].includes(type)) {
    const { on } = context.propose({
      key: 'volumes',
      idSuffix: `volumes.${targetOf(item)}`,
      effect: 'refused',
      title: `A mount of type ${type || 'unknown'} is removed because Swarm does not support it`,
      reason: 'Swarm supports volumes, bind mounts, tmpfs mounts and named pipes.',
      hint: 'Put the content in the image or in a volume.',
      switchable: false,
      at: item,
    })
    return on ? [] : [item]
  }
  const isSizeConverted = isMap(item) ? adaptTmpfsSize(context, item) : false
  if (isSizeConverted) return [item]
  const mount = resolveMount(context, item)
  return mount !== null && isProjectPath(mount) ? adaptRelativeBind(context, item, mount) : [item]
}

/** Converts a size such as `64m` to bytes, as stack files require. Returns true if the size was converted. */
function adaptTmpfsSize(context: RuleContext, item: YAMLMap): boolean {
  const tmpfs = valueOf(item, 'tmpfs')
  if (!isMap(tmpfs)) return false
  const size = expandVariables(context, textIn(tmpfs, 'size') ?? '')
  const bytes = parseBytes(size)
  if (/^\d+$/.test(size) || bytes === null) return false
  context.propose({
    key: 'volumes',
    idSuffix: `volumes.${targetOf(item)}.tmpfs.size`,
    effect: 'changed',
    title: `The size ${size} is converted to bytes`,
    reason: 'Stack files require the tmpfs size in bytes.',
    switchable: false,
    at: valueOf(tmpfs, 'size'),
  })
  setKey(tmpfs, 'size', plainScalar(String(bytes)))
  return true
}

/** In Compose file format 2, `volume_driver` sets the default driver for the service's named volumes. */
function adaptVolumeDriver(context: RuleContext): void {
  const { node } = context
  const driver = textIn(node, 'volume_driver')
  if (driver === null) return
  context.propose({
    key: 'volume_driver',
    effect: 'changed',
    title: `“volume_driver: ${driver}” becomes the driver of the service’s volumes`,
    reason: 'In a stack file, the driver is set on each volume.',
    switchable: false,
  })
  dropKey(node, 'volume_driver')
  const mounts = plainOf(seqIn(node, 'volumes'))
  if (!Array.isArray(mounts)) return
  for (const mount of mounts) {
    const name = typeof mount === 'string' ? (mount.split(':', 1)[0] ?? '') : ''
    if (!/^[A-Za-z0-9][\w.-]*$/.test(name) || !String(mount).includes(':')) continue
    const volume = ensureMap(context.stack.root, 'volumes', name)
    if (!hasKey(volume, 'driver') && !hasKey(volume, 'external'))
      setKey(volume, 'driver', plainScalar(driver))
  }
}

const isDockerSocket = (source: string): boolean => source.endsWith('/docker.sock')

function adaptDockerSocket(context: RuleContext): void {
  const { node } = context
  const items = seqIn(node, 'volumes')?.items ?? []
  const item = items.find((each) => {
    const mount = resolveMount(context, each)
    return mount !== null && isDockerSocket(mount.source)
  })
  if (item === undefined || context.stack.conversion !== undefined) return
  const deploy = plainOf(valueOf(node, 'deploy'))
  if (JSON.stringify(deploy ?? '').includes('node.')) return
  if (expandVariables(context, textIn(mapIn(node, 'deploy'), 'mode') ?? '').startsWith('global'))
    return reportGlobalSocket(context, item)
  const { on } = context.propose({
    key: 'deploy',
    idSuffix: 'deploy.placement',
    effect: 'changed',
    title: 'The service is placed on managers because it uses the Docker socket',
    reason:
      'The service mounts docker.sock. Only a manager’s socket can list services and nodes. The socket gives root access to the swarm, so avoid exposing this service.',
    hint: 'If the service is an agent that should run on every node, set deploy.mode to global. Swarmdeck does not restrict global services to managers.',
    at: item,
  })
  if (on) addConstraint(node, 'node.role == manager')
}

/**
 * Adds a note for a global service that mounts the Docker socket. Mounting the socket normally constrains a
 * service to managers, but a global service is meant to monitor every node.
 */
function reportGlobalSocket(context: RuleContext, item: unknown): void {
  context.stack.problems.push({
    severity: 'note',
    code: 'adapt.socketOnEveryNode',
    message: `${context.service ?? ''} mounts docker.sock and runs on every node (global mode). Only managers can provide information about services and nodes.`,
    hint: 'If the service needs to list services or nodes, add the constraint “node.role == manager” under deploy.placement.',
    path: `${context.path}.volumes`,
    place: context.stack.locate(item),
  })
}

// Swarm ignores `tmpfs` and `shm_size`, so both become tmpfs mounts under `volumes`.

function adaptMemoryMounts(context: RuleContext): void {
  adaptShmSize(context)
  adaptTmpfs(context)
}

function adaptShmSize(context: RuleContext): void {
  const { node } = context
  if (!hasKey(node, 'shm_size')) return
  const configured = expandVariables(context, textIn(node, 'shm_size') ?? '')
  const bytes = parseBytes(configured)
  const { on } = context.propose({
    key: 'shm_size',
    effect: bytes === null ? 'dropped' : 'changed',
    title:
      bytes === null ? 'shm_size is dropped' : `“shm_size: ${configured}” becomes a tmpfs mount at /dev/shm`,
    reason: 'Swarm does not support shm_size, but a tmpfs mount of the same size has the same effect.',
  })
  if (!on) return
  dropKey(node, 'shm_size')
  if (bytes !== null) addMount(node, '/dev/shm', bytes)
}

function adaptTmpfs(context: RuleContext): void {
  const { node } = context
  if (!hasKey(node, 'tmpfs')) return
  const value = valueOf(node, 'tmpfs')
  const mounts = (isSeq(value) ? value.items : [value]).flatMap((item) => {
    const text = textOf(item) ?? ''
    return text === '' ? [] : [parseTmpfs(context, text)]
  })
  const { on } = context.propose({
    key: 'tmpfs',
    effect: mounts.length === 0 ? 'dropped' : 'changed',
    title:
      mounts.length === 0
        ? 'tmpfs is dropped because it has no path'
        : `The “tmpfs” key becomes a tmpfs mount at ${mounts.map(({ target }) => target).join(', ')}`,
    reason: 'Swarm ignores this key but supports tmpfs mounts under “volumes”.',
  })
  if (!on) return
  dropKey(node, 'tmpfs')
  for (const mount of mounts)
    addMount(
      node,
      mount.target,
      mount.bytes,
      mount.unsupported.length > 0 ? declareTmpfsVolume(context, mount) : null,
    )
}

/** Unlike a tmpfs mount, a tmpfs volume accepts options such as `exec` and `uid`. Returns the volume's key. */
function declareTmpfsVolume(
  { stack, service }: RuleContext,
  { target, bytes, unsupported }: TmpfsMount,
): string {
  const options = ['noexec,nosuid,nodev', ...(bytes === null ? [] : [`size=${bytes}`]), ...unsupported].join()
  // Docker never changes the options of an existing volume, so other options need another name.
  const key = `${service}_tmpfs_${hash('sha256', `${target}:${options}`).slice(0, 8)}`
  setKey(
    ensureMap(stack.root, 'volumes', key),
    'driver_opts',
    mapping({ type: plainScalar('tmpfs'), device: plainScalar('tmpfs'), o: quoted(options) }),
  )
  return key
}

interface TmpfsMount {
  readonly target: string
  /** Null if there is no size limit. */
  readonly bytes: number | null
  /** Options that a stack file cannot express. */
  readonly unsupported: readonly string[]
}

/** Parses a value such as `/run:size=64m,mode=1777`. */
function parseTmpfs(context: RuleContext, text: string): TmpfsMount {
  const [target = '', options = ''] = splitMount(text)
  const configured = expandVariables(context, options)
    .split(',')
    .filter((option) => option !== '')
  const bytes = parseBytes(configured.findLast((option) => option.startsWith('size='))?.slice(5) ?? '')
  // Swarm applies these options to every tmpfs mount anyway.
  const defaultOptions = /^(rw|nosuid|nodev|noexec|mode=0?1777)$/
  const unsupported = configured.filter(
    (option) => !defaultOptions.test(option) && !(bytes !== null && option.startsWith('size=')),
  )
  return { target, bytes, unsupported }
}

/** Adds nothing if `target` is already mounted, because Docker rejects two mounts with the same target. */
function addMount(node: YAMLMap, target: string, bytes: number | null, volume: string | null = null): void {
  const mounts = seqIn(node, 'volumes') ?? list([])
  if (mounts.items.map(targetOf).includes(targetOf(plainScalar(target)))) return
  const mount = mapping({
    type: plainScalar(volume === null ? 'tmpfs' : 'volume'),
    target: plainScalar(target),
  })
  if (volume !== null) {
    setKey(mount, 'source', quoted(volume))
    setKey(mount, 'volume', mapping({ nocopy: plainScalar('true') }))
  } else if (bytes !== null) setKey(mount, 'tmpfs', mapping({ size: plainScalar(String(bytes)) }))
  mounts.items.push(mount)
  setKey(node, 'volumes', mounts)
}
