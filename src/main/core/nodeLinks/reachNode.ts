// Tries the ways to a node one after the other until one leads there.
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

/** Nothing answered there. */
const silences: readonly ErrorCode[] = [
  'ssh.unreachable',
  'ssh.jumpFailed',
  'ssh.protocol',
  'timeout',
  'link.lost',
  'docker.unreachable',
]
const silent: ReadonlySet<ErrorCode> = new Set(silences)
/** The machine was not found there: another route may lead to it. */
const routeFailures: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  ...silences,
  'ssh.hostKeyChanged',
  'nodeLink.otherMachine',
])
/** It was found and refused us: another login may do. */
const loginFailures: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'ssh.authFailed',
  'ssh.agentMissing',
  'ssh.keyUnreadable',
  'ssh.keyUnsupported',
  'ssh.passphraseNeeded',
  'ssh.secretNeeded',
])

/** A way that has not failed by then is not waited for alone: the next one is tried beside it. Milliseconds. */
const patienceMs = 2500

export interface ReachParts {
  readonly open: (candidate: Candidate) => Host
  /** Closes the host of a candidate that is not the one. */
  readonly release: (candidate: Candidate, host: Host) => Promise<void>
  /** Whether a candidate led to the node before. */
  readonly isProven: (candidate: Candidate) => boolean
  readonly onStep: (step: string) => void
  /** Whether the user was asked for a login on the way: another way is not tried beside it then. */
  readonly hasAsked: () => boolean
}

interface Failure {
  readonly candidate: Candidate
  readonly error: AppError
}

/**
 * The first way in their order that leads there; where one is slow, whichever of those begun is first.
 * @throws AppError what kept the most telling way from working (`details.tried` names all); the signal's reason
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
        settled.abort(new AppError('cancelled', 'Another way was faster.'))
        return { candidate, host, finding }
      }
    } catch (thrown) {
      const error = toAppError(thrown, `Reaching ${hostAddress(candidate.endpoint)}`)
      if (!until.aborted) failures.push({ candidate, error })
      if (routeFailures.has(error.code)) deadRoutes.add(routeOf(candidate))
      else if (loginFailures.has(error.code)) refusedLogins.add(loginOf(candidate))
      else queue.length = 0 // such as a host key to be trusted: every way would end there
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

/** The last one that found somebody there, else the last one that says why nobody was, else the last one. */
function summary(failures: readonly Failure[]): AppError {
  const telling =
    failures.findLast(({ error }) => !silent.has(error.code)) ??
    failures.findLast(({ error }) => error.code !== 'timeout' && error.code !== 'link.lost') ??
    failures.at(-1)
  if (!telling)
    return new AppError('nodeLink.none', 'No way to this node can be guessed from this connection.')
  const tried = failures.map(({ candidate, error }) => ({
    way: candidate.way,
    address: hostAddress(candidate.endpoint),
    code: error.code,
    message: error.message,
  }))
  const { code, message, hint, details } = telling.error
  return new AppError(code, message, { hint, details: { ...details, tried }, cause: telling.error })
}
