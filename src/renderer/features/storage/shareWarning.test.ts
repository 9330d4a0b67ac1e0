import { expect, it } from 'vitest'
import type { MountOutcome, Share, ShareTest } from '#shared/model/data/networkShare.ts'
import { getShareWarning } from './shareWarning.ts'

const share: Share = {
  kind: 'nfs',
  server: '10.0.0.5',
  path: '/srv',
  version: '4',
  readOnly: false,
  retry: 'hard',
  extra: '',
}
const test = (...outcomes: MountOutcome[]): ShareTest => ({
  detail: '',
  ended: true,
  leftBehind: [],
  error: null,
  lines: outcomes.map((outcome, index) => ({
    nodeId: `n${index}`,
    hostname: `node${index + 1}`,
    state: 'done',
    outcome,
    plain: '',
    engine: null,
    writeBytesPerSecond: null,
    latencyMs: null,
  })),
})
const after = (...outcomes: MountOutcome[]): string | null =>
  getShareWarning(share, { testedShare: share, test: test(...outcomes), running: false })

it('has no warning for a working share or during a test', () => {
  expect(after('ok', 'not-tried')).toBeNull()
  expect(getShareWarning(share, { testedShare: null, test: null, running: true })).toBeNull()
})

it('warns if the current settings have not been tested', () => {
  expect(getShareWarning(share, { testedShare: null, test: null, running: false })).toBe(
    'Not tested on the nodes yet',
  )
  const changed = { ...share, path: '/other' }
  expect(getShareWarning(changed, { testedShare: share, test: test('ok'), running: false })).toBe(
    'Not tested on the nodes yet',
  )
})

it('warns about a read-only export', () => {
  expect(after('ok', 'read-only')).toBe('The export is read-only, so services cannot write to it')
})

it('names the nodes on which the share fails', () => {
  expect(after('ok', 'denied')).toBe('The share test failed on node2')
  expect(after('ok', 'denied', 'silent', 'silent')).toBe('The share test failed on 3 nodes')
  expect(after('denied', 'denied')).toBe('The share does not work on any node')
})
