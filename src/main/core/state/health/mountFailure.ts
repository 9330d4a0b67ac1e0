// Explains why a mount failed. Docker appends the kernel's errno message to its own error message.
import type { MountOutcome } from '#shared/model/data/networkShare.ts'
import { maskMountError } from '#shared/storage/volumeOptions.ts'

export interface MountFailure {
  readonly outcome: MountOutcome
  /** One lowercase clause without a period, as in `the server has no export or folder /srv/web`. */
  readonly cause: string
  /** Null if the error does not name the volume. */
  readonly volume: string | null
  /** True if the node has already mounted the volume, and that mount has a stale file handle. */
  readonly isStale?: boolean
}

interface Cause {
  readonly test: RegExp
  readonly outcome: MountOutcome
  /** Restricts the rule to one share type. */
  readonly only?: 'cifs'
  /** `source` is the export or share. */
  readonly describe: (source: string, server: string, kind: 'nfs' | 'cifs' | 'other') => string
}

export const STALE_HANDLE = /stale (?:nfs )?file handle/i

/** Docker keeps the stale mount if a new task is prepared before the old one has stopped, as in a restart. */
export const STALE_REMEDY =
  'Remount the volume, which stops all of its services and then starts them. Do not restart a service: Docker may then keep the stale mount, and would have to be restarted too.'

/** The first match wins. */
const causes: readonly Cause[] = [
  {
    test: /no such host|could not resolve|error resolving|name or service not known|server misbehaving|lookup .* on /i,
    outcome: 'no-such-server',
    describe: (_, server) => `this node cannot resolve the server name ${server}`,
  },
  {
    test: /permission denied|access denied/i,
    outcome: 'denied',
    describe: (source, server, kind) =>
      kind === 'cifs'
        ? `${server} rejected the credentials or denied access to ${source}`
        : `${server} does not let this node mount ${source}`,
  },
  {
    test: /operation not permitted/i,
    outcome: 'denied',
    describe: (source, server) =>
      `${server} does not permit this node to mount ${source}; some servers require a source port below 1024`,
  },
  {
    test: /no such file or directory|no such device or address/i,
    outcome: 'no-such-export',
    describe: (source, server, kind) =>
      kind === 'other'
        ? `${source} does not exist`
        : `${server} has no ${kind === 'cifs' ? 'share' : 'export'} or folder ${source}${kind === 'nfs' ? ', or does not export it to this node' : ''}`,
  },
  {
    test: /not a directory/i,
    outcome: 'no-such-export',
    describe: (source, server) => `${source} on ${server} is not a directory`,
  },
  {
    test: /connection refused/i,
    outcome: 'refused',
    describe: (_, server, kind) =>
      `${server} refuses the connection: no ${kind === 'cifs' ? 'SMB' : 'NFS'} server is listening there`,
  },
  {
    // The kernel's CIFS client reports this if the server accepts none of the offered SMB versions.
    test: /host is down/i,
    only: 'cifs',
    outcome: 'wrong-version',
    describe: (_, server) =>
      `${server} rejected all offered SMB versions and probably supports only SMB 1: try vers=1.0 in the mount options`,
  },
  {
    test: /no route to host|network is unreachable|host is (?:down|unreachable)/i,
    outcome: 'unreachable',
    describe: (_, server) => `this node has no route to ${server}, or no host has that address`,
  },
  {
    test: /timed? ?out|deadline exceeded/i,
    outcome: 'silent',
    describe: (_, server) => `${server} is not responding: it is down or blocked by a firewall`,
  },
  {
    test: /protocol not supported|protocol version not supported|operation not supported|requested nfs version/i,
    outcome: 'wrong-version',
    describe: (_, server) => `${server} does not support this protocol version`,
  },
  {
    test: /no such device|unknown filesystem type|wrong fs type/i,
    outcome: 'no-client',
    describe: (_, __, kind) =>
      kind === 'other'
        ? 'this node does not support that file system type'
        : `this node has no ${kind === 'cifs' ? 'CIFS' : 'NFS'} client (its kernel lacks the module)`,
  },
  {
    test: /invalid argument|missing device|unrecognized|bad option/i,
    outcome: 'wrong-options',
    describe: () => 'an option is not valid for this kind of share',
  },
  { test: /no space left/i, outcome: 'no-space', describe: (source) => `${source} is full` },
  {
    test: STALE_HANDLE,
    outcome: 'no-such-export',
    describe: (source, server) => `${source} on ${server} was replaced, and must be exported again`,
  },
  {
    test: /input\/output error/i,
    outcome: 'failed',
    describe: (source, server) => `reading ${source} from ${server} failed`,
  },
]

const MOUNT_ERROR =
  /failed to mount local volume|error while mounting volume|VolumeDriver\.Mount|volume driver|populate volume|local volume: mount/i

/**
 * When Docker populates an empty volume, it sets file ownership and permissions. This pattern matches the
 * error that occurs if the file server denies those changes.
 */
const OWNER_CHANGE_REFUSED = /\bl?ch(?:own|mod)\b.*(?:operation not permitted|permission denied)/i

const EXPORT_HELP =
  'Storage ▸ New NFS volume ▸ “No NFS server yet?” has export commands for the current nodes.'

export const isLoginDenied = (error: string): boolean =>
  error.includes('mount //') && parseMountFailure(error)?.outcome === 'denied'

/** Suggests a fix for a mount error. Returns null if there is no specific advice. */
export function mountRemedy(error: string): string | null {
  const { outcome, isStale } = parseMountFailure(error) ?? {}
  const isNfs = error.includes('mount :')
  if (isStale) return STALE_REMEDY
  if (outcome !== undefined && STALE_HANDLE.test(error)) return 'Run “exportfs -ra” on the file server.'
  if (outcome === 'not-writable')
    return 'Select nocopy for the mount in the service’s settings, or add it in the stack file, as in “data:/data:nocopy”. If the image runs chown, also set the service’s user to the owner of the folder. Or export the share with no_root_squash, which also lets Docker copy the image’s files.'
  if (outcome === 'no-such-export')
    return `Check the path, and that the export allows this node. To create a missing folder, test the share under Storage ▸ New volume.${isNfs ? ` ${EXPORT_HELP}` : ''}`
  if (isLoginDenied(error))
    return 'If the password has changed, choose Change location… on the volume’s page, and enter it under Details ▸ Mount options.'
  return outcome === 'denied' && isNfs ? `Add this node to the export. ${EXPORT_HELP}` : null
}

const DENIED_CHOWN = /\b[fl]?ch(?:own|mod|grp)\b.*(?:operation not permitted|permission denied)/i

/** Takes the last output of a crashed service that mounts a share. The result has no final period. */
export const explainDeniedChown = (lines: readonly string[]): string | null =>
  lines.some((line) => DENIED_CHOWN.test(line))
    ? 'The log shows a denied chown or chmod, so the share probably squashes root. Set the service’s user to the owner of its files, or export the share with no_root_squash'
    : null

/** Null if the task error is not about a volume. */
export function parseMountFailure(error: string): MountFailure | null {
  const volume = /\/volumes\/([^/'"\s]+)\/_data/.exec(error)?.[1] ?? null
  if (volume !== null && OWNER_CHANGE_REFUSED.test(error)) {
    const cause = 'the NFS server does not let Docker change file ownership in the volume (root_squash)'
    return { outcome: 'not-writable', cause, volume }
  }
  if (volume !== null && STALE_HANDLE.test(error) && !error.includes('failed to mount local volume'))
    return {
      outcome: 'failed',
      cause: 'its folder was replaced on the file server (stale file handle)',
      volume,
      isStale: true,
    }
  if (!MOUNT_ERROR.test(error)) return null
  const [, device = '', data = ''] =
    /(?:^|: )mount ((?:\/\/|:)?[^\n]*?):\/[^:]*\/volumes\/[^/]+\/_data(?:, (?:flags|data): (.*))?/s.exec(
      error,
    ) ?? []
  const kind = device.startsWith('//') ? 'cifs' : device.startsWith(':') ? 'nfs' : 'other'
  const address = /\baddr=([^,]+?)(?=,|: |$)/.exec(data)?.[1]
  const unresolvedHost = /lookup ([^\s:]+)/.exec(error)?.[1]
  const server = unresolvedHost ?? address ?? (kind === 'cifs' ? (device.split('/')[2] ?? '') : '')
  const source =
    kind === 'nfs' ? device.slice(1) : kind === 'cifs' ? device.split('/').slice(3).join('/') : device
  // Check the end of the message first. The earlier part lists mount options, such as `timeo`, that could
  // match by mistake.
  const tail = data === '' ? error : (/: ([^:]*(?:: [^:]*)?)$/s.exec(data)?.[1] ?? error)
  const candidates = causes.filter(({ only = kind }) => only === kind)
  const found =
    candidates.find(({ test }) => test.test(tail)) ?? candidates.find(({ test }) => test.test(error)) ?? null
  const cause =
    found === null
      ? 'Docker could not mount it'
      : found.describe(source || 'the mount source', server || 'the server', kind)
  return { outcome: found?.outcome ?? 'failed', cause, volume }
}

/** Masks share passwords. Docker's mount errors quote the mount options, which include the password. */
export const withoutMountPasswords = maskMountError
