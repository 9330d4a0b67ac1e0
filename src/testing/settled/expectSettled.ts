// Asserts that finished work left nothing behind. Specs use it too, so it must not import Vitest.
import { requestJson } from '#core/docker/readRequests.ts'
import { contract } from '#shared/contract/index.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { eventually } from '../lab/eventually.ts'
import type { LabApp } from '../lab/labApp.ts'
import { findLeftovers, type Leftover, type SettledTarget } from './findLeftovers.ts'

export interface SettledOptions {
  /** Allows each leftover of this check, or only the leftovers with this subject or text. */
  readonly except?: ReadonlyArray<Pick<Leftover, 'check'> & { subject?: string; text?: RegExp }>
  /** Matches advice to do what has just been done. No suggestion, backup status or plan may contain it. */
  readonly staleAdvice?: RegExp
  readonly timeoutMs?: number
}

type ConnectedApp = Pick<LabApp, 'app' | 'context' | 'connectionId'>

const REQUEST_TIMEOUT_MS = 60_000

export function toTarget({ app, context, connectionId }: ConnectedApp): SettledTarget {
  return {
    client: localClient(contract, app.windowHandlers, context.caller),
    connectionId,
    readDocker: async ({ id }, path) => {
      const signal = AbortSignal.timeout(REQUEST_TIMEOUT_MS)
      const host = await app.nodeHost(connectionId, id, signal)
      return requestJson(await host.engine(signal), { path, about: path }, signal)
    },
  }
}

/** Retries, because alerts end with their next evaluation. The default timeout is shorter than any lock's expiry. */
export async function expectSettled(
  app: ConnectedApp | SettledTarget,
  { except = [], staleAdvice, timeoutMs = 30_000 }: SettledOptions = {},
): Promise<void> {
  const target = 'client' in app ? app : toTarget(app)
  const isAllowed = (found: Leftover): boolean =>
    except.some(
      ({ check, subject = found.subject, text }) =>
        check === found.check && subject === found.subject && (text?.test(found.text) ?? true),
    )
  await eventually(async () => {
    const lines = (await findLeftovers(target, staleAdvice))
      .filter((each) => !isAllowed(each))
      .map(({ check, subject, text }) => `${check} ${subject}: ${text}`)
    if (lines.length > 0) throw new Error(`The cluster has not settled:\n${lines.join('\n')}`)
  }, timeoutMs)
}
