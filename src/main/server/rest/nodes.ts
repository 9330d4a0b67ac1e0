// REST: nodes that a request names, and those that could not be asked.
import { AppError } from '../../../shared/errors.ts'
import type { NodeReading } from '../../../shared/model/volume.ts'
import { chosenConnection, type RestRequest } from './route.ts'

export const unreachedOf = (nodes: readonly NodeReading[]): readonly object[] =>
  nodes.flatMap(({ hostname, error }) =>
    error === null ? [] : [{ node: hostname, error: error.message, code: error.code, hint: error.hint }],
  )

/** All that are ready where none is named. Errors: `engine.notFound` for a node that is not there. */
export async function nodeIds(request: RestRequest, given: readonly string[] | undefined): Promise<string[]> {
  const { client, signal } = request
  const nodes = await client.nodes.list({ connectionId: await chosenConnection(request) }, { signal })
  if (given === undefined) return nodes.filter(({ state }) => state === 'ready').map(({ id }) => id)
  return given.map((reference) => {
    const node = nodes.find(({ id, hostname }) => id === reference || hostname === reference)
    if (node === undefined)
      throw new AppError('engine.notFound', `There is no node ${reference} in this swarm.`)
    return node.id
  })
}
