// The warning shown before an untested or failing share is saved or used.
import type { MountOutcome, Share } from '#shared/model/data/networkShare.ts'
import type { ShareTestRun } from './useShareTest.ts'

export const untestedWarning = 'Not tested on the nodes yet'

const acceptableOutcomes: ReadonlySet<MountOutcome | null> = new Set([
  'ok',
  'read-only',
  'not-writable',
  'not-readable',
  'not-tried',
])

/** Returns a warning if the network share is untested or failed its test on any node. */
export function getShareWarning(
  share: Share | null,
  { test, testedShare, running }: Pick<ShareTestRun, 'test' | 'testedShare' | 'running'>,
): string | null {
  if (share === null || running) return null
  const isSameShare = testedShare !== null && JSON.stringify(testedShare) === JSON.stringify(share)
  if (!isSameShare || test === null || !test.ended || test.error !== null) return untestedWarning
  const failedNodes = test.lines
    .filter(({ outcome }) => !acceptableOutcomes.has(outcome))
    .map(({ hostname }) => hostname)
  if (failedNodes.length === 0)
    return test.lines.some(({ outcome }) => outcome === 'read-only')
      ? 'The export is read-only, so services cannot write to it'
      : null
  if (failedNodes.length === test.lines.length) return 'The share does not work on any node'
  return failedNodes.length > 2
    ? `The share test failed on ${failedNodes.length} nodes`
    : `The share test failed on ${failedNodes.join(' and ')}`
}
