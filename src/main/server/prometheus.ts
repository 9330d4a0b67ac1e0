// GET /metrics: health, statistics and resource usage of the saved connections, in Prometheus text format 0.0.4.
import type { Client } from '#shared/contract/index.ts'
import type { ClusterHealth, ClusterStatistics } from '#shared/state/cluster.ts'
import { countDirections, CONFIRM_AFTER_TESTS, type NetworkTest } from '#shared/model/setup/networkTest.ts'
import { availability, nodeState, type SwarmNode } from '#shared/model/swarm/node.ts'
import type { MountedShare } from '#shared/model/data/networkShare.ts'
import type { MonitoredSite } from '#shared/model/apps/site.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { runInSlices, type SliceableWork } from '#core/jobs/runInSlices.ts'
import { selectClusters } from '../features/metrics/index.ts'
import {
  AUTOMATION_GAUGES,
  readAutomation,
  type AutomationSnapshot,
  type Sample,
} from './automationMetrics.ts'
import {
  listNodesAndServices,
  readNamedMetrics,
  type NodesAndServices,
  type NamedMetrics,
} from './clusterMetrics.ts'
import { SITE_GAUGES } from './siteMetrics.ts'

/** One connection's data. Fields are null if the cluster did not respond in time. */
export interface ScrapeResult {
  readonly name: string
  readonly health: ClusterHealth | null
  readonly statistics: ClusterStatistics | null
  readonly members: NodesAndServices | null
  readonly metrics: NamedMetrics | null
  /** The latest network test between nodes, or null if none has run. */
  readonly network: NetworkTest | null
  readonly shares?: readonly MountedShare[]
  readonly sites?: readonly MonitoredSite[]
  readonly automation?: AutomationSnapshot | undefined
}

/** A scrape must finish before Prometheus times out (10 s by default). */
const SCRAPE_TIMEOUT_MS = 8_000

/**
 * Returns the Prometheus metrics of one connection, or of all connections if `connectionId` is null. A
 * cluster that does not respond is reported as `swarmdeck_up 0`.
 */
export async function scrape(
  client: Client,
  connectionId: string | null,
  signal: AbortSignal,
): Promise<string> {
  const list =
    connectionId === null
      ? await client.connections.list(undefined, { signal })
      : [await client.connections.get({ id: connectionId }, { signal })]
  const deadline = withTimeout(signal, SCRAPE_TIMEOUT_MS)
  const summaries = await Promise.all(
    list.map(async ({ id, name, stacks }) => {
      // Ignore errors, so that a connection that was just removed does not fail the whole scrape.
      const automation = await readAutomation(client, id, stacks === undefined, signal).catch(() => undefined)
      try {
        const [health, statistics, members, { latest: network }, shares, sites] = await Promise.all([
          client.cluster.health({ connectionId: id }, { signal: deadline }),
          client.cluster.statistics({ connectionId: id }, { signal: deadline }),
          listNodesAndServices(client, id, deadline),
          stacks === undefined
            ? client.nodes.network({ connectionId: id }, { signal: deadline })
            : { latest: null },
          stacks === undefined ? client.volumes.mounted({ connectionId: id }, { signal: deadline }) : [],
          client.sites.list({ connectionId: id }, { signal: deadline }),
        ])
        return { id, name, health, statistics, members, network, shares, sites, automation }
      } catch {
        // The cluster is reported as `swarmdeck_up 0`. Users can find the error in the interface and the log.
        return { id, name, health: null, statistics: null, members: null, network: null, automation }
      }
    }),
  )
  // Limit the number of clusters whose resource usage is read, because reading it opens a connection to each
  // node.
  const sizes = new Map(
    summaries.flatMap(({ id, statistics }) => (statistics === null ? [] : [[id, statistics.nodes.total]])),
  )
  const selectedIds = selectClusters([...sizes.keys()], (id) => sizes.get(id) ?? 0)
  const scraped = await Promise.all(
    summaries.map(async ({ id, ...summary }): Promise<ScrapeResult> => {
      // If resource usage cannot be read, the cluster's other metrics are still reported.
      const shouldRead = selectedIds.has(id) && summary.members !== null
      const metrics = shouldRead
        ? await readNamedMetrics(client, id, deadline, summary.members).catch(() => null)
        : null
      return { ...summary, metrics }
    }),
  )
  return runInSlices(formatPrometheus(scraped))
}

/** Formatting yields to the event loop after this many samples. */
const SAMPLES_PER_CHUNK = 500

type Labels = Sample[0]

/** Writes each metric once, with HELP and TYPE before its samples. */
export function* formatPrometheus(all: readonly ScrapeResult[]): SliceableWork<string> {
  function* perConnection(pick: (each: ScrapeResult) => readonly Sample[]): Iterable<Sample> {
    for (const each of all)
      for (const [labels, value] of pick(each)) yield [{ connection: each.name, ...labels }, value]
  }
  const metrics = (pick: (statistics: ClusterStatistics) => readonly Sample[]): Iterable<Sample> =>
    perConnection(({ statistics }) => (statistics === null ? [] : pick(statistics)))
  const health = (pick: (health: ClusterHealth) => readonly Sample[]): Iterable<Sample> =>
    perConnection((each) => (each.health === null ? [] : pick(each.health)))
  const usageSamples = <T extends object>(
    labels: (each: T) => Labels,
    pick: (metrics: NamedMetrics) => readonly T[],
    getValue: (each: T) => number | null,
  ): Iterable<Sample> =>
    perConnection(({ metrics: read }) =>
      (read === null ? [] : pick(read)).flatMap((each): Sample[] => {
        const value = getValue(each)
        return value === null ? [] : [[labels(each), value]]
      }),
    )
  type Node = NamedMetrics['nodes'][number]
  type Service = NamedMetrics['services'][number]
  // The labels include the node's ID, because a node that left and rejoined is listed twice under one name.
  const nodes = (getValue: (node: Node) => number | null): Iterable<Sample> =>
    usageSamples(
      ({ id, name }) => ({ node: name, node_id: id }),
      (read) => read.nodes,
      getValue,
    )
  const services = (getValue: (service: Service) => number | null): Iterable<Sample> =>
    usageSamples(
      ({ name }) => ({ service: name }),
      (read) => read.services,
      getValue,
    )
  /**
   * Exports an enum as one sample per node and enum value. The sample is 1 for the node's current value and
   * 0 otherwise.
   */
  const nodeEnum = <T extends string>(
    label: string,
    all: readonly T[],
    getCurrent: (node: SwarmNode) => T,
  ): Iterable<Sample> =>
    perConnection(({ members }) =>
      (members?.nodes ?? []).flatMap((node) =>
        all.map((each): Sample => [
          { node: node.hostname, node_id: node.id, [label]: each },
          each === getCurrent(node) ? 1 : 0,
        ]),
      ),
    )
  const replicas = (count: (service: NodesAndServices['services'][number]) => number): Iterable<Sample> =>
    perConnection(({ members }) =>
      (members?.services ?? []).map((service): Sample => [{ service: service.name }, count(service)]),
    )
  const network = (pick: (test: NetworkTest) => readonly Sample[]): Iterable<Sample> =>
    perConnection(({ network: test }) => (test === null ? [] : pick(test)))
  const shares = (pick: (share: MountedShare) => number | null): Iterable<Sample> =>
    perConnection(({ shares: mounted = [], members }) => {
      const names = new Map(members?.nodes.map(({ id, hostname }) => [id, hostname]))
      return mounted.flatMap((share): Sample[] => {
        const { address, server, nodeId } = share
        const value = pick(share)
        const labels = { share: address, server, node: names.get(nodeId) ?? nodeId, node_id: nodeId }
        return value === null ? [] : [[labels, value]]
      })
    })
  const byLabel = (label: string, counts: Readonly<Record<string, number>>): Sample[] =>
    Object.entries(counts).map(([value, count]) => [{ [label]: value }, count])

  const gauges = [
    gauge(
      'up',
      'Whether the cluster responded to this scrape.',
      perConnection((each) => [[{}, each.health === null ? 0 : 1]]),
    ),
    gauge(
      'health',
      'Overall health: 1 for the current state, 0 for the other states.',
      health(({ overall }) =>
        ['healthy', 'degraded', 'critical'].map((state): Sample => [{ state }, state === overall ? 1 : 0]),
      ),
    ),
    gauge(
      'health_reasons',
      'Number of cluster health problems, by severity.',
      health(({ reasons }) =>
        ['degraded', 'critical'].map((severity): Sample => [
          { severity },
          reasons.filter((reason) => reason.severity === severity).length,
        ]),
      ),
    ),
    gauge(
      'managers_reachable',
      'Reachable managers.',
      health(({ quorum }) => [[{}, quorum.reachable]]),
    ),
    gauge(
      'managers_needed',
      'Number of managers needed for a majority.',
      health(({ quorum }) => [[{}, quorum.needed]]),
    ),
    gauge(
      'nodes',
      'Nodes in the swarm.',
      metrics(({ nodes }) => [[{}, nodes.total]]),
    ),
    gauge(
      'nodes_by_state',
      'Number of nodes in each state.',
      metrics(({ nodes: { ready, down, total } }) =>
        byLabel('state', { ready, down, other: total - ready - down }),
      ),
    ),
    gauge(
      'nodes_by_role',
      'Nodes by role.',
      metrics(({ nodes }) => byLabel('role', { manager: nodes.managers, worker: nodes.workers })),
    ),
    gauge(
      'nodes_by_availability',
      'Nodes by availability.',
      metrics(({ nodes }) =>
        byLabel('availability', { active: nodes.active, pause: nodes.paused, drain: nodes.drained }),
      ),
    ),
    gauge(
      'services',
      'Services.',
      metrics(({ services }) => [[{}, services.total]]),
    ),
    gauge(
      'services_by_mode',
      'Services by mode.',
      metrics(({ services: { replicated, global, jobs } }) =>
        byLabel('mode', { replicated, global, job: jobs }),
      ),
    ),
    gauge(
      'replicas_desired',
      'Desired replicas.',
      metrics(({ replicas }) => [[{}, replicas.desired]]),
    ),
    gauge(
      'replicas_running',
      'Running replicas.',
      metrics(({ replicas }) => [[{}, replicas.running]]),
    ),
    gauge(
      'tasks',
      'Tasks by state.',
      metrics(({ tasks }) => byLabel('state', tasks.byState)),
    ),
    gauge(
      'stacks',
      'Stacks.',
      metrics(({ stacks }) => [[{}, stacks]]),
    ),
    gauge(
      'networks',
      'Networks.',
      metrics(({ networks }) => [[{}, networks]]),
    ),
    gauge(
      'cpus',
      'CPU cores of all nodes.',
      metrics(({ nanoCpus }) => [[{}, nanoCpus / 1e9]]),
    ),
    gauge(
      'memory_bytes',
      'Memory of all nodes.',
      metrics(({ memoryBytes }) => [[{}, memoryBytes]]),
    ),
    gauge(
      'node_state',
      'Node state: 1 for the current state, 0 for the other states.',
      nodeEnum('state', nodeState.options, ({ state }) => state),
    ),
    gauge(
      'node_availability',
      'Node availability. The series for the current availability is 1, and the others are 0.',
      nodeEnum('availability', availability.options, (node) => node.availability),
    ),
    gauge(
      'node_role',
      'Node role: 1 for the current role, 0 for the other role.',
      nodeEnum('role', ['manager', 'worker'], ({ role }) => role),
    ),
    gauge(
      'network_directions',
      'Node-to-node paths in the latest network test, by state. Each direction counts separately.',
      network((test) => {
        const { tried, broken } = countDirections(test)
        return byLabel('state', { open: tried - broken, broken })
      }),
    ),
    gauge(
      'network_broken',
      '1 for each one-way path between nodes that loses packets on a port.',
      network(({ broken, nodes: tested }) => {
        const names = new Map(tested.map(({ id, name }) => [id, name]))
        return broken
          .filter(({ tests }) => tests >= CONFIRM_AFTER_TESTS)
          .map(({ from, to, label }) => [
            { from: names.get(from) ?? from, to: names.get(to) ?? to, port: label },
            1,
          ])
      }),
    ),
    gauge(
      'network_tested_seconds',
      'When the network between nodes was last tested, in seconds since 1970.',
      network(({ at }) => [[{}, Math.floor(Date.parse(at) / 1000)]]),
    ),
    gauge(
      'node_cpu_percent',
      'CPU usage, from 0 to 100 across all cores.',
      nodes((node) => node.cpuPercent),
    ),
    gauge(
      'node_cores',
      'CPU cores of the node.',
      nodes((node) => node.cores),
    ),
    gauge(
      'node_memory_used_bytes',
      'Memory in use, excluding caches.',
      nodes((node) => node.memoryUsed),
    ),
    gauge(
      'node_memory_total_bytes',
      'Memory of the node.',
      nodes((node) => node.memoryTotal),
    ),
    gauge(
      'node_disk_used_bytes',
      'Space used on the file system that holds Docker’s data.',
      nodes((node) => node.diskUsed),
    ),
    gauge(
      'node_disk_total_bytes',
      'Size of the file system that holds Docker’s data.',
      nodes((node) => node.diskTotal),
    ),
    gauge(
      'share_up',
      'Whether a mounted NFS or CIFS share responds to the node.',
      shares(({ problem }) => (problem === null ? 1 : 0)),
    ),
    gauge(
      'share_free_bytes',
      'Free space of a mounted share.',
      shares(({ freeBytes }) => freeBytes),
    ),
    gauge(
      'share_total_bytes',
      'Size of a mounted share.',
      shares(({ totalBytes }) => totalBytes),
    ),
    gauge(
      'service_replicas_desired',
      'Desired replicas of a service.',
      replicas(({ desired }) => desired),
    ),
    gauge(
      'service_replicas_running',
      'Running replicas of a service.',
      replicas(({ running }) => running),
    ),
    gauge(
      'service_cpu_percent',
      'Total CPU usage of the service’s tasks, as a percentage of one core.',
      services((service) => service.cpuPercent),
    ),
    gauge(
      'service_memory_used_bytes',
      'Total memory usage of the service’s tasks.',
      services((service) => service.memoryUsed),
    ),
    gauge(
      'service_restarts',
      'Unplanned restarts since the service was created or updated.',
      services((service) => service.restarts),
    ),
    ...SITE_GAUGES.map(({ name, help, samples }) =>
      gauge(
        name,
        help,
        perConnection(({ sites = [] }) => samples(sites)),
      ),
    ),
    ...AUTOMATION_GAUGES.map(({ name, help, samples }) =>
      gauge(
        name,
        help,
        perConnection(({ automation }) => (automation === undefined ? [] : samples(automation))),
      ),
    ),
  ]
  let text = ''
  for (const each of gauges) text += yield* each
  return text
}

function* gauge(name: string, help: string, samples: Iterable<Sample>): SliceableWork<string> {
  const fullName = `swarmdeck_${name}`
  const lines: string[] = []
  for (const [labels, value] of samples) {
    const labelPairs = Object.entries(labels).map(([label, text]) => `${label}="${escapeLabel(text)}"`)
    if (lines.push(`${fullName}{${labelPairs.join(',')}} ${value}`) % SAMPLES_PER_CHUNK === 0) yield
  }
  if (lines.length === 0) return ''
  return [`# HELP ${fullName} ${help}`, `# TYPE ${fullName} gauge`, ...lines, ''].join('\n')
}

/** The Prometheus format escapes only backslashes, quotes and line feeds. */
const escapeLabel = (text: string): string =>
  !/[\\"\n]/.test(text) ? text : text.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('\n', '\\n')
