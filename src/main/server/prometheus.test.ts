import { expect, it } from 'vitest'
import type { ClusterHealth, ClusterStatistics } from '#shared/state/cluster.ts'
import type { NetworkTest } from '#shared/model/setup/networkTest.ts'
import { sampleNode, sampleService } from '#testing/state/samples.ts'
import { runToCompletion } from '#testing/runToCompletion.ts'
import { formatPrometheus } from './prometheus.ts'
import type { NamedMetrics } from './clusterMetrics.ts'

const textOf = (all: Parameters<typeof formatPrometheus>[0]): string => runToCompletion(formatPrometheus(all))

const asOf = '2026-01-01T00:00:00.000Z'
const health: ClusterHealth = {
  overall: 'degraded',
  reasons: [
    {
      severity: 'degraded',
      kind: 'serviceDegraded',
      text: 'web runs 1 of 2',
      because: null,
      evidence: null,
      remedy: null,
      action: null,
      link: null,
    },
  ],
  ongoing: [],
  quorum: { managers: 3, reachable: 3, needed: 2 },
  asOf,
}
const statistics: ClusterStatistics = {
  nodes: { total: 5, ready: 4, down: 1, managers: 3, workers: 2, active: 4, paused: 0, drained: 1 },
  services: { total: 12, replicated: 10, global: 1, jobs: 1 },
  replicas: { desired: 30, running: 29 },
  tasks: { total: 31, byState: { running: 29, failed: 2 } },
  stacks: 3,
  networks: 4,
  nanoCpus: 2.5e9,
  memoryBytes: 8_589_934_592,
  asOf,
}

const metrics: NamedMetrics = {
  nodes: [
    {
      id: 'n1',
      name: 'swarm-1',
      cpuPercent: 12.5,
      cores: 4,
      memoryUsed: 1024,
      memoryTotal: 4096,
      diskUsed: null,
      diskTotal: null,
      at: asOf,
    },
  ],
  services: [{ name: 'shop_web', cpuPercent: 150, memoryUsed: 2048, restarts: 3 }],
  unreached: [],
}

const members = {
  nodes: [sampleNode({ id: 'n1', hostname: 'swarm-1', state: 'down', availability: 'drain' })],
  services: [sampleService({ name: 'shop_web', desired: 3, running: 0 })],
}

const brokenPath = {
  from: 'n1',
  to: 'n2',
  port: 'data',
  label: '4789/udp',
  state: 'blocked',
  sent: 50,
  arrived: 0,
  latencyMs: null,
  reason: '',
  rule: '',
  holder: '',
  place: '',
  remedies: [],
  tests: 2,
  since: asOf,
} as const
const network: NetworkTest = {
  at: asOf,
  tookMs: 900,
  probes: 300,
  nodes: ['n1', 'n2', 'n3'].map((id) => ({
    id,
    name: `swarm-${id}`,
    address: '',
    manager: false,
    untested: '',
  })),
  ways: { data: '-xoo-xoo-' },
  latencies: [],
  // A failure must repeat to be confirmed. The path from n2 to n3 has failed only once.
  broken: [
    { ...brokenPath, remedies: [] },
    { ...brokenPath, remedies: [], from: 'n2', to: 'n3', tests: 1 },
  ],
}

it('labels each metric with the connection name', () => {
  const text = textOf([{ name: 'prod', health, statistics, members, metrics, network }])
  for (const line of [
    'swarmdeck_up{connection="prod"} 1',
    'swarmdeck_health{connection="prod",state="degraded"} 1',
    'swarmdeck_health{connection="prod",state="healthy"} 0',
    'swarmdeck_health_reasons{connection="prod",severity="degraded"} 1',
    'swarmdeck_nodes{connection="prod"} 5',
    'swarmdeck_nodes_by_state{connection="prod",state="down"} 1',
    'swarmdeck_replicas_running{connection="prod"} 29',
    'swarmdeck_tasks{connection="prod",state="failed"} 2',
    'swarmdeck_cpus{connection="prod"} 2.5',
    'swarmdeck_memory_bytes{connection="prod"} 8589934592',
    'swarmdeck_node_cpu_percent{connection="prod",node="swarm-1",node_id="n1"} 12.5',
    'swarmdeck_node_state{connection="prod",node="swarm-1",node_id="n1",state="ready"} 0',
    'swarmdeck_node_state{connection="prod",node="swarm-1",node_id="n1",state="down"} 1',
    'swarmdeck_node_availability{connection="prod",node="swarm-1",node_id="n1",availability="drain"} 1',
    'swarmdeck_node_role{connection="prod",node="swarm-1",node_id="n1",role="worker"} 1',
    'swarmdeck_service_replicas_desired{connection="prod",service="shop_web"} 3',
    'swarmdeck_service_replicas_running{connection="prod",service="shop_web"} 0',
    'swarmdeck_service_cpu_percent{connection="prod",service="shop_web"} 150',
    'swarmdeck_service_restarts{connection="prod",service="shop_web"} 3',
    'swarmdeck_network_directions{connection="prod",state="broken"} 2',
    'swarmdeck_network_directions{connection="prod",state="open"} 4',
    'swarmdeck_network_broken{connection="prod",from="swarm-n1",to="swarm-n2",port="4789/udp"} 1',
    'swarmdeck_network_tested_seconds{connection="prod"} 1767225600',
  ]) {
    expect(text.split('\n')).toContain(line)
  }
  expect(text.match(/^swarmdeck_network_broken/gm)).toHaveLength(1)
})

it('declares each metric once, groups its samples and ends with a line feed', () => {
  const text = textOf([
    { name: 'a', health, statistics, members, metrics, network },
    { name: 'b', health, statistics, members, metrics, network },
  ])
  const types = text.split('\n').filter((line) => line.startsWith('# TYPE'))
  expect(new Set(types).size).toBe(types.length)
  for (const line of text.trimEnd().split('\n')) {
    expect(line).toMatch(
      /^(?:# (?:HELP|TYPE) swarmdeck_\w+ .+|swarmdeck_\w+\{\w+="[^"]*"(?:,\w+="[^"]*")*\} \d+(?:\.\d+)?)$/,
    )
  }
  expect(text.endsWith('\n')).toBe(true)
})

it('reports only swarmdeck_up 0 for an unresponsive cluster', () => {
  const text = textOf([
    { name: 'lost', health: null, statistics: null, members: null, metrics: null, network: null },
  ])
  expect(text).toBe(
    '# HELP swarmdeck_up Whether the cluster responded to this scrape.\n# TYPE swarmdeck_up gauge\nswarmdeck_up{connection="lost"} 0\n',
  )
})

it('reports the age of backups while their cluster is down', () => {
  const backups = [{ dataId: 'database:db', kind: 'postgres', name: 'db', createdAt: asOf }] as const
  const automation = { rules: [], alerts: [], backups, nowMs: Date.parse(asOf) + 90_000 }
  const down = { health: null, statistics: null, members: null, metrics: null, network: null }
  expect(textOf([{ name: 'lost', ...down, automation }]).split('\n')).toContain(
    'swarmdeck_backup_age_seconds{connection="lost",data="db",data_id="database:db",kind="postgres"} 90',
  )
})

it('escapes special characters in label values', () => {
  const text = textOf([
    { name: 'a"b\\c\nd', health: null, statistics: null, members: null, metrics: null, network: null },
  ])
  expect(text).toContain('{connection="a\\"b\\\\c\\nd"} 0')
})
