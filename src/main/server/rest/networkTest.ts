// REST: the test of the network between nodes, with names in place of ids.
import { directionsOf, type NetworkState } from '../../../shared/model/networkTest.ts'
import { chosenConnection, data, type Route } from './route.ts'

export function networkAnswer({ latest, everyMinutes }: NetworkState): object {
  if (latest === null) return { everyMinutes, at: null, tested: 0, broken: [], untested: [] }
  const names = new Map(latest.nodes.map(({ id, name }) => [id, name]))
  return {
    everyMinutes,
    at: latest.at,
    tested: directionsOf(latest).tried,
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

const path = '/api/swarm/network-test'

export const networkTestRoutes: readonly Route[] = [
  {
    method: 'GET',
    path,
    run: async (request) => {
      const connectionId = await chosenConnection(request)
      return data(
        networkAnswer(await request.client.nodes.network({ connectionId }, { signal: request.signal })),
      )
    },
  },
  {
    method: 'POST',
    path,
    run: async (request) => {
      const connectionId = await chosenConnection(request)
      return data(
        networkAnswer(await request.client.nodes.testNetwork({ connectionId }, { signal: request.signal })),
      )
    },
  },
]
