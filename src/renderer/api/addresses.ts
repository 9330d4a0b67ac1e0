// URL builders for every page. Services and stacks are identified by name, and nodes by ID because hostnames are not unique.
export const address = {
  welcome: '/',
  settings: '/settings',
  /** Without `page`, the setup's state determines the page. */
  setup: (setupId: string, page?: 'machines' | 'check') =>
    `/setup/${encodeURIComponent(setupId)}${page === undefined ? '' : `/${page}`}`,
  overview: (connectionId: string) => of(connectionId, 'overview'),
  topology: (connectionId: string) => of(connectionId, 'topology'),
  nodes: (connectionId: string) => of(connectionId, 'nodes'),
  networkTest: (connectionId: string) => of(connectionId, 'nodes', 'network-test'),
  node: (
    connectionId: string,
    node: string,
    tab?: 'logs' | 'metrics' | 'failure' | 'labels' | 'machine' | 'spec',
  ) => `${of(connectionId, 'nodes', node)}${tab === undefined ? '' : `?tab=${tab}`}`,
  services: (connectionId: string) => of(connectionId, 'services'),
  newService: (connectionId: string) => of(connectionId, 'services', 'new'),
  service: (connectionId: string, service: string, tab?: string) =>
    tab === undefined ? of(connectionId, 'services', service) : of(connectionId, 'services', service, tab),
  /** @param at the time of the change to show, in epoch milliseconds */
  serviceHistory: (connectionId: string, service: string, at: number) =>
    `${of(connectionId, 'services', service, 'history')}?at=${at}`,
  /** `task` is a task ID, or a slot number (a node ID for global services) to show that slot's current task. */
  task: (connectionId: string, service: string, task: string, tab?: string) =>
    of(connectionId, 'services', service, 'tasks', task, ...(tab === undefined ? [] : [tab])),
  editService: (connectionId: string, service: string) => of(connectionId, 'services', service, 'edit'),
  /** The combined logs of several services. */
  logs: (connectionId: string, services: readonly string[]) =>
    `${of(connectionId, 'logs')}?${new URLSearchParams(services.map((name) => ['service', name])).toString()}`,
  stacks: (connectionId: string) => of(connectionId, 'stacks'),
  stack: (connectionId: string, stack: string) => of(connectionId, 'stacks', stack),
  stackLogs: (connectionId: string, stack: string) => of(connectionId, 'stacks', stack, 'logs'),
  stackMetrics: (connectionId: string, stack: string) => of(connectionId, 'stacks', stack, 'metrics'),
  stackHistory: (connectionId: string, stack: string) => of(connectionId, 'stacks', stack, 'history'),
  newStack: (connectionId: string) => of(connectionId, 'stacks', '+new'),
  /** The template catalog, optionally with a template selected. */
  templates: (connectionId: string, template?: string) =>
    `${of(connectionId, 'stacks', '+templates')}${template === undefined ? '' : `?template=${encodeURIComponent(template)}`}`,
  /** A new stack, with the repository filled in. */
  stackFromGit: (connectionId: string, place: { url: string; ref: string; path: string }) =>
    `${of(connectionId, 'stacks', '+new')}?${new URLSearchParams({ ...place }).toString()}`,
  /** The deploy plan for restoring the revision with this ID. */
  restoreStack: (connectionId: string, stack: string, revision: string) =>
    of(connectionId, 'stacks', stack, 'history', revision),
  editStack: (connectionId: string, stack: string) => of(connectionId, 'stacks', stack, 'edit'),
  /** The deploy plan for the repository's latest commit. @param prunes also shows what would be removed */
  newestPlan: (connectionId: string, stack: string, prunes = false) =>
    `${of(connectionId, 'stacks', stack, 'edit')}?step=plan&files=newest${prunes ? '&prune=yes' : ''}`,
  /** The form for a stack's repository, branch and path. */
  changeStackSource: (connectionId: string, stack: string) =>
    `${of(connectionId, 'stacks', stack, 'edit')}?step=plan&files=source`,
  apps: (connectionId: string) => of(connectionId, 'apps'),
  newApp: (connectionId: string) => of(connectionId, 'apps', '+new'),
  app: (connectionId: string, app: string) => of(connectionId, 'apps', app),
  appLogs: (connectionId: string, app: string) => of(connectionId, 'apps', app, 'logs'),
  storage: (connectionId: string) => of(connectionId, 'storage'),
  /** The plus sign avoids a conflict, because volume names cannot start with it. */
  newVolume: (connectionId: string) => of(connectionId, 'storage', '+new'),
  shares: (connectionId: string) => of(connectionId, 'storage', '+shares'),
  backups: (connectionId: string) => of(connectionId, 'storage', '+backups'),
  volume: (connectionId: string, volume: string) => of(connectionId, 'storage', volume),
  /** Secrets and configs. */
  secrets: (connectionId: string) => of(connectionId, 'secrets'),
  secret: (connectionId: string, secret: string) => of(connectionId, 'secrets', 'secret', secret),
  config: (connectionId: string, config: string) => of(connectionId, 'secrets', 'config', config),
  network: (connectionId: string, network: string) => of(connectionId, 'networks', network),
  networks: (connectionId: string) => of(connectionId, 'networks'),
  images: (connectionId: string) => of(connectionId, 'images'),
  activity: (connectionId: string) => of(connectionId, 'activity'),
  /** The activity page, filtered by object name and focused on one event. */
  activityAt: (connectionId: string, name: string, at: number) =>
    `${of(connectionId, 'activity')}?${new URLSearchParams({ filter: name, at: String(at) }).toString()}`,
  alerts: (connectionId: string) => of(connectionId, 'alerts'),
  automation: (connectionId: string) => of(connectionId, 'automation'),
  rule: (connectionId: string, id: string) =>
    `${of(connectionId, 'automation')}?rule=${encodeURIComponent(id)}`,
  cluster: (connectionId: string) => of(connectionId, 'cluster'),
  recovery: (connectionId: string) => of(connectionId, 'cluster', 'recovery'),
} as const

const of = (...parts: readonly string[]): string => `/c/${parts.map(encodeURIComponent).join('/')}`
