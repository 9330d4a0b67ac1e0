// Lists the palette entries that do not depend on the cluster state: clusters, pages and Swarmdeck commands.
import type { Connection } from '#shared/model/connection.ts'
import { getCapabilities } from '#shared/swarm/capabilities.ts'
import { address } from '#api/pageUrls.ts'
import { commandKey } from '#ui/navigation/shortcuts.ts'
import {
  actionsGroup,
  type PaletteEffect,
  type PaletteEntry,
  type PaletteClusterState,
} from './entryTypes.ts'
import { pageButtons } from './pageButtons.ts'
import { clusterPanels, settingsPanels } from './pagePanels.ts'
import {
  clusterPages,
  findParentPage,
  getPageUrl,
  matchClusterPage,
  type ClusterPage,
} from '#api/clusterPages.ts'

export interface StaticEntry {
  readonly entry: PaletteEntry
  readonly keywords: string
}

export const settingsGroup = 'Panels and settings'

const toStaticEntry = (entry: Omit<PaletteEntry, 'status'>, keywords = ''): StaticEntry => ({
  entry: { ...entry, status: null },
  keywords,
})

export const clusterEntry = ({ id, name, demo, address: clusterAddress }: Connection): StaticEntry =>
  toStaticEntry({
    id: `cluster ${id}`,
    group: 'Clusters',
    label: name,
    note: demo ? 'Demo' : clusterAddress,
    effect: { kind: 'open', to: address.overview(id) },
  })

export function pageEntries({ connection, nodes }: PaletteClusterState): readonly StaticEntry[] {
  const { id, name, readOnly } = connection
  const { hasServers } = getCapabilities(connection, nodes)
  const isOffered = (item: { readonly needsServers?: true }) => hasServers || !item.needsServers
  const entry = (
    group: string,
    label: string,
    keywords: string,
    effect: PaletteEffect,
    parent?: ClusterPage,
  ) => {
    const note = parent === undefined ? name : `${parent.title} · ${name}`
    return toStaticEntry({ id: `${group} ${label}`, group, label, note, effect }, keywords)
  }
  const pages = clusterPages.filter(isOffered).flatMap((page) => {
    if (page.keywords === undefined || (page.isForm && readOnly)) return []
    const effect = { kind: 'open', to: getPageUrl(id, page) } as const
    return page.isForm
      ? entry(actionsGroup, page.title, page.keywords, effect)
      : entry('Pages', page.title, page.keywords, effect, findParentPage(page))
  })
  const buttons = pageButtons
    .filter(isOffered)
    .filter(({ allowedReadOnly }) => allowedReadOnly === true || !readOnly)
    .map(({ label, keywords, page, buttonLabel = [] }) =>
      entry(actionsGroup, label, keywords, { kind: 'open', to: page(id), buttons: [buttonLabel].flat() }),
    )
  const panels = clusterPanels.filter(isOffered).map(({ label, heading = label, keywords, page }) => {
    const to = page(id)
    const effect = { kind: 'open', to, heading } as const
    return entry(settingsGroup, label, `${keywords} ${heading}`, effect, matchClusterPage(to)?.page)
  })
  const addNode = entry(
    actionsGroup,
    'Add a node…',
    'machines join server worker manager scale out new ssh',
    {
      kind: 'open',
      to: address.addNode(id),
    },
  )
  return [
    ...(readOnly || !hasServers ? [] : [addNode]),
    ...pages,
    ...buttons,
    ...panels,
    entry(actionsGroup, 'Edit this connection…', 'rename cluster swarm name change address read-only', {
      kind: 'connection',
      dialog: 'edit',
      connection,
    }),
    entry(actionsGroup, 'Remove this connection…', 'forget delete cluster', {
      kind: 'connection',
      dialog: 'remove',
      connection,
    }),
  ]
}

export const settingsEntries = (isDesktop: boolean): readonly StaticEntry[] =>
  settingsPanels
    .filter(({ onlyIn }) => onlyIn !== (isDesktop ? 'browser' : 'desktop'))
    .map(({ label, heading = label, keywords }) => {
      const effect = { kind: 'open', to: address.settings, heading } as const
      return toStaticEntry({ id: label, group: settingsGroup, label, note: 'Settings', effect }, keywords)
    })

const command = (
  label: string,
  note: string,
  effect: PaletteEffect,
  keys?: readonly string[],
  keywords = '',
): StaticEntry =>
  toStaticEntry(
    { id: label, group: 'Swarmdeck', label, note, effect, ...(keys === undefined ? {} : { keys }) },
    keywords,
  )
export const commandEntries: readonly StaticEntry[] = [
  command('Your clusters', 'Open', { kind: 'open', to: address.welcome }),
  command(
    'Add a cluster by address…',
    '',
    { kind: 'command', command: 'add' },
    undefined,
    'new connect connection ssh',
  ),
  command('Set up a new swarm', '', { kind: 'setUp' }, undefined, 'create init machines cluster'),
  command('Open the demo swarm', '', { kind: 'command', command: 'demo' }),
  command(
    'Settings',
    'Open',
    { kind: 'open', to: address.settings },
    [commandKey, ','],
    'preferences options',
  ),
  command('Manual', '', { kind: 'command', command: 'manual' }, undefined, 'help docs documentation guide'),
  command(
    'Color scheme: system',
    '',
    { kind: 'command', command: 'schemeAuto' },
    undefined,
    'colour theme mode',
  ),
  command(
    'Color scheme: light',
    '',
    { kind: 'command', command: 'schemeLight' },
    undefined,
    'colour theme mode',
  ),
  command(
    'Color scheme: dark',
    '',
    { kind: 'command', command: 'schemeDark' },
    undefined,
    'colour theme mode night',
  ),
]
