// Reads a node exactly as Docker returns it, and updates its spec with retries on version conflicts.
import { isDeepStrictEqual } from 'node:util'
import { z } from 'zod'
import { isManagerTimeout, retryDuringElection } from '#core/state/leaderElection.ts'
import type { Engine } from '#core/docker/engine.ts'
import { updateObject } from '#core/docker/api/objects.ts'
import { inspectNode } from '#core/state/read/nodes.ts'
import { MAX_UPDATE_ATTEMPTS, retryOnConflict } from '#core/docker/retryOnConflict.ts'
import { parseRawObject } from '#core/docker/fieldSchemas.ts'

/**
 * A custom schema is needed because `z.record` drops a label named `__proto__`. The next node update would
 * then delete that label.
 */
const stringMap = z.custom<Readonly<Record<string, string>>>(
  (input) =>
    typeof input === 'object' &&
    input !== null &&
    Object.values(input).every((value) => typeof value === 'string'),
)

const rawNode = z.looseObject({
  ID: z.string(),
  Version: z.looseObject({ Index: z.number() }),
  Spec: z.looseObject({
    Availability: z.string().nullish(),
    Labels: stringMap.nullish(),
    Role: z.string().nullish(),
  }),
  Description: z.looseObject({ Hostname: z.string().nullish() }).nullish(),
})
export type RawNode = z.infer<typeof rawNode>
export type RawNodeSpec = RawNode['Spec']

/**
 * How long to keep retrying a node update that times out. Docker gives up on each attempt after 20 seconds.
 */
const UPDATE_TIMEOUT_MS = 120_000

/** Reads a node by ID or name. Throws AppError `engine.notFound` if it does not exist. */
export async function readNode(engine: Engine, reference: string, signal: AbortSignal): Promise<RawNode> {
  return parseRawObject(rawNode, await inspectNode(engine, reference, signal), `node ${reference}`)
}

/**
 * Updates a node's spec, and returns the node as it was before the update.
 * @param apply returns the complete new spec, or throws to cancel the update
 */
export async function changeNode(
  engine: Engine,
  reference: string,
  apply: (node: RawNode) => RawNodeSpec,
  signal: AbortSignal,
): Promise<RawNode> {
  const deadline = Date.now() + UPDATE_TIMEOUT_MS
  let sent: { readonly before: RawNode; readonly spec: RawNodeSpec } | null = null
  let hostname = reference
  const update = async (): Promise<RawNode> => {
    const before = await retryDuringElection(() => readNode(engine, reference, signal), signal)
    if (sent !== null && isDeepStrictEqual(before.Spec, sent.spec)) return sent.before
    const spec = apply(before)
    hostname = hostnameOf(before)
    const about = `node ${hostname}`
    try {
      await updateObject(engine, 'node', before.ID, spec, signal, { version: before.Version.Index, about })
      return before
    } catch (error) {
      // While the managers reconnect, an update can time out but still be applied. Remember the spec that was
      // sent, so that the retry does not mistake this update for someone else's change.
      if (isManagerTimeout(error)) sent = { before, spec }
      throw error
    }
  }
  const describeConflict = () =>
    `Could not update ${hostname} after ${MAX_UPDATE_ATTEMPTS} attempts because someone else keeps changing it.`
  return retryOnConflict(
    () => retryDuringElection(update, signal, deadline - Date.now()),
    signal,
    describeConflict,
  )
}

export const hostnameOf = (node: RawNode): string => node.Description?.Hostname || node.ID
