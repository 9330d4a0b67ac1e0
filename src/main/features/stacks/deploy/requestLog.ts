// Tracks a deploy's requests, so that a failure can report which of them were applied.
import { AppError } from '#shared/errors.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { StepTools } from '#core/actions/acceptedAction.ts'
import { formatList } from '#core/actions/previewText.ts'
import { retryRequest } from '#core/actions/retryRequest.ts'
import type { Outcome, Step, StepProgress } from '#core/actions/steps.ts'
import type { Engine } from '#core/docker/engine.ts'
import { CONNECTION_TIMEOUT_MS } from '#core/jobs/timeouts.ts'

/** Enough for 1 GiB at 1 Mbit/s. */
const TRANSFER_TIMEOUT_MS = 3 * 60 * 60_000

export const stoppedBeforeResponse: Outcome = {
  state: 'stopped',
  step: { state: 'failed', detail: 'Stopped before Docker responded; the change may have been applied' },
}

/** `unknown` means that the response was lost and the request was not retried. */
type RequestStatus = 'notStarted' | 'refused' | 'accepted' | 'unknown'

class TrackedRequest {
  readonly title: string
  readonly service: string | undefined
  status: RequestStatus = 'notStarted'

  constructor(title: string, service?: string) {
    this.title = title
    this.service = service
  }

  /**
   * Sends the request, and resends it if the connection drops and recovers. Returns null if the deploy is
   * stopped before a response arrives.
   */
  async *send<T>(
    tools: StepTools,
    stop: AbortSignal,
    sendRequest: (engine: Engine, requestSignal: AbortSignal) => Promise<T>,
  ): AsyncGenerator<StepProgress, { readonly value: T } | null> {
    try {
      this.status = 'refused'
      const sent = yield* retryRequest(tools, stop, sendRequest, CONNECTION_TIMEOUT_MS)
      this.status = sent === null ? 'unknown' : 'accepted'
      return sent
    } catch (error) {
      if (error instanceof AppError && error.code === 'timeout') this.status = 'unknown'
      throw error
    }
  }
}

export class RequestLog {
  readonly #requests: TrackedRequest[] = []

  readonly mayHaveChanged = (name: string): boolean =>
    this.#requests.some(({ service, status }) => service === name && ['accepted', 'unknown'].includes(status))

  add(title: string, service?: string): TrackedRequest {
    const request = new TrackedRequest(title, service)
    this.#requests.push(request)
    return request
  }

  /**
   * Creates a step with a single request.
   * @param sendRequest sends the request and may return the step's result message
   */
  step(
    title: string,
    sendRequest: (engine: Engine, requestSignal: AbortSignal) => Promise<string | void>,
  ): Step {
    const request = this.add(title)
    return {
      title,
      abortsAllOnError: true,
      async *run(tools, stop) {
        const sent = yield* request.send(tools, stop, sendRequest)
        return sent === null ? stoppedBeforeResponse : { state: 'done', detail: sent.value ?? '' }
      },
    }
  }

  /** Creates a step that sends files, which can take longer than a request may. It is not retried. */
  transfer(title: string, send: (signal: AbortSignal) => Promise<string | void>): Step {
    const request = this.add(title)
    return {
      title,
      abortsAllOnError: true,
      async *run(_, stop) {
        request.status = 'unknown'
        yield { detail: 'Sending the files' }
        const detail = (await send(withTimeout(stop, TRANSFER_TIMEOUT_MS))) ?? ''
        request.status = 'accepted'
        return { state: 'done', detail }
      },
    }
  }

  summarize(): string {
    const titles = (expectedStatus: RequestStatus): string[] =>
      this.#requests
        .filter(({ status }) => status === expectedStatus)
        .map(({ title }) => title.charAt(0).toLowerCase() + title.slice(1))
    const [applied, unknown, notStarted] = [titles('accepted'), titles('unknown'), titles('notStarted')]
    return [
      ...(applied.length + unknown.length === 0 ? ['Nothing was applied'] : []),
      ...(applied.length === 0 ? [] : [`Applied: ${formatList(applied, 12)}`]),
      ...(unknown.length === 0 ? [] : [`Possibly applied: ${formatList(unknown, 12)}`]),
      ...(notStarted.length === 0 ? [] : [`Not started: ${formatList(notStarted, 12)}`]),
    ].join('. ')
  }
}
