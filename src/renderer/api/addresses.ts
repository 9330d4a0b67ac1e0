// The address of every page, so that links are written in one place. Services and stacks by name, nodes by id, because
// hostnames may repeat.
export const address = {
  welcome: '/',
  settings: '/settings',
  /** Without a page: the one that its state asks for. */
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
  /** @param at when the change to show happened, milliseconds since 1970 */
  serviceHistory: (connectionId: string, service: string, at: number) =>
    `${of(connectionId, 'services', service, 'history')}?at=${at}`,
  /** By slot or, of a global service, by the id of its node: the present task there; by its own id: that very one. */
  task: (connectionId: string, service: string, task: string, tab?: string) =>
    of(connectionId, 'services', service, 'tasks', task, ...(tab === undefined ? [] : [tab])),
  editService: (connectionId: string, service: string) => of(connectionId, 'services', service, 'edit'),
  /** Of several services together, by name. */
  logs: (connectionId: string, services: readonly string[]) =>
    `${of(connectionId, 'logs')}?${new URLSearchParams(services.map((name) => ['service', name])).toString()}`,
  stacks: (connectionId: string) => of(connectionId, 'stacks'),
  stack: (connectionId: string, stack: string) => of(connectionId, 'stacks', stack),
  stackLogs: (connectionId: string, stack: string) => of(connectionId, 'stacks', stack, 'logs'),
  stackMetrics: (connectionId: string, stack: string) => of(connectionId, 'stacks', stack, 'metrics'),
  /** What was deployed of it before. */
  stackHistory: (connectionId: string, stack: string) => of(connectionId, 'stacks', stack, 'history'),
  /** A new stack, from nothing, a template, files or Git. */
  newStack: (connectionId: string) => of(connectionId, 'stacks', '+new'),
  /** Programs that a new stack can begin with; with the key of one, that one is chosen. */
  templates: (connectionId: string, template?: string) =>
    `${of(connectionId, 'stacks', '+templates')}${template === undefined ? '' : `?template=${encodeURIComponent(template)}`}`,
  /** A new stack, with the repository filled in. */
  stackFromGit: (connectionId: string, place: { url: string; ref: string; path: string }) =>
    `${of(connectionId, 'stacks', '+new')}?${new URLSearchParams({ ...place }).toString()}`,
  /** The plan that leads back to a revision, by its id. */
  restoreStack: (connectionId: string, stack: string, revision: string) =>
    of(connectionId, 'stacks', stack, 'history', revision),
  /** The editor of a stack that is there. */
  editStack: (connectionId: string, stack: string) => of(connectionId, 'stacks', stack, 'edit'),
  /** The plan of the newest commit of its repository. @param prunes shows what it would remove */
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
  /** A share or local volume; no volume's name begins with a plus. */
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
  /** One change among what happened to something of this name. */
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
