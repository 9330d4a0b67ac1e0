// The warning shown before an untested or failing share is saved or used.
import type { MountOutcome, Share } from '../../../shared/model/share.ts'
import type { ShareTestRun } from './useShareTest.ts'

export const untried = 'Not tested on the nodes yet'

const fit: ReadonlySet<MountOutcome | null> = new Set([
  'ok',
  'read-only',
  'not-writable',
  'not-readable',
  'not-tried',
])

/** Returns null if the form is incomplete, a test is running, or the share works on every node. */
export function unproven(
  share: Share | null,
  { test, tried, running }: Pick<ShareTestRun, 'test' | 'tried' | 'running'>,
): string | null {
  if (share === null || running) return null
  const isThis = tried !== null && JSON.stringify(tried) === JSON.stringify(share)
  if (!isThis || test === null || !test.ended || test.error !== null) return untried
  const bad = test.lines.filter(({ outcome }) => !fit.has(outcome)).map(({ hostname }) => hostname)
  if (bad.length === 0) return null
  if (bad.length === test.lines.length) return 'It does not work on any node'
  return bad.length > 2 ? `It fails on ${bad.length} nodes` : `It fails on ${bad.join(' and ')}`
}
