// Classifies Docker's errors for image pulls and lookups. The two image stores word them differently.
import { optionFix, type Fix } from '#shared/fix.ts'

/** The first match wins. For example, a missing platform is also reported as "not found". */
const FAILURES = [
  {
    kind: 'diskFull',
    pattern: /no space left on device|disk quota exceeded/i,
    cause: 'the disk is full',
    remedy: 'Remove unused images from the node, or enlarge its disk.',
  },
  {
    kind: 'rateLimit',
    pattern: /toomanyrequests|too many requests|pull rate limit/i,
    cause: 'the registry’s pull limit was reached',
    remedy:
      'Wait for the pull limit to reset. For a higher limit, send registry credentials when you deploy.',
  },
  {
    kind: 'platform',
    pattern: /no matching manifest|no match for platform|cannot be used on this platform/i,
    cause: 'it is not built for the node’s platform',
    remedy: 'Use an image that is built for the node’s CPU architecture, or use another node.',
  },
  {
    kind: 'dns',
    pattern: /no such host|: lookup \S+(?: on \S+)?: |name resolution/i,
    cause: 'the registry’s hostname cannot be resolved',
    remedy: 'Check the registry’s hostname and the node’s DNS settings.',
  },
  {
    kind: 'plainHttp',
    pattern: /HTTP response to HTTPS/i,
    cause: 'the registry does not use HTTPS',
    remedy:
      'Enable HTTPS on the registry, or add it to “insecure-registries” in /etc/docker/daemon.json on each node.',
  },
  {
    kind: 'certificate',
    pattern: /x509: |failed to verify certificate/i,
    cause: 'the registry’s certificate is not trusted',
    remedy:
      'Check the registry’s certificate. Save a private CA’s certificate as /etc/docker/certs.d/REGISTRY/ca.crt on each node.',
  },
  {
    kind: 'unreachable',
    pattern:
      /(?:dial|read) tcp|(?:i\/o|handshake) timeout|(?:timeout|deadline) exceeded|: 50[234] |: (?:unexpected )?EOF/i,
    cause: 'the registry is unreachable',
    remedy:
      'Check that the registry is running, and that the node’s firewall and proxy settings allow access.',
  },
  {
    kind: 'denied',
    pattern:
      /(?:^|\s)unauthorized\b|(?:^|: |access |is )denied\b|authentication required|authorization failed|insufficient_scope|no basic auth|incorrect username|failed to authorize.*: 403 /i,
    cause: 'the registry denied access',
    remedy: 'Check the image name. For a private image, send valid registry credentials when you deploy.',
  },
  {
    kind: 'missing',
    pattern:
      /(?:manifest|name) unknown|(?:manifest for|repository) \S+ not found|no such manifest|not known to registry|:\S+: not found/i,
    cause: 'it is not in the registry',
    remedy: 'Check the image name and tag, or push the image.',
  },
] as const

export type PullFailure = Omit<(typeof FAILURES)[number], 'pattern'>

/**
 * Returns undefined if the message names no known cause. Before Engine 29.6, a task reports "No such image"
 * for every failed pull.
 * @param message the error of a pull or lookup. Test a task's error with `isPullFailure` first.
 */
export const classifyPullFailure = (message: string): PullFailure | undefined =>
  FAILURES.find(({ pattern }) => pattern.test(message))

export const needsCredentials = (failure: PullFailure | undefined): boolean =>
  failure?.kind === 'denied' || failure?.kind === 'rateLimit'

export const getPullFixes = (failure: PullFailure | undefined): { fixes?: Fix[] } =>
  needsCredentials(failure) ? { fixes: [optionFix('registryCredentials')] } : {}

/** Whether a request never reached the registry's host, as in a swarm without internet access. */
export const isOffline = (message: string): boolean =>
  classifyPullFailure(message)?.kind === 'dns' ||
  /network is unreachable|no route to host|i\/o timeout|(?:timeout|deadline) exceeded/i.test(message)

const PULL_ERROR_PATTERNS = [
  /no such image|pull access denied|no matching manifest|manifest (?:for|unknown)|repository \S+ not found/i,
  // overlay2 passes on the errors of its HTTP client and of the registry without a prefix.
  /^(?:Get|Head) "?https?:\/\/[^/]+\/v2\/|^(?:toomanyrequests|unauthorized|denied)\b/,
  /^(?:received unexpected HTTP status|error parsing HTTP|image operating system)/,
  /error pulling image|failed to register layer|layer verification failed|GetImageBlob/,
  // The containerd image store.
  /^failed to copy: |failed to (?:resolve reference|extract layer)|error from registry|httpReadSeeker|io\.containerd\.content/,
]

/** Whether a task failed to pull its image. Mounts and log drivers report similar network and disk errors. */
export const isPullFailure = (taskError: string): boolean =>
  PULL_ERROR_PATTERNS.some((pattern) => pattern.test(taskError))
