// Records everything that asks for a user's attention: the problems of all clusters, and a webhook's messages.
import { once } from 'node:events'
import { createServer } from 'node:http'
import { json } from 'node:stream/consumers'
import { setTimeout as delay } from 'node:timers/promises'
import { z } from 'zod'
import type { Message } from '../../main/features/alerts/alertMessage.ts'
import { contract } from '#shared/contract/index.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import type { Problem } from '#shared/state/problem.ts'
import type { TestApp } from '../appFixture.ts'

/** A problem, or one alert of a message. */
export interface Signal extends Pick<Problem, 'severity' | 'text' | 'because'> {
  readonly type: 'problem' | Message['state']
  /** The problem's kind, or the name of the alert's rule. */
  readonly kind: string
  /** The name of the service or node. */
  readonly subject: string | null
  /** The same for all alerts of a message. */
  readonly time: string
}

export interface SignalRecorder {
  /** A problem is added each time it appears or changes. */
  readonly signals: readonly Signal[]
  stop(): Promise<void>
}

/** Failures and alerts reach the problem list with its next poll. */
const CATCH_UP_MS = 2_500

/** Only an app with `worksInBackground` sends messages, and never for a connection of the kind `demo`. */
export async function recordSignals({ handlers, context: { caller } }: TestApp): Promise<SignalRecorder> {
  const controller = new AbortController()
  const context = { caller, signal: controller.signal }
  const connections = await handlers.connections.list(undefined, context)
  if (connections.length === 0) throw new Error('The app has no cluster to watch.')
  const signals: Signal[] = []
  const add = (
    type: Signal['type'],
    kind: string,
    source: Problem | Message['alerts'][number],
    time = new Date().toISOString(),
  ): void => {
    const { severity, because, link } = source
    signals.push({ type, kind, subject: link?.name ?? null, severity, text: source.text, because, time })
  }

  async function watchProblems(connectionId: string): Promise<void> {
    let previous = new Map<string, Problem>()
    for await (const rows of handlers.problems.watch({ connectionId }, context)) {
      const problems = rows.flatMap((row) => row.problems)
      const current = new Map(problems.map((each) => [`${each.key} ${each.severity} ${each.text}`, each]))
      for (const [key, problem] of current) if (!previous.has(key)) add('problem', problem.kind, problem)
      previous = current
    }
  }
  /** Keeps the cluster state as current as an open window does. */
  async function watchCluster(connectionId: string): Promise<void> {
    for await (const _ of handlers.cluster.watch({ connectionId }, context));
  }

  // The problem list is empty until the cluster has been read.
  for (const { id } of connections) await handlers.cluster.health({ connectionId: id }, context)
  const streams = Promise.all(connections.flatMap(({ id }) => [watchProblems(id), watchCluster(id)]))
  const server = createServer((request, response) => {
    void json(request).then((body) => {
      const { state, alerts } = z.custom<Message>().parse(body)
      const time = new Date().toISOString()
      for (const alert of alerts) add(state, alert.ruleName, alert, time)
      return response.end()
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = z.object({ port: z.number() }).parse(server.address())
  const { alerts } = localClient(contract, handlers, caller)
  const { id } = await alerts.addChannel({
    kind: 'webhook',
    name: `Recorder ${port}`,
    target: `http://127.0.0.1:${port}/`,
  })
  return {
    signals,
    stop: async () => {
      await delay(CATCH_UP_MS)
      await alerts.removeChannel({ id })
      controller.abort()
      server.close().closeAllConnections()
      await streams
    },
  }
}

export const formatSignal = (signal: Signal): string =>
  `${signal.time} ${signal.type} ${signal.kind} (${signal.severity}): ${signal.text}; ${signal.because}`
