// Explains why restic failed. Its output names the user's files and the bucket, so messages never quote it.
import { AppError } from '#shared/errors.ts'
import { describeFileFailure } from '../../storage/index.ts'
import { unreadableError } from '../readErrors.ts'
import { describeUsageCap } from '../storage/usageCap.ts'

export interface ResticFailure {
  /** Null if Swarmdeck stopped restic because its retries kept failing. */
  readonly code: number | null
  readonly stderr: string
}

interface Subject {
  readonly destination: string
  readonly node: string
}

const EXIT_UNREADABLE_FILES = 3
export const EXIT_NO_REPOSITORY = 10
const EXIT_LOCKED = 11
const EXIT_NO_KEY = 12
const EXIT_KILLED = 137

const FULL = /StorageFull|QuotaExceeded|Insufficient ?Storage|minimum free drive/i
const DENIED =
  /Access ?Denied|not authorized to perform|403 Forbidden|InvalidAccessKeyId|SignatureDoesNotMatch|request signature/i
const CLOCK = /RequestTimeTooSkewed|difference between the request time/i
const UNTRUSTED = /x509: /
const UNREACHABLE = /dial tcp|read tcp|write tcp|TLS handshake timeout|Internal ?Error|Service ?Unavailable/i
const DAMAGED = new RegExp(
  [
    'repository contains errors',
    'ciphertext verification failed',
    'not found in (?:repository|index)',
    'key does not exist',
    'invalid data returned',
    'wrong data returned',
    'file is too short',
    'range is not satisfiable',
    'packs from index missing',
    'config or key .* is damaged',
    'failed to find snapshot',
  ].join('|'),
  'i',
)

const TURN_OFF = 'or turn off incremental backups for this destination'

/**
 * `backup.damaged` and `backup.notFound` mean that the stored data is at fault, and mark a tested backup as
 * failed. Problems of the network or the node therefore take precedence.
 */
export function toResticError({ code, stderr }: ResticFailure, { destination, node }: Subject): AppError {
  const refused = (message: string, hint: string): AppError =>
    new AppError('backup.destinationRefused', message, { hint })
  if (code === EXIT_LOCKED)
    return refused(
      `Another restic process has locked this data at ${destination}.`,
      'Try again later. The lock of a process that has ended expires after 30 minutes.',
    )
  if (code === EXIT_UNREADABLE_FILES) return unreadableError(`on ${node}`, stderr.split('\n'))
  const cap = describeUsageCap(stderr, destination)
  if (cap?.isStorage) return new AppError('backup.destinationFull', cap.message, { hint: cap.hint })
  if (cap !== null) return refused(cap.message, cap.hint)
  if (code === EXIT_NO_REPOSITORY)
    return new AppError('backup.notFound', `The backup’s repository is no longer at ${destination}.`)
  if (code === EXIT_KILLED)
    return new AppError('operation.failed', `restic was killed on ${node}, possibly for lack of memory.`, {
      hint: `Free up memory on the node, ${TURN_OFF}.`,
    })
  if (FULL.test(stderr))
    return new AppError('backup.destinationFull', `There is no space left at ${destination}.`)
  if (CLOCK.test(stderr))
    return refused(
      `The clocks of ${node} and ${destination} differ too much.`,
      `Correct the clock on ${node}.`,
    )
  // restic starts with a HEAD request. Its response has no message, so a cap looks like any other denial.
  if (DENIED.test(stderr))
    return refused(
      `${destination} denied a request from ${node}.`,
      'The access key needs to list, read, write and delete, also from the nodes’ addresses. On Backblaze B2, also check the account’s daily caps.',
    )
  if (UNTRUSTED.test(stderr))
    return refused(
      `restic on ${node} does not trust the certificate of ${destination}.`,
      `Use a certificate from a public authority, ${TURN_OFF}.`,
    )
  if (code === null || UNREACHABLE.test(stderr))
    return refused(
      `${node} cannot reach ${destination}, or the storage rejects its requests.`,
      `Check the storage and the node’s firewall and DNS, ${TURN_OFF}.`,
    )
  if (code === EXIT_NO_KEY || DAMAGED.test(stderr))
    return new AppError('backup.damaged', `The backup’s data at ${destination} is damaged or incomplete.`, {
      hint: 'Check that no lifecycle rule deletes objects from the bucket.',
    })
  return new AppError(
    'operation.failed',
    `restic failed on ${node}: ${describeFileFailure({ status: code, output: stderr })}.`,
  )
}

/** The first request shows whether the node reaches the storage at all. */
const MAX_FIRST_REQUEST_RETRIES = 4
const MAX_RETRY_MS = 45_000

/**
 * restic retries a failed request for 15 minutes, while services may be paused. The returned function takes each
 * line of restic's stderr, and returns true when it is time to give up.
 */
export function createRetryLimit(now: () => number = Date.now): (line: string) => boolean {
  let firstRequestRetries = 0
  let failingSince: number | null = null
  return (line) => {
    if (line.includes('operation successful after')) failingSince = null
    if (!line.includes('returned error, retrying')) return false
    failingSince ??= now()
    if (line.startsWith('Stat(<config')) firstRequestRetries += 1
    return firstRequestRetries >= MAX_FIRST_REQUEST_RETRIES || now() - failingSince > MAX_RETRY_MS
  }
}
