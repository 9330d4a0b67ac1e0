// Builds the URL of every page. URLs identify services and stacks by name. They identify nodes by ID,
// because hostnames are not unique.
export const address = {
  welcome: '/',
  settings: '/settings',
  alwaysOnHost: '/settings?open=host',
  /** If `page` is omitted, the wizard opens the page that matches the setup's current state. */
  setup: (setupId: string, page?: 'machines' | 'check') =>
    `/setup/${encodeURIComponent(setupId)}${page === undefined ? '' : `/${page}`}`,
  overview: (connectionId: string) => clusterPath(connectionId, 'overview'),
  deploy: (connectionId: string) => clusterPath(connectionId, 'deploy'),
  topology: (connectionId: string) => clusterPath(connectionId, 'topology'),
  metrics: (connectionId: string) => clusterPath(connectionId, 'metrics'),
  nodes: (connectionId: string) => clusterPath(connectionId, 'nodes'),
  /** Opens the Add a node dialog. */
  addNode: (connectionId: string) => `${clusterPath(connectionId, 'nodes')}?add=choose`,
  networkTest: (connectionId: string) => clusterPath(connectionId, 'nodes', 'network-test'),
  node: (connectionId: string, node: string, tab?: 'logs' | 'metrics' | 'failure' | 'details') =>
    `${clusterPath(connectionId, 'nodes', node)}${tab === undefined ? '' : `?tab=${tab}`}`,
  services: (connectionId: string) => clusterPath(connectionId, 'services'),
  newService: (connectionId: string) => clusterPath(connectionId, 'services', 'new'),
  service: (connectionId: string, service: string, tab?: string) =>
    tab === undefined
      ? clusterPath(connectionId, 'services', service)
      : clusterPath(connectionId, 'services', service, tab),
  /** @param at the time of the change to show, in epoch milliseconds */
  serviceHistory: (connectionId: string, service: string, at: number) =>
    `${clusterPath(connectionId, 'services', service, 'history')}?at=${at}`,
  /**
   * `task` is a task ID or a slot number. A slot number shows the current task in that slot. For a global
   * service, use a node ID as the slot.
   */
  task: (connectionId: string, service: string, task: string, tab?: string) =>
    clusterPath(connectionId, 'services', service, 'tasks', task, ...(tab === undefined ? [] : [tab])),
  /** The service's log, filtered to one task. */
  taskLogs: (connectionId: string, service: string, taskId: string) =>
    `${clusterPath(connectionId, 'services', service, 'logs')}?task=${encodeURIComponent(taskId)}`,
  /** @param target the mount's path in the container */
  serviceFiles: (connectionId: string, service: string, target: string) =>
    `${clusterPath(connectionId, 'services', service, 'files')}?mount=${encodeURIComponent(target)}`,
  editService: (connectionId: string, service: string) =>
    clusterPath(connectionId, 'services', service, 'edit'),
  /** The combined logs of several services. */
  logs: (connectionId: string, services: readonly string[]) =>
    `${clusterPath(connectionId, 'logs')}?${new URLSearchParams(services.map((name) => ['service', name])).toString()}`,
  stacks: (connectionId: string) => clusterPath(connectionId, 'stacks'),
  stack: (connectionId: string, stack: string) => clusterPath(connectionId, 'stacks', stack),
  stackLogs: (connectionId: string, stack: string) => clusterPath(connectionId, 'stacks', stack, 'logs'),
  stackMetrics: (connectionId: string, stack: string) =>
    clusterPath(connectionId, 'stacks', stack, 'metrics'),
  stackHistory: (connectionId: string, stack: string) =>
    clusterPath(connectionId, 'stacks', stack, 'history'),
  stackDraft: (connectionId: string, step: 'edit' | 'plan' = 'edit') =>
    `${clusterPath(connectionId, 'stacks', '+new')}?step=${step}`,
  /** The Deploy page with a template's form open. */
  template: (connectionId: string, template: string) =>
    `${clusterPath(connectionId, 'deploy')}?template=${encodeURIComponent(template)}`,
  /** The form for a stack in Git. */
  stackFromGit: (connectionId: string) => `${clusterPath(connectionId, 'deploy')}?url=`,
  /** The same form, with the repository of an app's draft. A repository URL can contain a password. */
  stackFromAppDraft: (connectionId: string, subject: string) =>
    `${clusterPath(connectionId, 'deploy')}?app=${encodeURIComponent(subject)}`,
  /** The deploy plan for restoring the revision with this ID. */
  restoreStack: (connectionId: string, stack: string, revision: string) =>
    clusterPath(connectionId, 'stacks', stack, 'history', revision),
  editStack: (connectionId: string, stack: string) => clusterPath(connectionId, 'stacks', stack, 'edit'),
  /**
   * The deploy plan for the repository's latest commit.
   * @param shouldPrune if true, the plan also removes services that are no longer in the stack file
   */
  newestPlan: (connectionId: string, stack: string, shouldPrune = false) =>
    `${clusterPath(connectionId, 'stacks', stack, 'edit')}?step=plan&files=newest${shouldPrune ? '&prune=yes' : ''}`,
  /** The plan for the stack's folder or branch as it is now. If it has neither, the plan for its saved files. */
  deployPlan: (connectionId: string, stack: string) =>
    `${clusterPath(connectionId, 'stacks', stack, 'edit')}?step=plan&files=project`,
  /** The form for a stack's repository, branch and path. */
  changeStackSource: (connectionId: string, stack: string) =>
    `${clusterPath(connectionId, 'stacks', stack, 'edit')}?step=plan&files=source`,
  apps: (connectionId: string) => clusterPath(connectionId, 'apps'),
  newApp: (connectionId: string) => clusterPath(connectionId, 'apps', '+new'),
  app: (connectionId: string, app: string) => clusterPath(connectionId, 'apps', app),
  appLogs: (connectionId: string, app: string) => clusterPath(connectionId, 'apps', app, 'logs'),
  sites: (connectionId: string) => clusterPath(connectionId, 'sites'),
  storage: (connectionId: string) => clusterPath(connectionId, 'storage'),
  /** Volume names cannot start with a plus sign, so `+new` never collides with a volume's URL. */
  newVolume: (connectionId: string) => clusterPath(connectionId, 'storage', '+new'),
  shares: (connectionId: string) => clusterPath(connectionId, 'storage', '+shares'),
  backups: (connectionId: string) => clusterPath(connectionId, 'backups'),
  /** The Backups page with a dialog or its Advanced section open. */
  openOnBackups: (connectionId: string, open: 'setup' | 'backUpAll' | 'destinations' | 'advanced') =>
    `${clusterPath(connectionId, 'backups')}?open=${open}`,
  volume: (connectionId: string, volume: string) => clusterPath(connectionId, 'storage', volume),
  volumeFiles: (connectionId: string, volume: string) =>
    clusterPath(connectionId, 'storage', volume, 'files'),
  /** Secrets and configs. */
  secrets: (connectionId: string) => clusterPath(connectionId, 'secrets'),
  secret: (connectionId: string, secret: string) => clusterPath(connectionId, 'secrets', 'secret', secret),
  config: (connectionId: string, config: string) => clusterPath(connectionId, 'secrets', 'config', config),
  network: (connectionId: string, network: string) => clusterPath(connectionId, 'networks', network),
  networks: (connectionId: string) => clusterPath(connectionId, 'networks'),
  images: (connectionId: string) => clusterPath(connectionId, 'images'),
  activity: (connectionId: string) => clusterPath(connectionId, 'activity'),
  /** The activity page, filtered by object name and focused on one event. */
  activityAt: (connectionId: string, name: string, at: number) =>
    `${clusterPath(connectionId, 'activity')}?${new URLSearchParams({ filter: name, at: String(at) }).toString()}`,
  /** The activity page without the entries after a time. */
  activityUntil: (connectionId: string, until: number) =>
    `${clusterPath(connectionId, 'activity')}?until=${until}`,
  /** Alert rules, channels and history. Open alerts are on Overview. */
  alerts: (connectionId: string) => clusterPath(connectionId, 'automation', 'alerts'),
  automation: (connectionId: string) => clusterPath(connectionId, 'automation'),
  rule: (connectionId: string, id: string) =>
    `${clusterPath(connectionId, 'automation')}?rule=${encodeURIComponent(id)}`,
  cluster: (connectionId: string) => clusterPath(connectionId, 'cluster'),
  /** The Cluster page with its certificates and Raft settings shown. */
  clusterAdvanced: (connectionId: string) => `${clusterPath(connectionId, 'cluster')}?open=advanced`,
  recovery: (connectionId: string) => clusterPath(connectionId, 'cluster', 'recovery'),
} as const

const clusterPath = (...segments: readonly string[]): string =>
  `/c/${segments.map(encodeURIComponent).join('/')}`
