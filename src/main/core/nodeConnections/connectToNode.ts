// Connects to a node by trying each route, such as direct SSH or SSH through a manager, until one works.
import { AppError, type ErrorCode } from '#shared/errors.ts'
import { toAppError } from '../docker/toAppError.ts'
import type { Host } from '../hosts/host.ts'
import { hostAddress } from '../hosts/address.ts'
import { Semaphore } from '../jobs/semaphore.ts'
import { inspectNode, type InspectOptions, type NodeInspection } from './inspectNode.ts'
import { getCredentialsKey, getRouteKey, type RouteCandidate } from './routeCandidates.ts'
import { pause } from '#shared/util/pause.ts'

export interface ReachedNode {
  readonly candidate: RouteCandidate
  readonly host: Host
  readonly finding: NodeInspection
}

const noResponseCodes: readonly ErrorCode[] = [
  'ssh.unreachable',
  'ssh.jumpFailed',
  'ssh.protocol',
  'timeout',
  'link.lost',
  'docker.unreachable',
]
const noResponseFailures: ReadonlySet<ErrorCode> = new Set(noResponseCodes)
/** After these errors, the node may still be reachable through different hosts or ports. */
const routeFailures: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  ...noResponseCodes,
  'ssh.hostKeyChanged',
  'nodeLink.otherMachine',
])
/** After these authentication errors, other credentials may still work. */
const authFailures: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'ssh.authFailed',
  'ssh.agentMissing',
  'ssh.keyUnreadable',
  'ssh.keyUnsupported',
  'ssh.passphraseNeeded',
  'ssh.secretNeeded',
])

/** If a connection attempt takes longer than this, the next attempt starts in parallel. */
const NEXT_ROUTE_DELAY_MS = 2500

export interface ReachNodeDeps extends InspectOptions {
  readonly open: (candidate: RouteCandidate) => Host
  /** Closes the `Host` connection if its attempt failed or another attempt was faster. */
  readonly release: (candidate: RouteCandidate, host: Host) => Promise<void>
  /** Whether this connection method has reached the node before. */
  readonly isVerified: (candidate: RouteCandidate) => boolean
  readonly onStep: (step: string) => void
  /**
   * Returns true once the user has been shown a login prompt. No more parallel attempts start after that,
   * because each could show another prompt.
   */
  readonly hasPrompted: () => boolean
}

interface Failure {
  readonly candidate: RouteCandidate
  readonly error: AppError
}

/**
 * Returns the first route that works. If a route is slow, the next routes are tried in parallel.
 * @throws AppError the most informative error if all routes fail. Its `details.tried` lists every failure. If
 * `signal` aborts, the abort reason is thrown.
 */
export async function connectToNode(
  nodeId: string,
  candidates: readonly RouteCandidate[],
  deps: ReachNodeDeps,
  signal: AbortSignal,
): Promise<ReachedNode> {
  const queue = [...candidates]
  const pending = new Map<Promise<ReachedNode | null>, string>()
  const deadRoutes = new Set<string>()
  const rejectedCredentials = new Set<string>()
  const failures: Failure[] = []
  /** A parallel route would ask the SSH agent again. */
  const waitingForAgent = new Set<Host>()
  /** Routes log in in parallel, but look for Docker in turn, so that sudo refuses only once. */
  const inspections = new Semaphore(1)
  const raceController = new AbortController()
  const attemptSignal = AbortSignal.any([signal, raceController.signal])

  const onStep = (step: string): void => {
    if (!attemptSignal.aborted) deps.onStep(step)
  }

  const attempt = async (candidate: RouteCandidate): Promise<ReachedNode | null> => {
    const host = deps.open(candidate)
    const unsubscribe = host.onLoginStep?.((step, wait) => {
      if (wait === 'agent') waitingForAgent.add(host)
      if (wait) onStep(step)
    })
    let endTurn = (): void => {}
    try {
      if (host.overSsh === true) {
        onStep(`Connecting to ${host.address}`)
        await host.shell(attemptSignal)
        endTurn = await inspections.acquire(attemptSignal)
        const refused = failures.find(({ error }) => error.details?.['isSudoRefused'] === true)
        if (refused) throw refused.error
      }
      const inspection = await inspectNode(
        host,
        nodeId,
        deps.isVerified(candidate),
        attemptSignal,
        onStep,
        deps,
      )
      if (!attemptSignal.aborted) {
        raceController.abort(new AppError('cancelled', 'Another route was faster.'))
        return { candidate, host, finding: inspection }
      }
    } catch (thrown) {
      const error = toAppError(thrown, `Connecting to ${hostAddress(candidate.endpoint)}`)
      if (!attemptSignal.aborted) failures.push({ candidate, error })
      if (routeFailures.has(error.code)) deadRoutes.add(getRouteKey(candidate))
      else if (authFailures.has(error.code) && !error.details?.['notApproved'])
        rejectedCredentials.add(getCredentialsKey(candidate))
      else queue.length = 0 // Other errors, such as an untrusted host key, would affect every route.
    } finally {
      endTurn()
      unsubscribe?.()
      waitingForAgent.delete(host)
    }
    await deps.release(candidate, host)
    return null
  }
  const next = (): RouteCandidate | undefined => {
    const open = queue.filter(
      (each) => !deadRoutes.has(getRouteKey(each)) && !rejectedCredentials.has(getCredentialsKey(each)),
    )
    const routes = new Set(pending.values())
    const found = open.find((each) => !routes.has(getRouteKey(each)))
    queue.splice(0, queue.length, ...open.filter((each) => each !== found))
    return found
  }

  for (;;) {
    const candidate =
      pending.size > 0 && (deps.hasPrompted() || waitingForAgent.size > 0) ? undefined : next()
    if (candidate) {
      const pendingAttempt = attempt(candidate)
      pending.set(pendingAttempt, getRouteKey(candidate))
      pendingAttempt.finally(() => pending.delete(pendingAttempt)).catch(() => {})
    }
    if (pending.size === 0) break
    const delay = new AbortController()
    const delayElapsed = pause(NEXT_ROUTE_DELAY_MS, AbortSignal.any([signal, delay.signal])).then(() => null)
    const reached = await Promise.race([...pending.keys(), ...(queue.length > 0 ? [delayElapsed] : [])])
    delay.abort()
    if (reached) return reached
    signal.throwIfAborted()
  }
  throw summarizeFailures(failures)
}

/**
 * Picks the error to show. An error from a host that responded is the most useful, followed by a specific
 * network error. Otherwise, the last error is used. A missing key file must not hide a refused login, or
 * background work would repeat that login.
 */
function summarizeFailures(failures: readonly Failure[]): AppError {
  const mostInformative =
    failures.findLast(
      ({ error }) => !noResponseFailures.has(error.code) && error.code !== 'ssh.keyUnreadable',
    ) ??
    failures.findLast(({ error }) => !noResponseFailures.has(error.code)) ??
    failures.findLast(({ error }) => error.code !== 'timeout' && error.code !== 'link.lost') ??
    failures.at(-1)
  if (!mostInformative)
    return new AppError(
      'nodeLink.none',
      'The cluster’s connection settings do not provide a route to this node.',
    )
  const tried = failures.map(({ candidate, error }) => ({
    way: candidate.way,
    address: hostAddress(candidate.endpoint),
    code: error.code,
    message: error.message,
  }))
  // If two routes see the same changed key, they lead to one server, so advice about jump hosts would mislead.
  const { code: lastCode, details: lastDetails } = mostInformative.error
  const hasSameKey = ({ error }: Failure): boolean =>
    error.code === lastCode && error.details?.['fingerprint'] === lastDetails?.['fingerprint']
  const { error: cause } = (lastCode === 'ssh.hostKeyChanged' && failures.find(hasSameKey)) || mostInformative
  const { code, message, hint, fixes, details } = cause
  return new AppError(code, message, {
    hint,
    fixes,
    details: { ...details, tried },
    cause,
  })
}
