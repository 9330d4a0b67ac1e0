import { describe, expect, it } from 'vitest'
import { sampleNetwork, sampleService } from '#testing/shared/samples.ts'
import { service } from '#testing/renderer/apiFixtures.ts'
import { stackRows, toStackRow } from './stackRows.ts'
import { stackStatus } from './stackStatus.ts'

describe('stackRows', () => {
  it('groups services by stack, leaves jobs out of the task totals, and uses the worst service status', () => {
    const [auth, shop] = stackRows(
      [
        service({
          id: '1',
          name: 'shop_web',
          stack: 'shop',
          running: 2,
          desired: 2,
          updatedAt: '2026-01-02',
        }),
        service({ id: '2', name: 'shop_db', stack: 'shop', running: 0, desired: 1, health: 'degraded' }),
        service({ id: 'job', stack: 'shop', running: 0, desired: 5, mode: { kind: 'global-job' } }),
        service({ id: '3', name: 'auth_api', stack: 'auth' }),
        service({ id: '4', name: 'lonely', stack: null }),
      ],
      [],
    )
    expect(auth?.name).toBe('auth')
    expect(shop).toMatchObject({ name: 'shop', running: 2, desired: 3, health: 'degraded', isDown: true })
    expect(shop && stackStatus(shop).word).toBe('Partly down')
    expect(shop && stackStatus({ ...shop, running: 0 }).word).toBe('Down')
  })
  it('includes a stack that has only networks left', () => {
    const network = sampleNetwork({ stack: 'shop' })
    expect(stackRows([], [network])).toMatchObject([{ name: 'shop', health: 'stopped' }])
  })
})

it('does not call a stack down because its migration failed', () => {
  const migrate = sampleService({
    stack: 'shop',
    health: 'degraded',
    running: 0,
    restart: 'none',
    labels: { 'swarmdeck.run-once': 'true' },
  })
  const [shop] = stackRows([migrate, sampleService({ stack: 'shop' })], [])
  expect(shop && stackStatus(shop).word).toBe('Degraded')
})

it('calls a failed job failed, as its page does', () => {
  const reason = { plain: 'Exited with code 2', engine: null, final: true } as const
  const job = sampleService({ mode: { kind: 'global-job' }, health: 'degraded', running: 0, reason })
  expect(stackStatus(toStackRow('report', [job], [])).word).toBe('Failed')
  expect(stackStatus(toStackRow('shop', [job, sampleService()], [])).word).toBe('Degraded')
})
