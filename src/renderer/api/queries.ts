// Defines the TanStack Query options for data that is fetched on request. For streamed data, see clusterHooks.ts.
// The keys of cluster queries include the connection ID, so that clusters never share cached data.
import { queryOptions } from '@tanstack/react-query'
import type { Client } from '#shared/contract/index.ts'
import { alertRule } from '#shared/state/alert.ts'
import { loadTrigger } from '#shared/state/automation.ts'
import type { MetricsRange, MetricsSubject } from '#shared/model/metrics.ts'

export const keys = {
  app: ['app'] as const,
  found: ['found'] as const,
  connection: (connectionId: string) => ['c', connectionId] as const,
  /** Data that depends on a stack's revisions. `useFollowRevisions` invalidates it. */
  stack: (connectionId: string, stack: string) => ['c', connectionId, 'stack', stack] as const,
  /** `id` must be the service's ID, not its name, so that cacheSync can invalidate the query. */
  service: (connectionId: string, id: string) => ['c', connectionId, 'service', id] as const,
  node: (connectionId: string, id: string) => ['c', connectionId, 'node', id] as const,
  /** Swarm-wide data: settings, CA and recovery. */
  swarm: (connectionId: string) => ['c', connectionId, 'swarm'] as const,
  apps: (connectionId: string) => ['c', connectionId, 'apps'] as const,
  backups: ['backups'] as const,
  registries: ['registries'] as const,
  gitLogins: ['gitLogins'] as const,
  people: ['people'] as const,
  alwaysOn: ['alwaysOn'] as const,
  templates: ['templates'] as const,
  alertRules: ['alertRules'] as const,
  audits: ['audit'] as const,
  audit: (connectionId: string | null) => ['audit', connectionId] as const,
}

/** Swarmdeck's version, data folder and secret storage status. */
export const appInfoQuery = (client: Client) =>
  queryOptions({
    queryKey: keys.app,
    queryFn: ({ signal }) => client.app.info(undefined, { signal }),
    // Do not cache "no keyring" for long. The keyring may become available after startup, and secrets cannot
    // be saved without it.
    staleTime: ({ state }) => (state.data?.secrets.persistent === false ? 5_000 : Infinity),
  })

/** Reports which Swarmdeck process runs the background jobs, such as recording metrics and evaluating alerts. */
export const backgroundQuery = (client: Client) =>
  queryOptions({
    queryKey: [...keys.app, 'background'],
    queryFn: ({ signal }) => client.app.background(undefined, { signal }),
    refetchInterval: 15_000,
  })

export const templatesQuery = (client: Client, connectionId: string) =>
  queryOptions({
    queryKey: [...keys.templates, connectionId],
    queryFn: ({ signal }) => client.templates.list({ connectionId }, { signal }),
  })

/** The Docker endpoints that were discovered on this computer and can be added as connections. */
export const discoveredEndpointsQuery = (client: Client) =>
  queryOptions({
    queryKey: keys.found,
    queryFn: ({ signal }) => client.connections.found(undefined, { signal }),
    staleTime: 30_000,
  })

/** The user's SSH key files. */
export const keyFilesQuery = (client: Client) =>
  queryOptions({
    queryKey: [...keys.app, 'keyFiles'],
    queryFn: ({ signal }) => client.connections.keyFiles(undefined, { signal }),
    staleTime: 30_000,
  })

export const serviceInspectQuery = (client: Client, connectionId: string, id: string) =>
  queryOptions({
    queryKey: [...keys.service(connectionId, id), 'inspect'],
    queryFn: ({ signal }) => client.services.inspect({ connectionId, service: id }, { signal }),
  })

export const nodeInspectQuery = (client: Client, connectionId: string, id: string) =>
  queryOptions({
    queryKey: [...keys.node(connectionId, id), 'inspect'],
    queryFn: ({ signal }) => client.nodes.inspect({ connectionId, node: id }, { signal }),
  })

/** Polling is cheap, because the main process caches the result. */
export const nodeUpdatesQuery = (client: Client, connectionId: string, id: string) =>
  queryOptions({
    queryKey: [...keys.connection(connectionId), 'nodeUpdates', id],
    queryFn: ({ signal }) => client.nodeUpdates.get({ connectionId, node: id }, { signal }),
    refetchInterval: 10_000,
  })

/**
 * Predicts what happens if this node fails. The result also depends on the other nodes. Their changes do not
 * invalidate this query, so it is polled.
 */
export const nodeFailureQuery = (client: Client, connectionId: string, id: string) =>
  queryOptions({
    queryKey: [...keys.node(connectionId, id), 'failure'],
    queryFn: ({ signal }) => client.nodes.failure({ connectionId, node: id }, { signal }),
    refetchInterval: 10_000,
  })

/**
 * Lists the cluster's single points of failure.
 * @param services the number of services in the swarm. A large swarm is polled less often.
 */
export const singlePointsQuery = (client: Client, connectionId: string, services: number) =>
  queryOptions({
    queryKey: [...keys.connection(connectionId), 'singlePoints'],
    queryFn: ({ signal }) => client.cluster.singlePoints({ connectionId }, { signal }),
    refetchInterval: services > 300 ? 20_000 : 4_000,
  })

export const localDataQuery = (
  client: Client,
  connectionId: string,
  pins: { service: string; node: string }[],
) =>
  queryOptions({
    queryKey: [...keys.connection(connectionId), 'localData', pins],
    queryFn: ({ signal }) => client.volumes.confirmLocal({ connectionId, pins }, { signal }),
    staleTime: 60_000,
  })

/** @param services the number of services in the swarm. A large swarm is polled less often. */
export const exposureQuery = (client: Client, connectionId: string, services: number) =>
  queryOptions({
    queryKey: [...keys.connection(connectionId), 'exposure'],
    queryFn: ({ signal }) => client.exposure.review({ connectionId }, { signal }),
    refetchInterval: ({ state }) => (state.data?.checking ? 1_000 : services > 300 ? 20_000 : 4_000),
  })

/** Includes stopped tasks that Docker still has. */
export const nodeTasksQuery = (client: Client, connectionId: string, id: string) =>
  queryOptions({
    queryKey: [...keys.node(connectionId, id), 'tasks'],
    queryFn: ({ signal }) => client.nodes.tasks({ connectionId, node: id }, { signal }),
  })

/**
 * Details of the server that runs the node. `route` is how Swarmdeck connects to the node. It is in the query
 * key because it determines which details are available.
 */
export const nodeMachineQuery = (client: Client, connectionId: string, id: string, route: string) =>
  queryOptions({
    // Do not use `keys.node` here, or every task change on the node would refetch this query.
    queryKey: [...keys.connection(connectionId), 'machine', id, route],
    queryFn: ({ signal }) => client.nodes.machine({ connectionId, node: id }, { signal }),
    staleTime: 60_000,
    retry: false,
  })

export const nodeDiskQuery = (client: Client, connectionId: string, id: string) =>
  queryOptions({
    queryKey: [...keys.connection(connectionId), 'disk', id],
    queryFn: ({ signal }) => client.nodes.disk({ connectionId, node: id }, { signal }),
    staleTime: 10 * 60_000,
    retry: false,
  })

/** The latest audit log entries for one connection, or for all if `connectionId` is null. */
export const auditQuery = (client: Client, connectionId: string | null, limit = 200, withShared = false) =>
  queryOptions({
    queryKey: [...keys.audit(connectionId), limit, withShared],
    queryFn: ({ signal }) =>
      client.actions.audit(connectionId === null ? { limit } : { connectionId, limit, withShared }, {
        signal,
      }),
    // A running action adds writes, by which Activity recognizes its events.
    refetchInterval: ({ state }) =>
      state.data?.some(({ outcome, writes }) => outcome === 'running' && writes !== undefined)
        ? 2_000
        : false,
  })

export const alertHistoryQuery = (
  client: Client,
  input: { connectionId: string; search: string; limit: number; until?: string | undefined },
) =>
  queryOptions({
    queryKey: [...keys.connection(input.connectionId), 'alertHistory', input],
    queryFn: ({ signal }) => client.alerts.history(input, { signal }),
    refetchInterval: 30_000,
  })

/** Reads the whole history, so it is not repeated after each change. The latest entries have their own queries. */
export const activitySearchQuery = (
  client: Client,
  input: { connectionId: string; search: string; limit: number; until?: string | undefined },
) =>
  queryOptions({
    queryKey: [...keys.connection(input.connectionId), 'activitySearch', input],
    gcTime: 0,
    queryFn: async ({ signal }) => {
      const [entries, events] = await Promise.all([
        client.actions.audit({ ...input, withShared: true }, { signal }),
        // The list already reports if the latest events cannot be read.
        client.cluster
          .events(input, { signal })
          .catch((error: unknown) => (input.until ? Promise.reject(error) : [])),
      ])
      return { entries, events }
    },
  })

/** Swarm settings, CA and masked join tokens. Full tokens are fetched separately and never cached. */
export const swarmDetailsQuery = (client: Client, connectionId: string) =>
  queryOptions({
    queryKey: [...keys.swarm(connectionId), 'details'],
    queryFn: ({ signal }) => client.swarm.details({ connectionId }, { signal }),
  })

/** The status of each manager, with recovery advice for unreachable managers. */
export const recoveryQuery = (client: Client, connectionId: string) =>
  queryOptions({
    queryKey: [...keys.swarm(connectionId), 'recovery'],
    queryFn: ({ signal }) => client.swarm.recovery({ connectionId }, { signal }),
    staleTime: 0,
  })

/** The managers that the swarm had when it was last reachable. This query also works while disconnected. */
export const knownManagersQuery = (client: Client, connectionId: string) =>
  queryOptions({
    queryKey: [...keys.swarm(connectionId), 'knownManagers'],
    queryFn: ({ signal }) => client.swarm.knownManagers({ connectionId }, { signal }),
  })

/** The locally stored backups of this swarm, or of all swarms if `connectionId` is null. */
export const backupsQuery = (client: Client, connectionId: string | null) =>
  queryOptions({
    queryKey: [...keys.backups, connectionId],
    queryFn: ({ signal }) => client.swarm.backups(connectionId === null ? {} : { connectionId }, { signal }),
  })

/** Configs are immutable, so the content never goes stale. */
export const configQuery = (client: Client, connectionId: string, id: string) =>
  queryOptions({
    queryKey: [...keys.connection(connectionId), 'config', id],
    queryFn: ({ signal }) => client.configs.read({ connectionId, config: id }, { signal }),
    staleTime: Infinity,
  })

/** A network and its attachments on all connected nodes. */
export const networkQuery = (client: Client, connectionId: string, id: string) =>
  queryOptions({
    queryKey: [...keys.connection(connectionId), 'network', id],
    queryFn: ({ signal }) => client.networks.get({ connectionId, network: id }, { signal }),
  })

/** Registry credentials from Swarmdeck and from the local Docker CLI. */
export const registriesQuery = (client: Client) =>
  queryOptions({
    queryKey: keys.registries,
    queryFn: ({ signal }) => client.registries.list(undefined, { signal }),
  })

/** Git servers with saved credentials. */
export const gitLoginsQuery = (client: Client) =>
  queryOptions({
    queryKey: keys.gitLogins,
    queryFn: ({ signal }) => client.apps.logins(undefined, { signal }),
  })

/** The people who have an access token. The list is polled to keep the last-used times current. */
export const peopleQuery = (client: Client) =>
  queryOptions({
    queryKey: keys.people,
    queryFn: ({ signal }) => client.people.list(undefined, { signal }),
    refetchInterval: 15_000,
  })

/** The always-on host and its status. */
export const alwaysOnQuery = (client: Client) =>
  queryOptions({
    queryKey: keys.alwaysOn,
    queryFn: ({ signal }) => client.alwaysOn.get(undefined, { signal }),
    refetchInterval: 15_000,
  })

/** Alert rules and notification channels. */
export const alertRulesQuery = (client: Client) =>
  queryOptions({
    queryKey: keys.alertRules,
    queryFn: ({ signal }) => client.alerts.rules(undefined, { signal }),
  })

/** Parses a schedule and returns its next run times. */
export const scheduleQuery = (client: Client, text: string, timeZone: string) =>
  queryOptions({
    queryKey: ['schedule', text, timeZone],
    queryFn: ({ signal }) => client.automation.readSchedule({ schedule: text, timeZone }, { signal }),
    retry: false,
  })

/**
 * Reports how often an alert rule would have fired in the past.
 * @param rule the alert rule, serialized as JSON
 */
export const rulePreviewQuery = (client: Client, connectionId: string, rule: string) =>
  queryOptions({
    queryKey: [...keys.connection(connectionId), 'rulePreview', rule],
    queryFn: ({ signal }) =>
      client.alerts.preview({ connectionId, rule: alertRule.parse(JSON.parse(rule)) }, { signal }),
    retry: false,
  })

/**
 * Simulates an autoscaling rule against past metrics.
 * @param when the trigger, as JSON
 */
export const loadPreviewQuery = (
  client: Client,
  connectionId: string,
  service: string,
  when: string,
  range: 'day' | 'week',
) =>
  queryOptions({
    queryKey: [...keys.connection(connectionId), 'loadPreview', service, when, range],
    queryFn: ({ signal }) =>
      client.automation.previewLoad(
        { connectionId, service, when: loadTrigger.parse(JSON.parse(when)), range },
        { signal },
      ),
    retry: false,
  })

/** The refetch interval for each chart range. It roughly matches the time between two data points. */
const METRICS_REFETCH_MS = {
  '15m': 10_000,
  '1h': 30_000,
  '24h': 60_000,
  '7d': 300_000,
  '30d': 600_000,
  '1y': 600_000,
} as const

/** The metrics history of a node, service or stack. */
export const metricsQuery = (
  client: Client,
  connectionId: string,
  subject: MetricsSubject,
  range: MetricsRange,
) =>
  queryOptions({
    queryKey: [...keys.connection(connectionId), 'metrics', subject.kind, subject.id, range],
    queryFn: ({ signal }) => client.metrics.history({ connectionId, subject, range }, { signal }),
    refetchInterval: METRICS_REFETCH_MS[range],
  })

/** The most recently fetched commits of each app. */
export const appCommitsQuery = (client: Client, connectionId: string) =>
  queryOptions({
    queryKey: [...keys.apps(connectionId), 'commits'],
    queryFn: ({ signal }) => client.apps.commits({ connectionId }, { signal }),
    refetchInterval: 5_000,
  })

/** The builds of all apps, newest first. */
export const appBuildsQuery = (client: Client, connectionId: string) =>
  queryOptions({
    queryKey: [...keys.apps(connectionId), 'builds'],
    queryFn: ({ signal }) => client.apps.builds({ connectionId }, { signal }),
    refetchInterval: 5_000,
  })

/** The number of errors that an app logs per minute. Covers both versions during a canary deployment. */
export const appErrorsQuery = (client: Client, connectionId: string, app: string) =>
  queryOptions({
    queryKey: [...keys.apps(connectionId), 'errors', app],
    queryFn: ({ signal }) => client.apps.errors({ connectionId, app }, { signal }),
    refetchInterval: 15_000,
    retry: false,
  })

/**
 * Checks the app's URL as a visitor would see it.
 * @param domain the domain to check, or null to check the published port
 * @param isRunning included in the query key, so that the site is checked again when its first task starts
 */
export const siteQuery = (
  client: Client,
  connectionId: string,
  app: string,
  domain: string | null,
  isRunning = true,
) =>
  queryOptions({
    queryKey: [...keys.apps(connectionId), 'site', app, domain, isRunning],
    queryFn: ({ signal }) =>
      client.apps.ask({ connectionId, app, ...(domain === null ? {} : { domain }) }, { signal }),
    staleTime: 60_000,
    // Poll more often while the site fails, because it may still be starting up.
    refetchInterval: ({ state }) => (state.data?.status === 'ok' ? 600_000 : 20_000),
    retry: false,
  })

export const sitesQuery = (client: Client, connectionId: string) =>
  queryOptions({
    queryKey: [...keys.connection(connectionId), 'sites'],
    queryFn: ({ signal }) => client.sites.list({ connectionId }, { signal }),
    staleTime: 0,
    refetchInterval: ({ state }) => (state.data?.some((site) => site.state === 'pending') ? 2000 : 10_000),
  })

/** @param host the state of the always-on host, which decides whose record is read */
export const siteUptimeQuery = (client: Client, connectionId: string, host: string) =>
  queryOptions({
    queryKey: [...keys.connection(connectionId), 'sites', 'uptime', host],
    queryFn: ({ signal }) => client.sites.uptime({ connectionId }, { signal }),
    refetchInterval: 30_000,
  })

export const siteOutagesQuery = (client: Client, connectionId: string, host: string, site: string) =>
  queryOptions({
    queryKey: [...keys.connection(connectionId), 'sites', 'outages', host, site],
    queryFn: ({ signal }) => client.sites.outages({ connectionId, site }, { signal }),
    staleTime: 0,
    refetchInterval: 30_000,
  })

export const siteSettingsQuery = (client: Client, connectionId: string) =>
  queryOptions({
    queryKey: [...keys.connection(connectionId), 'sites', 'settings'],
    queryFn: ({ signal }) => client.sites.settings({ connectionId }, { signal }),
  })

/** Secret and config names for autocomplete and search. New objects appear within a minute. */
export const variablesQuery = (client: Client, connectionId: string) =>
  queryOptions({
    queryKey: [...keys.connection(connectionId), 'variables'],
    queryFn: ({ signal }) => client.services.variables({ connectionId }, { signal }),
    staleTime: 10_000,
    retry: false,
  })

export const objectNamesQuery = (client: Client, connectionId: string) =>
  queryOptions({
    queryKey: [...keys.connection(connectionId), 'objectNames'],
    queryFn: async ({ signal }) => {
      const [secrets, configs] = await Promise.all([
        client.secrets.list({ connectionId }, { signal }),
        client.configs.list({ connectionId }, { signal }),
      ])
      const names = (all: typeof secrets) => all.map(({ name }) => name).toSorted()
      return { secrets: names(secrets), configs: names(configs) }
    },
    staleTime: 60_000,
    refetchInterval: 60_000,
    retry: false,
  })

/** Lists the named volumes. This contacts every node and can be slow, so pages should not wait for it. */
export const volumeNamesQuery = (client: Client, connectionId: string) =>
  queryOptions({
    queryKey: [...keys.connection(connectionId), 'volumeNames'],
    queryFn: async ({ signal }) => {
      const names = new Set<string>()
      for await (const reading of client.volumes.read({ connectionId }, { signal })) {
        for (const volume of reading.volumes) if (!volume.anonymous) names.add(volume.name)
      }
      return [...names].toSorted()
    },
    staleTime: 300_000,
    retry: false,
  })

/** The log of a finished build never changes, so it is never refetched. */
export const appBuildLogQuery = (client: Client, connectionId: string, build: number) =>
  queryOptions({
    queryKey: [...keys.apps(connectionId), 'log', build],
    queryFn: ({ signal }) => client.apps.buildLog({ connectionId, build }, { signal }),
    staleTime: Infinity,
  })
