// After the command palette opens a page, scrolls to a panel or presses a button there.

export interface PageControl {
  /** The title of the panel or section to scroll to. */
  readonly heading?: string
  /** The text or aria-label of the button to press. For a menu item, list the menu's button first. */
  readonly buttons?: readonly string[]
}

const TIMEOUT_MS = 10_000
const POLL_INTERVAL_MS = 50
/** Panels above the target may still be loading, which moves the target. */
const SCROLL_AGAIN_AFTER_MS = [300, 1000]
const HIGHLIGHT_MS = 2000

export async function revealControl(url: string, { heading, buttons = [] }: PageControl): Promise<void> {
  const page = `main[data-page="${CSS.escape(url.replace(/\?.*/, ''))}"]`
  if (heading !== undefined) {
    const title = await waitFor(() => findByName(`${page} :is(h2, h3, summary)`, heading))
    if (title !== undefined) showSection(title)
  }
  for (const [index, name] of buttons.entries()) {
    const button = await waitFor(() => findByName(index === 0 ? `${page} button` : '[role="menuitem"]', name))
    if (button === undefined) return
    // If the button is disabled, the focus opens a tooltip that explains why. It may be enabled once data has loaded.
    button.focus()
    const isEnabled = () => button.ariaDisabled !== 'true'
    await waitFor(() => isEnabled() || document.activeElement !== button || undefined)
    if (!isEnabled()) return
    button.click()
  }
}

const findByName = (selector: string, name: string): HTMLElement | undefined =>
  [...document.querySelectorAll<HTMLElement>(selector)].find(
    (each) => (each.ariaLabel ?? each.textContent.trim()) === name,
  )

/** Starts with a delay, because the closing palette moves the focus. Returns undefined on timeout. */
async function waitFor<T>(find: () => T | undefined): Promise<T | undefined> {
  const deadline = Date.now() + TIMEOUT_MS
  while (Date.now() < deadline) {
    await new Promise((resolve) => setTimeout(resolve, POLL_INTERVAL_MS))
    const found = find()
    if (found !== undefined) return found
  }
  return undefined
}

function showSection(title: HTMLElement): void {
  title.closest('details:not([open])')?.querySelector('summary')?.click()
  const section = title.closest<HTMLElement>('section, details') ?? title
  const scroll = () => document.activeElement === section && section.scrollIntoView({ block: 'nearest' })
  section.tabIndex = -1
  section.focus({ preventScroll: true })
  scroll()
  for (const delay of SCROLL_AGAIN_AFTER_MS) setTimeout(scroll, delay)
  section.animate({ outline: ['2px solid var(--sd-accent)', '2px solid transparent'] }, HIGHLIGHT_MS)
}
