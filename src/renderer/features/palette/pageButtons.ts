// Page buttons that the palette can click, so that users do not have to know which page has them.
import { address } from '../../api/addresses.ts'

export interface PageButton {
  /** Shown in the palette. */
  readonly label: string
  readonly also: string
  readonly page: (connectionId: string) => string
  /** Must match the button's text or aria-label exactly. If omitted, the entry only opens the page. */
  readonly press?: string
  readonly reads?: true
}

export const pageButtons: readonly PageButton[] = [
  {
    label: 'Free space…',
    also: 'clean up disk full prune remove unused images cache',
    page: address.images,
    press: 'Free space…',
  },
  { label: 'Pull an image…', also: 'download fetch', page: address.images, press: 'Pull…' },
  {
    label: 'Join tokens',
    also: 'worker manager command docker swarm join add',
    page: address.cluster,
    reads: true,
  },
  {
    label: 'Test connections',
    also: 'ssh reach nodes check links',
    page: address.nodes,
    press: 'Test connections',
    reads: true,
  },
  {
    label: 'Set up a registry…',
    also: 'own images apps push',
    page: address.apps,
    press: 'Set up registry…',
  },
  { label: 'Rebalance', also: 'spread tasks evenly', page: address.nodes, press: 'Rebalance' },
  { label: 'Create a secret…', also: 'new add password key', page: address.secrets, press: 'Create secret…' },
  { label: 'Create a config…', also: 'new add file', page: address.secrets, press: 'Create config…' },
  {
    label: 'Create a network…',
    also: 'new add overlay subnet',
    page: address.networks,
    press: 'Create network…',
  },
  { label: 'New alert rule…', also: 'add create notify warn', page: address.alerts, press: 'New rule' },
  {
    label: 'New automation rule…',
    also: 'schedule cron later repeat job timer',
    page: address.automation,
    press: 'New rule',
  },
  { label: 'Mute all alerts…', also: 'silence quiet snooze', page: address.alerts, press: 'Mute all…' },
  {
    label: 'Back up the swarm…',
    also: 'backup raft save',
    page: address.cluster,
    press: 'Back up now…',
  },
  { label: 'Restore the swarm…', also: 'backup raft recover', page: address.cluster, press: 'Restore…' },
  {
    label: 'Change swarm settings…',
    also: 'raft edit history limit',
    page: address.cluster,
    press: 'Edit the settings…',
  },
]

const patienceMs = 10_000

/** Clicks a button once its page has rendered. A disabled button is focused, which shows why it is disabled. */
export function pressWhenShown(page: string, name: string): void {
  const until = Date.now() + patienceMs
  const look = (): void => {
    const buttons = document.querySelectorAll<HTMLButtonElement>(
      `main[data-page="${CSS.escape(page)}"] button`,
    )
    const button = [...buttons].find((each) => (each.ariaLabel ?? each.textContent.trim()) === name)
    if (button === undefined) {
      if (Date.now() < until) setTimeout(look, 50)
      return
    }
    button.focus()
    button.click()
  }
  look()
}
