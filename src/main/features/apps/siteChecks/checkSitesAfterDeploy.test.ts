import { expect, onTestFinished, test, vi } from 'vitest'
import { sampleService, sampleState } from '../../../../testing/state/samples.ts'
import type { StepStatus } from '../../../core/actions/acceptedAction.ts'
import { withSiteGuard } from '../../../core/actions/siteCheckAfterDeploy.ts'
import { guardDeploy, type RollBack } from './checkSitesAfterDeploy.ts'
import { listSites } from './listSites.ts'

const { signal } = new AbortController()
const services = [sampleService({ labels: { 'swarmdeck.check': 'http://a.test' } })]
const sites = () => listSites(sampleState({ services }).services)

async function* converge(): AsyncGenerator<Pick<StepStatus, 'state' | 'detail' | 'log'>> {
  yield { state: 'converged', detail: 'Updated', log: [] }
}

/**
 * @param codes the site's HTTP status for each check. The first check runs before the deploy. The last status
 * repeats for all further checks.
 */
async function deploy(codes: (number | null)[], rollBack?: RollBack) {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const readStatus = async () => (codes.length > 1 ? codes.shift() : codes[0]) ?? null
  const guard = await guardDeploy(
    { sites, readStatus, prepareRollback: rollBack ? async () => rollBack : null },
    signal,
  )
  const readResult = async () => {
    for await (const status of withSiteGuard(converge(), guard, signal))
      if (status.state !== 'running') return status
    return undefined
  }
  const result = guard && readResult()
  await vi.runAllTimersAsync()
  return result
}

test('fails a manual deploy, even if an old task responds first', async () => {
  expect(await deploy([200, 200, 500])).toMatchObject({ state: 'failed' })
})

test('does not blame a deploy for an earlier failure, a slow start or a lost connection', async () => {
  expect(await deploy([500])).toBeUndefined()
  expect(await deploy([200, ...Array.from({ length: 40 }, () => 502), 200])).toMatchObject({
    state: 'converged',
    detail: 'Updated',
  })
  expect(await deploy([200, null])).toMatchObject({
    state: 'converged',
    detail: 'Updated. Could not verify http://a.test',
  })
})

test('reports a rollback that did not help or did not complete', async () => {
  expect((await deploy([200, 500], async () => ['web']))?.detail).toMatch(/Rolled back web, but/)
  expect(await deploy([200, 500], () => Promise.reject(new Error('web was changed.')))).toMatchObject({
    state: 'failed',
    detail: expect.stringMatching(/did not complete: web was changed$/),
  })
})
