// The panels and settings that the command palette can scroll to.
import { address } from '#api/pageUrls.ts'

export interface PagePanel {
  readonly label: string
  /** The panel's title on the page, if it differs from the label. */
  readonly heading?: string
  /** Synonyms, and the settings in the panel. */
  readonly keywords: string
  /** Omitted for Docker Desktop and similar tools. */
  readonly needsServers?: true
  readonly onlyIn?: 'desktop' | 'browser'
}

export const clusterPanels: readonly (PagePanel & { readonly page: (connectionId: string) => string })[] = [
  {
    page: address.cluster,
    label: 'Swarm ports',
    needsServers: true,
    keywords: 'firewall ufw allowed addresses unrestrict remove restriction',
  },
  {
    page: address.cluster,
    label: 'Exposure',
    keywords: 'security review audit hardening open ports public ssh key passwords',
  },
  { page: address.cluster, label: 'Managers', needsServers: true, keywords: 'quorum leader' },
  { page: address.cluster, label: 'Certificates', keywords: 'ca tls expiry' },
  {
    page: address.cluster,
    label: 'Site checks',
    keywords: 'website monitor url turn off disable',
  },
  { page: address.cluster, label: 'Autolock', keywords: 'lock unlock key encryption' },
  { page: address.cluster, label: 'Shared stack history', keywords: 'revisions team records' },
  {
    page: address.cluster,
    label: 'Raft and scheduling',
    keywords: 'swarm snapshot interval election dispatcher heartbeat address pool data path',
  },
  { page: address.cluster, label: 'Engines', keywords: 'docker version' },
  {
    page: address.alerts,
    label: 'Notification channels',
    heading: 'Channels',
    keywords:
      'alerts notify slack discord mattermost teams telegram ntfy phone smtp email webhook quiet hours',
  },
  { page: address.alerts, label: 'Alert rules', keywords: 'thresholds' },
  { page: address.alerts, label: 'Alert history', heading: 'History', keywords: 'resolved past' },
  {
    page: address.apps,
    label: 'App infrastructure',
    keywords: 'set up traefik reverse proxy https ssl letsencrypt',
  },
  {
    page: address.sites,
    label: 'Your own certificates',
    heading: 'Traefik',
    keywords: 'add remove wildcard pem dns challenge',
  },
]

export const settingsPanels: readonly PagePanel[] = [
  { label: 'Appearance', keywords: 'look' },
  {
    label: 'Start at login',
    heading: 'Desktop',
    keywords: 'desktop autostart startup boot tray',
    onlyIn: 'desktop',
  },
  {
    label: 'Always-on host',
    keywords: 'install update uninstall move rules server remote attach',
    onlyIn: 'desktop',
  },
  { label: 'Heartbeat', keywords: 'healthchecks dead man switch watchdog' },
  {
    label: 'People and tokens',
    keywords: 'users accounts roles permissions access rest api key team',
    onlyIn: 'browser',
  },
  { label: 'Registries', keywords: 'registry login log in credentials docker hub ghcr private' },
  { label: 'Git servers', keywords: 'credentials login github gitlab' },
  { label: 'About', keywords: 'version check for updates data folder diagnostics licenses' },
  { label: 'Keyboard shortcuts', heading: 'Keyboard', keywords: 'hotkeys keys' },
]
