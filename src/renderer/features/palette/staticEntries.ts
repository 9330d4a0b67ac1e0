// Lists the palette entries that do not depend on the cluster state: clusters, pages and Swarmdeck commands.
import type { Connection } from '../../../shared/model/connection.ts'
import { address } from '../../api/pageUrls.ts'
import { commandKey } from '../../ui/shortcuts.ts'
import { actionsGroup, type PaletteEffect, type PaletteEntry } from './entryTypes.ts'
import { pageButtons } from './pageButtons.ts'
import type { Searchable } from './search.ts'

interface StaticEntry extends Searchable {
  readonly entry: PaletteEntry
}

const toStaticEntry = (entry: Omit<PaletteEntry, 'status'>, keywords = ''): StaticEntry => ({
  entry: { ...entry, status: null },
  name: entry.label.toLowerCase().replace(/…$/, ''),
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

export function pageEntries({ id, name: note, readOnly }: Connection): readonly StaticEntry[] {
  const pageEntry = (label: string, to: string, keywords = ''): StaticEntry =>
    toStaticEntry({ id: `place ${to}`, group: 'Pages', label, note, effect: { kind: 'open', to } }, keywords)
  const createEntry = (label: string, to: string, keywords: string): StaticEntry =>
    toStaticEntry(
      { id: `create ${to}`, group: actionsGroup, label, note, effect: { kind: 'open', to } },
      keywords,
    )
  return [
    ...(readOnly
      ? []
      : [
          toStaticEntry(
            {
              id: `machines ${id}`,
              group: actionsGroup,
              label: 'Add a node…',
              note,
              effect: { kind: 'setUp', connectionId: id },
            },
            'machines nodes join server worker manager scale out new',
          ),
          createEntry('Create a service', address.newService(id), 'new run add'),
          createEntry('Deploy a stack', address.newStack(id), 'compose file yaml new create add template'),
          createEntry('New app', address.newApp(id), 'create add git repository'),
          createEntry('New volume', address.newVolume(id), 'create add nfs cifs share'),
        ]),
    ...pageButtons
      .filter(({ allowedReadOnly }) => allowedReadOnly === true || !readOnly)
      .map(({ label, keywords, page, buttonLabel }) => {
        const to = page(id)
        const effect: PaletteEffect =
          buttonLabel === undefined ? { kind: 'open', to } : { kind: 'press', to, button: buttonLabel }
        return toStaticEntry(
          { id: `button ${id} ${label}`, group: actionsGroup, label, note, effect },
          keywords,
        )
      }),
    pageEntry('Overview', address.overview(id)),
    pageEntry('Topology', address.topology(id)),
    pageEntry('Nodes', address.nodes(id)),
    pageEntry('Network test', address.networkTest(id), 'firewall ports reach packets'),
    pageEntry('Services', address.services(id)),
    pageEntry('Stacks', address.stacks(id)),
    pageEntry('Apps', address.apps(id)),
    pageEntry('Storage', address.storage(id), 'volumes nfs cifs'),
    pageEntry('Secrets & configs', address.secrets(id), 'passwords'),
    pageEntry('Networks', address.networks(id)),
    pageEntry('Images', address.images(id), 'free space prune clean disk pull'),
    pageEntry('Activity', address.activity(id), 'events audit history'),
    pageEntry('Alerts', address.alerts(id)),
    pageEntry('Automation', address.automation(id)),
    pageEntry(
      'Cluster',
      address.cluster(id),
      'join token unlock key autolock back up backup restore certificate swarm',
    ),
  ]
}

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
  command('Add a cluster by address…', '', { kind: 'command', command: 'add' }, undefined, 'connect ssh'),
  command('Set up a new swarm', '', { kind: 'setUp', connectionId: null }, undefined, 'create machines'),
  command('Open the demo swarm', '', { kind: 'command', command: 'demo' }),
  command(
    'Settings',
    'Open',
    { kind: 'open', to: address.settings },
    [commandKey, ','],
    'preferences options',
  ),
  command('Color scheme: system', '', { kind: 'command', command: 'schemeAuto' }, undefined, 'colour theme'),
  command('Color scheme: light', '', { kind: 'command', command: 'schemeLight' }, undefined, 'colour theme'),
  command(
    'Color scheme: dark',
    '',
    { kind: 'command', command: 'schemeDark' },
    undefined,
    'colour theme night',
  ),
]
