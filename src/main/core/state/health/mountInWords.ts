// Why a mount failed, in plain words: what the kernel says comes through the engine as one errno text at the end.
import type { MountOutcome } from '../../../../shared/model/share.ts'
import { maskedMessage } from '../../../../shared/storage/volumeOptions.ts'

export interface MountFailure {
  readonly outcome: MountOutcome
  /** One clause without a capital and without a full stop, as in `the server has no export or folder /srv/web`. */
  readonly cause: string
  /** The volume's name, where the engine names it. */
  readonly volume: string | null
}

interface Cause {
  readonly test: RegExp
  readonly outcome: MountOutcome
  /** Where the text means this only of one kind. */
  readonly only?: 'cifs'
  /** `what` is the export or share, `server` its server. */
  readonly words: (what: string, server: string, kind: 'nfs' | 'cifs' | 'other') => string
}

/** The first that fits counts. */
const causes: readonly Cause[] = [
  {
    test: /no such host|could not resolve|error resolving|name or service not known|server misbehaving|lookup .* on /i,
    outcome: 'no-such-server',
    words: (_, server) => `the server’s name ${server} is not known on this node`,
  },
  {
    test: /permission denied|access denied/i,
    outcome: 'denied',
    words: (what, server, kind) =>
      kind === 'cifs'
        ? `${server} refuses the login, or its right to ${what}`
        : `${server} does not let this node mount ${what}`,
  },
  {
    test: /operation not permitted/i,
    outcome: 'denied',
    words: (what, server) =>
      `${server} does not permit this node to mount ${what}; some servers want a port under 1024`,
  },
  {
    test: /no such file or directory|no such device or address/i,
    outcome: 'no-such-export',
    words: (what, server, kind) =>
      kind === 'other'
        ? `${what} does not exist`
        : `${server} has no ${kind === 'cifs' ? 'share' : 'export'} or folder ${what}`,
  },
  {
    test: /not a directory/i,
    outcome: 'no-such-export',
    words: (what, server) => `${what} on ${server} is not a directory`,
  },
  {
    test: /connection refused/i,
    outcome: 'refused',
    words: (_, server, kind) =>
      `${server} refuses the connection: no ${kind === 'cifs' ? 'SMB' : 'NFS'} server listens there`,
  },
  {
    // What the kernel’s client says where none of the versions that it offers is answered.
    test: /host is down/i,
    only: 'cifs',
    outcome: 'wrong-version',
    words: (_, server) =>
      `${server} speaks no SMB version that was offered, mostly because it knows SMB 1 only: try vers=1.0 under Further options`,
  },
  {
    test: /no route to host|network is unreachable|host is (?:down|unreachable)/i,
    outcome: 'unreachable',
    words: (_, server) => `this node has no route to ${server}, or nothing is there`,
  },
  {
    test: /timed? ?out|deadline exceeded/i,
    outcome: 'silent',
    words: (_, server) => `${server} does not answer: a firewall between, or the machine is off`,
  },
  {
    test: /protocol not supported|protocol version not supported|operation not supported|requested nfs version/i,
    outcome: 'wrong-version',
    words: (_, server) => `${server} does not speak this version`,
  },
  {
    test: /no such device|unknown filesystem type|wrong fs type/i,
    outcome: 'no-client',
    words: (_, __, kind) =>
      kind === 'other'
        ? 'this node’s system does not know that kind of file system'
        : `this node’s system has no ${kind === 'cifs' ? 'CIFS' : 'NFS'} client (its kernel lacks the module)`,
  },
  {
    test: /invalid argument|missing device|unrecognized|bad option/i,
    outcome: 'wrong-options',
    words: () => 'an option is not valid for this kind of share',
  },
  { test: /no space left/i, outcome: 'no-space', words: (what) => `${what} is full` },
  {
    test: /stale (?:nfs )?file handle/i,
    outcome: 'no-such-export',
    words: (what, server) => `${what} on ${server} was replaced: the server no longer knows it`,
  },
  {
    test: /input\/output error/i,
    outcome: 'failed',
    words: (what, server) => `reading ${what} from ${server} fails`,
  },
]

const mountText =
  /failed to mount local volume|error while mounting volume|VolumeDriver\.Mount|volume driver|populate volume|local volume: mount/i

/** Docker copies the image's files into an empty volume, with their owners and modes. */
const OWNER_CHANGE_REFUSED = /\bl?ch(?:own|mod)\b.*(?:operation not permitted|permission denied)/i

/** Null if there is no advice beyond the cause. */
export function mountRemedy(error: string): string | null {
  const outcome = mountFailure(error)?.outcome
  if (outcome === 'not-writable')
    return 'Mount the volume with nocopy (volume: { nocopy: true } in a stack file), or export the share with no_root_squash.'
  if (outcome === 'no-such-export')
    return 'Check the path. If only a folder is missing, test the share under Storage ▸ New volume, which offers to create it.'
  return null
}

/** What the engine said in a task’s error, or null where that is about no volume. */
export function mountFailure(error: string): MountFailure | null {
  const volume = /\/volumes\/([^/'"\s]+)\/_data/.exec(error)?.[1] ?? null
  if (volume !== null && OWNER_CHANGE_REFUSED.test(error)) {
    const cause = 'the server does not let Docker set the owner of the image’s files in it (root_squash)'
    return { outcome: 'not-writable', cause, volume }
  }
  if (!mountText.test(error)) return null
  const [, device = '', data = ''] =
    /(?:^|: )mount ((?:\/\/|:)?[^\n]*?):\/[^:]*\/volumes\/[^/]+\/_data(?:, (?:flags|data): (.*))?/s.exec(
      error,
    ) ?? []
  const kind = device.startsWith('//') ? 'cifs' : device.startsWith(':') ? 'nfs' : 'other'
  const address = /\baddr=([^,]+?)(?=,|: |$)/.exec(data)?.[1]
  const unknown = /lookup ([^\s:]+)/.exec(error)?.[1]
  const server = unknown ?? address ?? (kind === 'cifs' ? (device.split('/')[2] ?? '') : '')
  const what =
    kind === 'nfs' ? device.slice(1) : kind === 'cifs' ? device.split('/').slice(3).join('/') : device
  // The options come before the cause in the text, and `timeo` or `soft` in them are no cause.
  const tail = data === '' ? error : (/: ([^:]*(?:: [^:]*)?)$/s.exec(data)?.[1] ?? error)
  const possible = causes.filter(({ only = kind }) => only === kind)
  const found =
    possible.find(({ test }) => test.test(tail)) ?? possible.find(({ test }) => test.test(error)) ?? null
  const cause =
    found === null
      ? 'the engine could not mount it'
      : found.words(what || 'what it is made of', server || 'the server', kind)
  return { outcome: found?.outcome ?? 'failed', cause, volume }
}

/** Engines repeat the mount options, including the password, in their errors. */
export const withoutMountPasswords = maskedMessage
