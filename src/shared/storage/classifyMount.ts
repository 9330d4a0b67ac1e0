// Decides whether a mount holds data, and whether that data stays behind if a task moves to another node.
import { boundFolderOf, cleanPath, isHostPath, isInFolder } from './hostPaths.ts'
import { volumeKind } from './shareOptions.ts'

/**
 * - `local`: data that exists only on the task's node.
 * - `shared`: data that is the same on every node.
 * - `disposable`: data that may be lost.
 * - `system`: not data. It is never backed up, moved or restored.
 */
export type MountClass = 'local' | 'shared' | 'disposable' | 'system'

export interface MountFacts {
  /** Docker's mount type, such as `volume` or `bind`. */
  readonly type: string
  /** A volume name or a host path. Empty for an anonymous volume. */
  readonly source: string
  readonly target: string
  /** The volume's driver and options, from the service spec or from the node. */
  readonly driver?: string | undefined
  readonly options?: Readonly<Record<string, string>> | undefined
}

/** What a node reports about a host path. */
export interface HostPathInfo {
  /** `special` is a socket, device or pipe. `unknown` means that the path could not be read. */
  readonly kind: 'folder' | 'file' | 'special' | 'missing' | 'unknown'
  /** The path without symbolic links. */
  readonly realPath: string
  /** The type as in /proc/mounts, such as `ext4` or `nfs4`. Null if it is unknown. */
  readonly fileSystem: string | null
  /** True if the folder is known not to be empty. Read only on request. */
  readonly hasContent?: boolean
  /** Set if /etc/fstab has a file system at or above the path that is not mounted. */
  readonly unmounted?: { readonly point: string; readonly type: string }
  /** The mount points in /etc/fstab that are inside the folder, and are not mounted. */
  readonly unmountedInside?: readonly string[]
  /** True if a container still uses the folder that the path's mount hides. Read only on request. */
  readonly isHiddenInUse?: boolean
  /** `owner` is `UID:GID`, and `mode` is octal. */
  readonly attributes?: { readonly owner: string; readonly mode: string }
}

/** Apart from a SQLite database, a single file is usually configuration that was mounted without `:ro`. */
export const isConfigFile = (info: HostPathInfo | undefined): boolean =>
  info?.kind === 'file' && !/\.(?:db|sqlite3?)$/i.test(info.realPath)

export const isNetworkFileSystem = (type: string | null | undefined): boolean =>
  /^(?:nfs4?|cifs|smb3|ceph|glusterfs|fuse\.(?:ceph|ceph-fuse|glusterfs))$/.test(type ?? '')

/** FUSE file systems that pool or encrypt local disks. `fuseblk` always has a block device. */
const LOCAL_FUSE = /^fuse\.(?:mergerfs|shfs|unionfs(?:-fuse)?|gocryptfs|encfs)$/

/** Whether this file system type can be either local or shared. Such a path is classified as local. */
export const isAmbiguousFileSystem = (type: string | null | undefined): boolean =>
  /^(?:virtiofs|fuse(?:\..+)?)$/.test(type ?? '') &&
  !LOCAL_FUSE.test(type ?? '') &&
  !isNetworkFileSystem(type)

/** Whether one node's report is likely to apply to a node that cannot be inspected. */
export const suggestsShare = (info: HostPathInfo | undefined): boolean =>
  info?.kind !== 'missing' &&
  (isNetworkFileSystem(info?.fileSystem) || isAmbiguousFileSystem(info?.fileSystem))

export const MEMORY_FILE_SYSTEM = /^(?:tmpfs|ramfs|devtmpfs|proc|sysfs)$/

/** These paths, everything in them, and the folders that contain them belong to the system. */
const SYSTEM_PATHS = [
  ...['bin', 'boot', 'dev', 'lib', 'lib64', 'proc', 'run', 'sbin', 'snap', 'sys'].map((name) => `/${name}`),
  ...['bin', 'include', 'lib', 'lib64', 'libexec', 'sbin', 'share/ca-certificates', 'share/zoneinfo'].map(
    (name) => `/usr/${name}`,
  ),
  ...['bin', 'lib', 'sbin'].map((name) => `/usr/local/${name}`),
  ...['lib/containerd', 'lib/dbus', 'lib/docker', 'lock', 'log', 'run', 'snap/docker'].map(
    (name) => `/var/${name}`,
  ),
  ...`ca-certificates containerd docker/certs.d docker/daemon.json fstab
    group gshadow hostname hosts localtime machine-id mtab nsswitch.conf
    os-release pam.d passwd pki/ca-trust pki/tls/certs/ca-bundle.crt resolv.conf shadow ssh
    ssl/certs/ca-certificates.crt sudoers sudoers.d systemd timezone`
    .split(/\s+/)
    .map((name) => `/etc/${name}`),
  '/root/.ssh',
]

export const isSystemPath = (path: string): boolean =>
  /\.sock(?:et)?$|^\/(?:home|tmp|var\/tmp)$|^\/home\/[^/]+\/\.ssh(?:\/|$)/.test(path) ||
  SYSTEM_PATHS.some((system) => isInFolder(path, system) || isInFolder(system, path))

/** A folder that a service keeps its logs in. It is a system path, but a restore may create it empty. */
export const isLogFolder = (path: string): boolean => path.startsWith('/var/log/')

/** Whether a path in a container usually has caches, logs or temporary files. Use it only for anonymous volumes. */
export const isCacheTarget = (target: string): boolean =>
  /^(?:\/var)?\/run(?:\/|$)|[/._-](?:caches?|te?mp|logs?|node_modules|venv)(?:\/|$)/i.test(target)

/** The paths in the service's label `swarmdeck.data.shared` or `swarmdeck.data.disposable`. */
export function listMarked(labels: Readonly<Record<string, unknown>>, mark: MountClass): string[] {
  const targets = labels[`swarmdeck.data.${mark}`]
  if (typeof targets !== 'string') return []
  return targets.split(',').flatMap((each) => (each.trim() === '' ? [] : cleanPath(each.trim())))
}

export const isMarked = (
  labels: Readonly<Record<string, unknown>>,
  mark: MountClass,
  target: string,
): boolean => listMarked(labels, mark).includes(cleanPath(target))

/** The host path of a bind mount, or of a volume that binds a folder. Null for any other mount. */
export function hostPathOf({ type, source, driver, options = {} }: MountFacts): string | null {
  if (type === 'bind') return isHostPath(source) ? cleanPath(source) : source
  return type === 'volume' ? boundFolderOf(driver || 'local', options) : null
}

/**
 * @param labels the service's labels
 * @param onNode what the node reports about the mount's host path. Without it, a host path counts as local.
 */
export function classifyMount(
  mount: MountFacts,
  labels: Readonly<Record<string, unknown>> = {},
  onNode?: HostPathInfo,
): MountClass {
  const { type, source, target, driver, options = {} } = mount
  const kind = volumeKind(driver || 'local', options)
  const path = hostPathOf(mount)
  if (!['volume', 'bind', 'cluster'].includes(type) || kind === 'tmpfs') return 'system'
  if (path !== null && (isSystemPath(path) || (onNode !== undefined && isSystemOnNode(onNode))))
    return 'system'
  if (source === '' || isMarked(labels, 'disposable', target)) return 'disposable'
  const isShared =
    type === 'cluster' ||
    (driver || 'local') !== 'local' ||
    kind === 'nfs' ||
    kind === 'cifs' ||
    isMarked(labels, 'shared', target) ||
    (path !== null && isNetworkFileSystem(onNode?.fileSystem))
  return isShared ? 'shared' : 'local'
}

const SYSTEM_LOGS =
  /^\/var\/log\/(?:(?:apt|audit|containers|installer|journal|pods|private)(?:\/|$)|(?:(?:auth|daemon|dpkg|kern|mail|ufw)\.log|[bw]tmp|cron|dmesg|lastlog|messages|secure|syslog)(?:$|[.-]\d))/

/** Whether the mount's files may be opened. That includes a service's logs, although they do not count as data. */
export function isBrowsable(mount: MountFacts, onNode?: HostPathInfo): boolean {
  const path = hostPathOf(mount)
  if (path === null) return classifyMount(mount) !== 'system'
  const isRefused = (each: string) => (isLogFolder(each) ? SYSTEM_LOGS.test(each) : isSystemPath(each))
  return !isRefused(path) && (onNode === undefined || !isSystemOnNode(onNode, isRefused))
}

const isSystemOnNode = ({ kind, realPath, fileSystem }: HostPathInfo, isRefused = isSystemPath): boolean =>
  kind === 'special' ||
  isRefused(realPath) ||
  (kind !== 'missing' && MEMORY_FILE_SYSTEM.test(fileSystem ?? ''))
