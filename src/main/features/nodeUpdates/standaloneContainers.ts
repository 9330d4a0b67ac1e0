// Names the containers outside the swarm that a node update can stop. A drain does not move them.
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Consequence } from '#shared/state/operation.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { consequence, formatList } from '#core/actions/previewText.ts'
import type { Engine } from '#core/docker/engine.ts'
import { listStandaloneContainers, type StandaloneContainer } from '../cluster/index.ts'
import { queryNodes } from '../nodes/index.ts'

const TIMEOUT_MS = 15_000
const MAX_LISTED_NAMES = 30

const warn = (title: string, names: readonly string[], detail: string): Consequence[] =>
  names.length === 0 ? [] : [consequence('warn', `${title}: ${formatList(names, MAX_LISTED_NAMES)}.`, detail)]

export async function describeStandaloneContainers(
  nodes: readonly SwarmNode[],
  tools: Pick<ActionTools, 'nodeHost'>,
  signal: AbortSignal,
): Promise<Consequence[]> {
  const query = {
    nodes,
    tools,
    subject: 'the containers',
    timeoutMs: TIMEOUT_MS,
    query: (engine: Engine, _node: SwarmNode, deadline: AbortSignal) =>
      listStandaloneContainers(engine, deadline),
  }
  let results
  for await (results of queryNodes(query, signal)) continue
  const { found = [], readings = [] } = results ?? {}
  const namesOf = (matches: (container: StandaloneContainer) => boolean): string[] =>
    found.flatMap(({ node, answer }) =>
      answer
        .filter(matches)
        .map(({ name }) => `${name} on ${node.hostname}`)
        .sort(),
    )
  const title = 'Standalone containers that a reboot or Docker upgrade will'
  return [
    ...warn(
      `${title} remove`,
      namesOf((each) => each.autoRemove),
      'They were started with --rm, so Docker also deletes their anonymous volumes.',
    ),
    ...warn(
      `${title} stop`,
      namesOf((each) => !each.autoRemove && !each.startsWithDocker),
      'They will not restart automatically. To change that, run docker update --restart unless-stopped NAME.',
    ),
    ...warn(
      `${title} restart`,
      namesOf((each) => each.startsWithDocker),
      '',
    ),
    ...warn(
      'Nodes whose standalone containers could not be listed',
      readings.flatMap(({ hostname, error }) => (error === null ? [] : hostname)),
      'A reboot or Docker upgrade stops any that are running.',
    ),
  ]
}
