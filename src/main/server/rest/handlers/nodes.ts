import { z } from 'zod'
import { action } from '../../../../shared/actions/index.ts'
import { AppError } from '../../../../shared/errors.ts'
import { countDirections, type NetworkState } from '../../../../shared/model/networkTest.ts'
import type { Operation } from '../../../../shared/model/operation.ts'
import type { NodeReadStatus } from '../../../../shared/model/volume.ts'
import { LONG_WAIT_SECONDS, OperationError, operationQuery, runAction } from '../operation.ts'
import { connectionQuery, parseInput, parseQuery, resolveConnection, type RestRequest } from '../request.ts'
import { data } from '../response.ts'
import type { Handler } from '../route.ts'

/** Parses a boolean query parameter. Invalid values pass through, so that the action's validation reports them. */
const flag = z
  .string()
  .default('false')
  .transform((text) => {
    if (text === 'false' || text === '0') return false
    return text === '' || text === 'true' || text === '1' ? true : text
  })
const removeFlags = z.object({ force: flag, acceptDataLoss: flag })

export const remove: Handler = {
  query: operationQuery.extend(removeFlags.shape),
  async run(request) {
    const flags = parseQuery(removeFlags, request)
    const input = parseInput(action, {
      kind: 'node.remove',
      node: request.param('node'),
      force: flags.force,
      acceptDataLoss: flags.acceptDataLoss || undefined,
    })
    try {
      return data(await runAction(request, input, LONG_WAIT_SECONDS))
    } catch (error) {
      // The request still succeeds if someone else removed the node first.
      if (error instanceof OperationError && (await isGone(request, error.operation))) return data(error.data)
      throw error
    }
  },
}

async function isGone(
  { client, signal }: RestRequest,
  { connectionId, target }: Operation,
): Promise<boolean> {
  try {
    await client.nodes.get({ connectionId, node: target.id ?? target.name }, { signal })
    return false
  } catch (error) {
    return error instanceof AppError && error.code === 'engine.notFound'
  }
}

export const networkTest = (method: 'network' | 'testNetwork'): Handler => ({
  query: connectionQuery,
  async run(request) {
    const connectionId = await resolveConnection(request)
    return data(
      formatNetworkTest(await request.client.nodes[method]({ connectionId }, { signal: request.signal })),
    )
  },
})

/** Replaces node IDs with names. */
function formatNetworkTest({ latest, everyMinutes }: NetworkState): object {
  if (latest === null) return { everyMinutes, at: null, tested: 0, broken: [], untested: [] }
  const names = new Map(latest.nodes.map(({ id, name }) => [id, name]))
  return {
    everyMinutes,
    at: latest.at,
    tested: countDirections(latest).tried,
    broken: latest.broken.map(({ from, to, label, reason, rule, place, remedies, tests, since }) => ({
      from: names.get(from) ?? from,
      to: names.get(to) ?? to,
      port: label,
      reason,
      rule,
      place,
      commands: remedies.flatMap(({ commands }) => commands),
      tests,
      since,
    })),
    untested: latest.nodes.flatMap(({ name, untested }) =>
      untested === '' ? [] : [{ node: name, reason: untested }],
    ),
  }
}

export const listUnreached = (nodes: readonly NodeReadStatus[]): readonly object[] =>
  nodes.flatMap(({ hostname, error }) =>
    error === null ? [] : [{ node: hostname, error: error.message, code: error.code, hint: error.hint }],
  )

/** Defaults to all ready nodes. Throws `engine.notFound` for an unknown node. */
export async function resolveNodeIds(
  request: RestRequest,
  references: readonly string[] | undefined,
): Promise<string[]> {
  const { client, signal } = request
  const nodes = await client.nodes.list({ connectionId: await resolveConnection(request) }, { signal })
  if (references === undefined) return nodes.filter(({ state }) => state === 'ready').map(({ id }) => id)
  return references.map((reference) => {
    const node = nodes.find(({ id, hostname }) => id === reference || hostname === reference)
    if (node === undefined)
      throw new AppError('engine.notFound', `There is no node ${reference} in this swarm.`)
    return node.id
  })
}
