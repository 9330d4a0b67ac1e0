import { z } from 'zod'
import { action } from '#shared/actions/index.ts'
import { AppError, appErrorData } from '#shared/errors.ts'
import { brokenRoute, countDirections, type NetworkState } from '#shared/model/setup/networkTest.ts'
import type { Operation } from '#shared/state/operation.ts'
import type { NodeReadStatus } from '#shared/model/data/volume.ts'
import {
  LONG_WAIT_SECONDS,
  OperationError,
  operationQuery,
  operationResult,
  runAction,
} from '../runActionAndWait.ts'
import { connectionQuery, parseInput, parseQuery, resolveConnection, type RestRequest } from '../request.ts'
import { data } from '../response.ts'
import type { Handler } from '../route.ts'
import { isNotFound } from '#core/docker/notFound.ts'

/** Parses a boolean query parameter. An invalid value is returned unchanged and fails validation later. */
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
  result: operationResult,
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
    return isNotFound(error)
  }
}

const networkReport = z.object({
  everyMinutes: z.int(),
  at: z.iso.datetime().nullable(),
  tested: z.int(),
  broken: z.array(
    brokenRoute
      .pick({ from: true, to: true, reason: true, rule: true, place: true, tests: true, since: true })
      .extend({ port: z.string(), commands: z.array(z.string()) }),
  ),
  untested: z.array(z.object({ node: z.string(), reason: z.string() })),
})

export const networkTest = (method: 'network' | 'testNetwork'): Handler => ({
  query: connectionQuery,
  result: networkReport,
  async run(request) {
    const connectionId = await resolveConnection(request)
    return data(
      formatNetworkTest(await request.client.nodes[method]({ connectionId }, { signal: request.signal })),
    )
  },
})

/** Converts the latest network test to its REST format, which uses node names instead of IDs. */
function formatNetworkTest({ latest, everyMinutes }: NetworkState): z.infer<typeof networkReport> {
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

export const unreachedNodes = z.array(
  z.object({ node: z.string(), error: z.string(), code: appErrorData.shape.code, hint: z.string() }),
)

export const listUnreached = (nodes: readonly NodeReadStatus[]): z.infer<typeof unreachedNodes> =>
  nodes.flatMap(({ hostname, error }) =>
    error === null ? [] : [{ node: hostname, error: error.message, code: error.code, hint: error.hint }],
  )

/**
 * Converts hostnames or IDs to node IDs. Returns all ready nodes if `references` is undefined. Throws
 * `engine.notFound` for an unknown node.
 */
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
