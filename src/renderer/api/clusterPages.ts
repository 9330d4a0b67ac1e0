// The pages of a cluster. The sidebar, the window title, the command palette, F1 and the check for stack-scoped
// tokens all read this table.
import {
  IconApps,
  IconArchive,
  IconBox,
  IconClockPlay,
  IconDatabase,
  IconHexagons,
  IconHistory,
  IconKey,
  IconLayoutDashboard,
  IconNetwork,
  IconPhoto,
  IconServer2,
  IconStack2,
  IconWorld,
  type TablerIcon,
} from '@tabler/icons-react'
import { matchPath } from 'react-router'
import { safeDecode } from '#shared/text/strings.ts'

export interface ClusterPage {
  /** The same pattern as in `routes.tsx`. */
  readonly path: string
  /** `:name` stands for the first parameter of the path. */
  readonly title: string
  /** The page's topic, as a path in `docs` without the extension, and optionally `#anchor`. */
  readonly manual: string
  /** The topics of tabs that `manual` does not cover, by the tab's name in the URL. */
  readonly manualByTab?: Readonly<Record<string, string>>
  /** Lists the page in the sidebar. */
  readonly icon?: TablerIcon
  /** The path of the sidebar page that contains this page, if `path` does not start with it. */
  readonly parent?: string
  /** Adds a gap above the page in the sidebar. */
  readonly startsGroup?: true
  /** Lists the page in the command palette, with these synonyms, the most common first. */
  readonly keywords?: string
  /** The palette lists the page as an action, and omits it on a read-only connection. */
  readonly isForm?: true
  /** The palette omits the page for Docker Desktop and similar tools. */
  readonly needsServers?: true
  /** Tokens that are limited to certain stacks may open the page. */
  readonly allowsStackScope?: true
}

const scoped = { allowsStackScope: true } as const
const form = { isForm: true } as const
const monitoringTabs = { logs: 'reference/monitoring#logs', metrics: 'reference/monitoring#metrics' } as const

/** In sidebar order. The first page that matches a URL is used. */
export const clusterPages: readonly ClusterPage[] = [
  {
    path: 'overview',
    title: 'Overview',
    manual: 'reference/clusters',
    icon: IconLayoutDashboard,
    keywords: 'dashboard home health status problems',
    ...scoped,
  },
  {
    path: 'topology',
    title: 'Topology',
    manual: 'reference/clusters#topology',
    parent: 'overview',
    keywords: 'map graph diagram visualizer',
  },
  {
    path: 'metrics',
    title: 'Service metrics',
    manual: 'reference/monitoring#metrics',
    parent: 'services',
    keywords: 'cpu memory usage busiest top history',
  },
  {
    path: 'stacks',
    title: 'Stacks',
    manual: 'reference/stacks',
    icon: IconStack2,
    keywords: 'projects',
    ...scoped,
  },
  {
    path: 'stacks/+new',
    title: 'New stack',
    manual: 'reference/stacks',
    keywords: 'create add deploy docker compose file yaml import',
    ...form,
    ...scoped,
  },
  {
    path: 'deploy',
    title: 'Deploy',
    manual: 'reference/stacks#the-deploy-page',
    keywords: 'templates catalog marketplace store install paste',
    ...scoped,
  },
  { path: 'stacks/:stack/edit', title: 'Edit :name', manual: 'reference/stacks#change-a-stack', ...scoped },
  {
    path: 'stacks/:stack/history/:revision',
    title: ':name',
    manual: 'reference/stacks#roll-back-a-stack',
    ...scoped,
  },
  {
    path: 'stacks/:stack/:tab?',
    title: ':name',
    manual: 'reference/stacks#change-a-stack',
    manualByTab: { ...monitoringTabs, history: 'reference/stacks#roll-back-a-stack' },
    ...scoped,
  },
  {
    path: 'services',
    title: 'Services',
    manual: 'reference/services',
    icon: IconBox,
    keywords: 'containers tasks workloads',
    ...scoped,
  },
  {
    path: 'services/new',
    title: 'New service',
    manual: 'reference/services#create-a-service',
    keywords: 'create add run container',
    ...form,
  },
  {
    path: 'services/:service/tasks/:task/:tab?',
    title: 'Task of :name',
    manual: 'reference/services#tasks',
    manualByTab: {
      ...monitoringTabs,
      terminal: 'reference/services#terminals',
      files: 'reference/storage#edit-files',
    },
    ...scoped,
  },
  {
    path: 'services/:service/:tab?',
    title: ':name',
    manual: 'reference/services#change-a-service',
    manualByTab: {
      ...monitoringTabs,
      history: 'reference/monitoring#activity',
      database: 'reference/databases',
      files: 'reference/storage#edit-files',
    },
    ...scoped,
  },
  { path: 'logs', title: 'Logs', parent: 'services', manual: 'reference/monitoring#logs', ...scoped },
  { path: 'apps', title: 'Apps', manual: 'reference/apps', icon: IconApps, keywords: 'applications builds' },
  {
    path: 'apps/+new',
    title: 'New app',
    manual: 'reference/apps',
    keywords: 'create add deploy git github repository source dockerfile',
    ...form,
  },
  {
    path: 'apps/:app/:tab?',
    title: ':name',
    manual: 'reference/apps#deploy-a-new-version',
    manualByTab: monitoringTabs,
  },
  {
    path: 'sites',
    title: 'Sites',
    manual: 'reference/monitoring#sites',
    icon: IconWorld,
    keywords: 'domains certificates uptime outages addresses websites dns https ssl tls',
    ...scoped,
  },
  {
    path: 'nodes',
    title: 'Nodes',
    manual: 'guides/add-a-node',
    icon: IconServer2,
    keywords: 'servers machines hosts workers',
  },
  {
    path: 'nodes/network-test',
    title: 'Network test',
    needsServers: true,
    manual: 'reference/clusters#network-test',
    keywords: 'overlay connectivity ping packets open blocked ports firewall mtu',
  },
  {
    path: 'nodes/:node',
    title: ':name',
    manual: 'reference/nodes#manage-nodes',
    manualByTab: monitoringTabs,
  },
  {
    path: 'storage',
    title: 'Storage',
    manual: 'reference/storage',
    icon: IconDatabase,
    startsGroup: true,
    keywords: 'volumes data',
    ...scoped,
  },
  {
    path: 'storage/+new',
    title: 'New volume',
    manual: 'guides/nfs',
    keywords: 'create add share nfs cifs',
    ...form,
  },
  {
    path: 'storage/+shares',
    title: 'Shares',
    manual: 'guides/nfs',
    keywords: 'nfs cifs smb samba nas',
  },
  {
    path: 'storage/:volume/:tab?',
    title: ':name',
    manual: 'reference/storage',
    manualByTab: { files: 'reference/storage#edit-files' },
    ...scoped,
  },
  {
    path: 'backups',
    title: 'Backups',
    manual: 'guides/backups',
    icon: IconArchive,
    keywords: 'restore snapshots retention test verify delete',
  },
  {
    path: 'networks',
    title: 'Networks',
    manual: 'reference/clusters#networks',
    icon: IconNetwork,
    keywords: 'overlay subnets ingress',
    ...scoped,
  },
  { path: 'networks/:network', title: ':name', manual: 'reference/clusters#networks', ...scoped },
  {
    path: 'secrets',
    title: 'Secrets & configs',
    manual: 'reference/services#secrets-and-configs',
    icon: IconKey,
    keywords: 'passwords',
    ...scoped,
  },
  {
    path: 'secrets/secret/:name',
    title: ':name',
    manual: 'reference/services#secrets-and-configs',
    ...scoped,
  },
  {
    path: 'secrets/config/:name',
    title: ':name',
    manual: 'reference/services#secrets-and-configs',
    ...scoped,
  },
  {
    path: 'images',
    title: 'Images',
    manual: 'reference/images',
    icon: IconPhoto,
    keywords: 'tags outdated remove delete',
  },
  {
    path: 'automation',
    title: 'Automation',
    manual: 'reference/automation',
    icon: IconClockPlay,
    startsGroup: true,
    keywords: 'rules schedules cron jobs autoscale autoscaling',
    ...scoped,
  },
  {
    path: 'automation/alerts',
    title: 'Alerts',
    manual: 'reference/alerts',
    keywords: 'alarms warnings monitoring',
    ...scoped,
  },
  {
    path: 'activity',
    title: 'Activity',
    manual: 'reference/monitoring#activity',
    icon: IconHistory,
    keywords: 'events audit history timeline changes',
    ...scoped,
  },
  {
    path: 'cluster',
    title: 'Cluster',
    manual: 'reference/clusters#swarm-settings',
    icon: IconHexagons,
    keywords: 'swarm',
  },
  {
    path: 'cluster/recovery',
    title: 'Recovery',
    needsServers: true,
    manual: 'recovery',
    keywords: 'recover lost quorum force new cluster start docker disaster',
  },
]

/** @param page a page whose path has no parameters */
export const getPageUrl = (connectionId: string, { path }: ClusterPage): string =>
  `/c/${[connectionId, ...path.split('/')].map(encodeURIComponent).join('/')}`

/** Returns the sidebar page that contains `page`, or undefined if no sidebar page does. */
export const findParentPage = ({ path, parent }: ClusterPage): ClusterPage | undefined =>
  clusterPages.find(
    (each) => each.icon !== undefined && (each.path === parent || path.startsWith(`${each.path}/`)),
  )

/** Returns the page that a URL opens, the value of its first parameter, and its tab. */
export function matchClusterPage(
  url: string,
): { readonly page: ClusterPage; readonly name: string; readonly tab: string } | null {
  const [path = '', query] = url.split('?')
  const pathname = safeDecode(path)
  for (const page of clusterPages) {
    const pattern: string = `/c/:connectionId/${page.path}`
    const match = matchPath(pattern, pathname)
    if (match === null) continue
    const tab = match.params['tab'] ?? new URLSearchParams(query).get('tab') ?? ''
    return { page, name: Object.values(match.params)[1] ?? '', tab }
  }
  return null
}
