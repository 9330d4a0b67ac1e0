import { onTestFinished, vi } from 'vitest'
import * as requests from '#core/docker/engineRequest.ts'
import { AppError } from '#shared/errors.ts'

/** Makes image lookups fail until the test ends. The demo engine's tasks still start. */
export function limitDemoPulls(): void {
  const { engineRequest } = requests
  const spy = vi.spyOn(requests, 'engineRequest').mockImplementation(async (engine, request, signal) => {
    if (!request.path.startsWith('/distribution/')) return engineRequest(engine, request, signal)
    throw new AppError('engine.failed', 'toomanyrequests: You have reached your pull rate limit.')
  })
  onTestFinished(() => spy.mockRestore())
}
