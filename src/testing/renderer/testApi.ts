import { onTestFinished } from 'vitest'
import { createLiveApi } from '#api/liveApi.ts'
import { liveValue } from '#api/liveValue.ts'
import type { TransportStatus } from '#api/transportStatus.ts'

/** Closes the API after the test. Otherwise, its timers could fire after jsdom is gone. */
export function createTestApi(client: Parameters<typeof createLiveApi>[0]) {
  const api = createLiveApi(client, liveValue<TransportStatus>({ state: 'open' }), () => {})
  onTestFinished(() => api.close())
  return api
}
