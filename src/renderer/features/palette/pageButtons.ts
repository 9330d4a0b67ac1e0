// Makes buttons from various pages available in the command palette, so that users need not know where they are.
import { address } from '#api/pageUrls.ts'

export interface PageButton {
  /** The text of the palette entry. */
  readonly label: string
  readonly keywords: string
  readonly page: (connectionId: string) => string
  /**
   * The exact text or aria-label of the button to click. For a menu item, list the menu's button first. If
   * omitted, the entry only opens the page.
   */
  readonly buttonLabel?: string | readonly string[]
  readonly allowedReadOnly?: true
  /** Omitted for Docker Desktop and similar tools. */
  readonly needsServers?: true
}

export const pageButtons: readonly PageButton[] = [
  {
    label: 'Free space…',
    keywords: 'clean up disk full prune remove unused images cache',
    page: address.images,
    buttonLabel: 'Free space…',
  },
  { label: 'Pull an image…', keywords: 'download fetch', page: address.images, buttonLabel: 'Pull…' },
  {
    label: 'Test connections',
    needsServers: true,
    keywords: 'ssh reach nodes check links',
    page: address.nodes,
    buttonLabel: ['Manage', 'Test connections'],
    allowedReadOnly: true,
  },
  {
    label: 'Connect nodes…',
    needsServers: true,
    keywords: 'ssh host key trust login credentials',
    page: address.nodes,
    buttonLabel: ['Manage', 'Connect nodes…'],
    allowedReadOnly: true,
  },
  {
    label: 'Join tokens…',
    needsServers: true,
    keywords: 'command worker manager docker swarm allow address',
    page: address.nodes,
    buttonLabel: 'Join tokens…',
  },
  {
    label: 'Set up a registry…',
    needsServers: true,
    keywords: 'own images apps push',
    page: address.apps,
    buttonLabel: 'Set up registry…',
  },
  {
    label: 'Rebalance…',
    needsServers: true,
    keywords: 'spread tasks evenly',
    page: address.nodes,
    buttonLabel: ['Manage', 'Rebalance…'],
  },
  {
    label: 'New secret…',
    keywords: 'create add password key',
    page: address.secrets,
    buttonLabel: 'New secret…',
  },
  {
    label: 'New config…',
    keywords: 'create add file',
    page: address.secrets,
    buttonLabel: 'New config…',
  },
  {
    label: 'New network…',
    keywords: 'create add overlay subnet',
    page: address.networks,
    buttonLabel: 'New network…',
  },
  {
    label: 'New alert rule…',
    keywords: 'add create notify warn',
    page: address.alerts,
    buttonLabel: 'New alert rule…',
  },
  {
    label: 'New automation rule…',
    keywords: 'add create schedule later repeat timer',
    page: address.automation,
    buttonLabel: 'New rule',
  },
  {
    label: 'Mute all problems…',
    keywords: 'silence quiet snooze',
    page: address.overview,
    buttonLabel: 'Mute all…',
  },
  {
    label: 'Set up backups…',
    keywords: 'backup schedule nightly daily start s3 passphrase',
    page: (connectionId) => address.openOnBackups(connectionId, 'setup'),
  },
  {
    label: 'Back up all…',
    keywords: 'backup everything data now',
    page: (connectionId) => address.openOnBackups(connectionId, 'backUpAll'),
  },
  {
    label: 'Backup destinations',
    keywords: 's3 bucket ssh folder passphrase',
    page: (connectionId) => address.openOnBackups(connectionId, 'destinations'),
    allowedReadOnly: true,
  },
  {
    label: 'Back up Raft state…',
    needsServers: true,
    keywords: 'swarm managers backup save',
    page: (connectionId) => address.openOnBackups(connectionId, 'advanced'),
    buttonLabel: 'Back up Raft state…',
  },
  {
    label: 'Restore Raft state…',
    needsServers: true,
    keywords: 'swarm managers backup recover',
    page: (connectionId) => address.openOnBackups(connectionId, 'advanced'),
    buttonLabel: 'Restore Raft state…',
  },
  {
    label: 'Restore a cluster…',
    keywords: 'backup rebuild recover disaster lost stack',
    page: address.backups,
    buttonLabel: 'Restore a cluster…',
  },
  {
    label: 'Restrict swarm ports…',
    needsServers: true,
    keywords: 'firewall close block',
    page: address.cluster,
    buttonLabel: ['Change', 'Restrict ports…'],
  },
  {
    label: 'Change swarm settings…',
    keywords: 'raft edit history limit',
    page: address.clusterAdvanced,
    buttonLabel: 'Edit the settings…',
  },
]
