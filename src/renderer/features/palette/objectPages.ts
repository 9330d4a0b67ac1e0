// The tabs, panels and buttons on the page of each kind of object. The palette offers them for queries such as
// `logs shop_api` or `shop_api environment`.
import { address } from '#api/pageUrls.ts'
import type { PageControl } from './revealControl.ts'

export interface ObjectPage<Target = string> extends PageControl {
  /** The text before the object's name. */
  readonly label: string
  readonly keywords: string
  readonly to: (connectionId: string, target: Target) => string
  /** Omitted on a read-only connection. */
  readonly isChange?: true
  /** The keyboard shortcut for this command. It works only while the object's page is open. */
  readonly key?: string
  /** Omitted for Docker Desktop and similar tools. */
  readonly needsServers?: true
  /** The button is an item of the page's More actions menu. */
  readonly isInMenu?: true
}

export interface TaskReference {
  readonly service: string
  readonly task: string
}

const logs = { label: 'Logs of', keywords: 'log errors output' }
const metrics = { label: 'Metrics of', keywords: 'charts graphs stats cpu memory usage' }
const files = { label: 'Files of', keywords: 'browse upload download' }
const history = { label: 'History of', keywords: 'changes versions revisions' }
const spec = { label: 'Spec of', keywords: 'inspect json' }
const labels = { label: 'Labels of', keywords: '' }
const press = (button: string) => ({ buttons: [button], isChange: true }) as const
const choose = (item: string) => ({ ...press(item), isInMenu: true }) as const
const remove = { label: 'Remove', keywords: 'delete rm', ...press('Remove…') }
const backUp = { label: 'Back up', keywords: 'backup' }

const serviceTab = (tab?: string) => (id: string, name: string) => address.service(id, name, tab)
/** A section of the Settings tab. Sections without any setting are not shown. */
const serviceSetting = (heading: string, keywords: string, label = `${heading} of`): ObjectPage => ({
  label,
  keywords,
  to: serviceTab('settings'),
  heading,
})

export const servicePages: readonly ObjectPage[] = [
  { ...logs, key: 'L', to: serviceTab('logs') },
  { ...metrics, to: serviceTab('metrics') },
  { label: 'Tasks of', keywords: 'containers ps', to: serviceTab() },
  { ...files, to: serviceTab('files') },
  { label: 'Settings of', keywords: 'configuration mounts volumes', to: serviceTab('settings') },
  serviceSetting('Environment', 'env variables'),
  serviceSetting('Secrets and configs', '', 'Secrets of'),
  serviceSetting('Health check', 'healthcheck'),
  serviceSetting('Placement', 'constraints'),
  serviceSetting('Resources', 'limits reservations'),
  serviceSetting('Networks and ports', 'networks', 'Ports of'),
  serviceSetting('Labels', ''),
  { ...spec, to: (id, name) => `${address.service(id, name, 'settings')}?view=json` },
  { ...history, to: serviceTab('history') },
  {
    label: 'Edit',
    keywords: 'change configure settings variables environment limits',
    key: 'E',
    isChange: true,
    to: address.editService,
  },
  { ...backUp, to: serviceTab(), ...choose('Back up…') },
  {
    label: 'Forward a port of',
    keywords: 'tunnel',
    needsServers: true,
    to: serviceTab(),
    ...choose('Forward a port…'),
  },
  {
    label: 'Export',
    keywords: 'compose yaml',
    to: serviceTab(),
    buttons: ['Export as stack file…'],
    isInMenu: true,
  },
]

export const databasePages: readonly ObjectPage[] = [
  { label: 'Database of', keywords: 'dump upgrade', to: serviceTab('database') },
]

export const stackPages: readonly ObjectPage[] = [
  { ...logs, to: address.stackLogs },
  { ...metrics, to: address.stackMetrics },
  { label: 'Services of', keywords: '', to: address.stack },
  { ...history, keywords: `${history.keywords} rollback revert`, to: address.stackHistory },
  { label: 'Edit', keywords: 'change compose yaml file translate', isChange: true, to: address.editStack },
  {
    label: 'Redeploy',
    keywords: 'deploy plan build',
    isChange: true,
    to: address.deployPlan,
  },
  { ...backUp, to: address.stack, ...choose('Back up…') },
  { label: 'Restore', keywords: 'recover', to: address.stack, ...choose('Restore from a backup…') },
  { label: 'Duplicate', keywords: 'copy clone staging', to: address.stack, ...choose('Duplicate…') },
  { label: 'Export', keywords: '', to: address.stack, buttons: ['Export as stack file…'], isInMenu: true },
  { ...remove, to: address.stack, isInMenu: true },
]

const appPanel = (heading: string, keywords: string, label = `${heading} of`): ObjectPage => ({
  label,
  keywords,
  to: address.app,
  heading,
})

export const appPages: readonly ObjectPage[] = [
  { label: 'Deploy a commit of', keywords: 'release', to: address.app, ...press('Deploy a commit…') },
  appPanel('Versions', 'canary traffic switch'),
  appPanel('Address', 'domain url https'),
  appPanel('Settings', 'environment env variables', 'App settings of'),
  appPanel('Databases', 'attach detach upgrade'),
  { label: 'Add a database to', keywords: 'new create', to: address.app, ...press('Add database') },
  appPanel('Previews', ''),
  { label: 'Preview a branch of', keywords: '', to: address.app, ...choose('Preview a branch…') },
  appPanel('Auto-deploy', 'autodeploy push'),
  { ...appPanel('Webhook', ''), needsServers: true },
  { ...remove, label: 'Remove the app', to: address.app, ...choose('Remove…') },
]

const nodeTab = (tab?: Parameters<typeof address.node>[2]) => (id: string, node: string) =>
  address.node(id, node, tab)

export const nodePages: readonly ObjectPage[] = [
  { ...logs, to: nodeTab('logs') },
  { ...metrics, to: nodeTab('metrics') },
  { label: 'Tasks of', keywords: 'containers ps', to: nodeTab() },
  { ...labels, to: nodeTab('details'), heading: 'Node labels' },
  { label: 'Details of', keywords: 'machine connection', to: nodeTab('details') },
  { label: 'Failure impact of', keywords: 'if this node fails', needsServers: true, to: nodeTab('failure') },
  { ...spec, to: (id, node) => `${address.node(id, node, 'details')}&view=json` },
]

const taskTab =
  (tab?: string) =>
  (id: string, { service, task }: TaskReference) =>
    address.task(id, service, task, tab)

/** The Terminal tab is omitted, because `terminalEntries.ts` opens terminals. */
export const taskPages: readonly ObjectPage<TaskReference>[] = [
  { ...logs, to: taskTab() },
  { label: 'Processes of', keywords: 'top ps', to: taskTab('processes') },
  { ...files, to: taskTab('files') },
  { ...metrics, to: taskTab('metrics') },
  { ...history, to: taskTab('history') },
  { label: 'Inspect', keywords: 'json spec', to: taskTab('inspect') },
  { label: 'Replace', keywords: 'restart kill', to: taskTab(), ...press('Replace task…') },
]

const secretOrConfigPages = (to: ObjectPage['to']): readonly ObjectPage[] => [
  { label: 'Rotate', keywords: 'change update edit', to, ...press('Rotate…') },
  { ...labels, to, heading: 'Labels' },
  { ...remove, to },
]
export const secretPages = secretOrConfigPages(address.secret)
export const configPages = secretOrConfigPages(address.config)

export const volumePages: readonly ObjectPage[] = [
  { ...files, to: address.volumeFiles },
  { ...backUp, to: address.volume, ...press('Back up…') },
  { label: 'Migrate', keywords: 'move copy', to: address.volume, ...press('Migrate…') },
  // Only a network share has the button, so this opens the page.
  { label: 'Location of', keywords: 'change relocate remount nas address', to: address.volume },
  { label: 'Mount', keywords: 'attach', to: address.volume, ...press('Mount in a service…') },
  {
    label: 'Mounts of',
    keywords: 'unmount detach',
    to: address.volume,
    heading: 'Services that mount this volume',
  },
  { ...remove, to: address.volume },
]

export const networkPages: readonly ObjectPage[] = [{ ...remove, to: address.network }]
