// REST: the cluster, its nodes and networks.
import { action } from '../../../shared/actions/index.ts'
import { AppError } from '../../../shared/errors.ts'
import { type Operation } from '../../../shared/model/operation.ts'
import { ended, NotDone } from './ended.ts'
import { checked, chosenConnection, data, type RestRequest, type Route } from './route.ts'

type Ask = (connectionId: string, request: RestRequest) => Promise<unknown>

const get = (path: string, ask: Ask): Route => ({
  method: 'GET',
  path: `/api/swarm/${path}`,
  run: async (request) => data(await ask(await chosenConnection(request), request)),
})

type NodeAction = 'node.availability' | 'node.labels' | 'node.role' | 'node.remove'

const act = (
  request: RestRequest,
  kind: NodeAction,
  given: Readonly<Record<string, unknown>>,
  seconds = 0,
): Promise<Operation> =>
  ended(request, checked(action, { ...given, kind, node: request.param('node') }), seconds)

const onNode = (what: string, kind: NodeAction): Route => ({
  method: 'PUT',
  path: `/api/swarm/nodes/:node/${what}`,
  run: async (request) => data(await act(request, kind, request.body)),
})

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

/** `?force`, `?force=true` and `?force=1` say yes; what is neither yes nor no is refused at its field. */
function flagOf(query: URLSearchParams, name: string): unknown {
  const given = query.get(name)
  if (given === null || given === 'false' || given === '0') return false
  return given === '' || given === 'true' || given === '1' ? true : given
}

export const swarmRoutes: readonly Route[] = [
  get('info', (connectionId, { client, signal }) => client.cluster.info({ connectionId }, { signal })),
  get('health', (connectionId, { client, signal }) => client.cluster.health({ connectionId }, { signal })),
  get('single-points', (connectionId, { client, signal }) =>
    client.cluster.singlePoints({ connectionId }, { signal }),
  ),
  get('statistics', (connectionId, { client, signal }) =>
    client.cluster.statistics({ connectionId }, { signal }),
  ),
  get('networks', (connectionId, { client, signal }) =>
    client.cluster.networks({ connectionId }, { signal }),
  ),
  get('events', (connectionId, { client, signal, query }) => {
    const since = query.get('since')
    const limit = query.get('limit')
    const name = query.get('name')
    return client.cluster.events(
      {
        connectionId,
        ...(name === null ? {} : { name }),
        ...(since === null ? {} : { since }),
        ...(limit === null ? {} : { limit: Number(limit) }),
      },
      { signal },
    )
  }),
  get('nodes', (connectionId, { client, signal }) => client.nodes.list({ connectionId }, { signal })),
  get('nodes/:node', (connectionId, { client, signal, param }) =>
    client.nodes.get({ connectionId, node: param('node') }, { signal }),
  ),
  get('nodes/:node/failure', (connectionId, { client, signal, param }) =>
    client.nodes.failure({ connectionId, node: param('node') }, { signal }),
  ),
  onNode('availability', 'node.availability'),
  onNode('labels', 'node.labels'),
  onNode('role', 'node.role'),
  {
    method: 'DELETE',
    path: '/api/swarm/nodes/:node',
    run: async (request) => {
      try {
        const { query } = request
        const flags = {
          force: flagOf(query, 'force'),
          acceptDataLoss: flagOf(query, 'acceptDataLoss') || undefined,
        }
        return data(await act(request, 'node.remove', flags, 120))
      } catch (error) {
        // Somebody else may have removed it first: that is as asked.
        if (error instanceof NotDone && (await isGone(request, error.operation))) return data(error.data)
        throw error
      }
    },
  },
]
