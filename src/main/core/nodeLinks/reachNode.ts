// Tries the routes to a node in order until one works.
import { AppError, type ErrorCode } from '../../../shared/errors.ts'
import { toAppError } from '../docker/toAppError.ts'
import type { Host } from '../hosts/host.ts'
import { hostAddress } from '../hosts/address.ts'
import { inspectNode, type Finding } from './inspectNode.ts'
import { loginOf, routeOf, type Candidate } from './ways.ts'
import { pause } from '../../../shared/util/pause.ts'

export interface Reached {
  readonly candidate: Candidate
  readonly host: Host
  readonly finding: Finding
}

const silences: readonly ErrorCode[] = [
  'ssh.unreachable',
  'ssh.jumpFailed',
  'ssh.protocol',
  'timeout',
  'link.lost',
  'docker.unreachable',
]
const silent: ReadonlySet<ErrorCode> = new Set(silences)
/** The node was not found on this route, but another route may work. */
const routeFailures: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  ...silences,
  'ssh.hostKeyChanged',
  'nodeLink.otherMachine',
])
/** Authentication failed, but other credentials may work. */
const loginFailures: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'ssh.authFailed',
  'ssh.agentMissing',
  'ssh.keyUnreadable',
  'ssh.keyUnsupported',
  'ssh.passphraseNeeded',
  'ssh.secretNeeded',
])

/** If a route takes longer than this, the next one is tried in parallel. */
const patienceMs = 2500

export interface ReachParts {
  readonly open: (candidate: Candidate) => Host
  /** Closes the host of a candidate that was not chosen. */
  readonly release: (candidate: Candidate, host: Host) => Promise<void>
  /** Whether a candidate has reached the node before. */
  readonly isProven: (candidate: Candidate) => boolean
  readonly onStep: (step: string) => void
  /** Once the user has been prompted, no further routes are started in parallel. */
  readonly hasAsked: () => boolean
}

interface Failure {
  readonly candidate: Candidate
  readonly error: AppError
}

/**
 * Returns the first route that works. If a route is slow, it races against the next ones.
 * @throws AppError the most informative failure (`details.tried` lists all of them), or the signal's reason
 */
export async function reachNode(
  nodeId: string,
  candidates: readonly Candidate[],
  parts: ReachParts,
  signal: AbortSignal,
): Promise<Reached> {
  const queue = [...candidates]
  const underway = new Map<Promise<Reached | null>, string>()
  const deadRoutes = new Set<string>()
  const refusedLogins = new Set<string>()
  const failures: Failure[] = []
  const settled = new AbortController()
  const until = AbortSignal.any([signal, settled.signal])

  const onStep = (step: string): void => {
    if (!until.aborted) parts.onStep(step)
  }

  const attempt = async (candidate: Candidate): Promise<Reached | null> => {
    const host = parts.open(candidate)
    try {
      const finding = await inspectNode(host, nodeId, parts.isProven(candidate), until, onStep)
      if (!until.aborted) {
        settled.abort(new AppError('cancelled', 'Another route was faster.'))
        return { candidate, host, finding }
      }
    } catch (thrown) {
      const error = toAppError(thrown, `Connecting to ${hostAddress(candidate.endpoint)}`)
      if (!until.aborted) failures.push({ candidate, error })
      if (routeFailures.has(error.code)) deadRoutes.add(routeOf(candidate))
      else if (loginFailures.has(error.code)) refusedLogins.add(loginOf(candidate))
      else queue.length = 0 // Other errors, such as an untrusted host key, would affect every route.
    }
    await parts.release(candidate, host)
    return null
  }
  const next = (): Candidate | undefined => {
    const open = queue.filter((each) => !deadRoutes.has(routeOf(each)) && !refusedLogins.has(loginOf(each)))
    const routes = new Set(underway.values())
    const found = open.find((each) => !routes.has(routeOf(each)))
    queue.splice(0, queue.length, ...open.filter((each) => each !== found))
    return found
  }

  for (;;) {
    const candidate = underway.size > 0 && parts.hasAsked() ? undefined : next()
    if (candidate) {
      const trying = attempt(candidate)
      underway.set(trying, routeOf(candidate))
      trying.finally(() => underway.delete(trying)).catch(() => {})
    }
    if (underway.size === 0) break
    const patience = new AbortController()
    const slow = pause(patienceMs, AbortSignal.any([signal, patience.signal])).then(() => null)
    const reached = await Promise.race([...underway.keys(), ...(queue.length > 0 ? [slow] : [])])
    patience.abort()
    if (reached) return reached
    signal.throwIfAborted()
  }
  throw summary(failures)
}

/** Prefers the last error from a host that responded, then the last specific network error, then any last error. */
function summary(failures: readonly Failure[]): AppError {
  const telling =
    failures.findLast(({ error }) => !silent.has(error.code)) ??
    failures.findLast(({ error }) => error.code !== 'timeout' && error.code !== 'link.lost') ??
    failures.at(-1)
  if (!telling)
    return new AppError(
      'nodeLink.none',
      'Swarmdeck could not determine a route to this node from the cluster connection.',
    )
  const tried = failures.map(({ candidate, error }) => ({
    way: candidate.way,
    address: hostAddress(candidate.endpoint),
    code: error.code,
    message: error.message,
  }))
  const { code, message, hint, details } = telling.error
  return new AppError(code, message, { hint, details: { ...details, tried }, cause: telling.error })
}
