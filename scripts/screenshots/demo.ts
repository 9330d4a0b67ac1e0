// Screenshots of the demo swarm: every page, plus the important states and dialogs.
import type { Page } from '@playwright/test'
import type { DesktopSession } from '../../e2e/electron/session.ts'
import { ActionDialog } from '../../e2e/pages/actionDialog.ts'
import { Screen } from '../../e2e/pages/cluster.ts'
import { Welcome } from '../../e2e/pages/welcome.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { type Camera, waitForRender, withWindow } from './takeScreenshot.ts'
import {
  deploySample,
  deployUpdate,
  editSettings,
  fillForm,
  chooseFromMenu,
  planUpdate,
  press,
  removeByForce,
  searchLog,
  selectThree,
  startDrain,
  testShare,
  typeUnknownKey,
} from './demoInteractions.ts'
import { openHostKeyDialog, startUnknownHost } from './unknownHost.ts'

interface Screenshot {
  readonly name: string
  /**
   * The page's route, such as `services/shop_web`. Without a leading slash, it is relative to the demo
   * cluster.
   */
  readonly path: string
  /** Runs before the screenshot is taken. */
  readonly act?: (page: Page) => Promise<unknown>
  readonly narrow?: boolean
}

const openNode = (name: string) => (page: Page) => page.getByRole('link', { name, exact: true }).click()
const onNode = (name: string, act: (page: Page) => Promise<unknown>) => async (page: Page) => {
  await openNode(name)(page)
  await waitForRender(page)
  await act(page)
}

const screenshots: readonly Screenshot[] = [
  { name: 'welcome', path: '/' },
  { name: 'add-by-address', path: '/', act: (page) => new Welcome(page).addByAddress() },
  { name: 'settings', path: '/settings' },
  {
    name: 'overview',
    path: 'overview',
    // Wait for the sparklines.
    act: (page) => page.waitForTimeout(10_000),
    narrow: true,
  },
  { name: 'topology', path: 'topology?sel=service%3Ashop_api', narrow: true },
  { name: 'nodes', path: 'nodes' },
  { name: 'node', path: 'nodes', act: openNode('demo-node4') },
  { name: 'drain', path: 'nodes', act: onNode('demo-node4', press('Drain')) },
  { name: 'promote', path: 'nodes', act: onNode('demo-node4', press('Promote')) },
  { name: 'demote', path: 'nodes', act: onNode('demo-node2', press('Demote')) },
  { name: 'remove-node', path: 'nodes', act: onNode('demo-node4', removeByForce) },
  { name: 'services', path: 'services', narrow: true },
  { name: 'services-selected', path: 'services', act: selectThree },
  { name: 'service', path: 'services/shop_checkout' },
  { name: 'service-metrics', path: 'services/shop_api/metrics' },
  { name: 'task', path: 'services/shop_api/tasks/1/files' },
  { name: 'logs', path: 'services/shop_api/logs', act: searchLog, narrow: true },
  { name: 'service-settings', path: 'services/shop_web/settings' },
  { name: 'service-spec', path: 'services/shop_web/settings?view=json' },
  { name: 'scale', path: 'services/shop_web', act: press('Scale') },
  { name: 'remove', path: 'services/shop_web', act: chooseFromMenu(/More/, /Remove/) },
  { name: 'edit-service', path: 'services/shop_web/edit', act: editSettings, narrow: true },
  { name: 'create-service', path: 'services/new', act: fillForm, narrow: true },
  { name: 'stacks', path: 'stacks' },
  { name: 'stack', path: 'stacks/shop' },
  { name: 'deploy', path: 'deploy' },
  { name: 'stack-files', path: 'stacks/shop/edit', narrow: true },
  { name: 'stack-error', path: 'stacks/auth/edit', act: typeUnknownKey },
  { name: 'stack-plan', path: 'stacks/shop/edit', act: planUpdate, narrow: true },
  { name: 'stack-history', path: 'stacks/shop/history' },
  { name: 'stack-remove', path: 'stacks/shop', act: chooseFromMenu(/^More actions/, /^Remove/) },
  { name: 'apps', path: 'apps' },
  { name: 'app', path: 'apps/shop_web', narrow: true },
  { name: 'new-app', path: 'apps/+new' },
  { name: 'sites', path: 'sites', act: openOutages, narrow: true },
  { name: 'storage', path: 'storage' },
  { name: 'volume', path: 'storage/shop_uploads' },
  { name: 'new-volume', path: 'storage/+new', narrow: true },
  { name: 'nfs-volume', path: 'storage', act: testShare },
  { name: 'backups', path: 'backups' },
  { name: 'secrets', path: 'secrets', narrow: true },
  { name: 'secret', path: 'secrets/secret/shop_payment-key' },
  { name: 'create-secret', path: 'secrets', act: press('New secret') },
  { name: 'rotate-secret', path: 'secrets/secret/shop_payment-key', act: press('Rotate…') },
  { name: 'config', path: 'secrets/config/monitoring_prometheus-yml' },
  { name: 'networks', path: 'networks' },
  { name: 'network', path: 'networks/ingress' },
  { name: 'images', path: 'images', narrow: true },
  { name: 'free-space', path: 'images', act: press('Free space…'), narrow: true },
  { name: 'create-network', path: 'networks', act: press('New network') },
  { name: 'activity', path: 'activity' },
  { name: 'alerts', path: 'automation/alerts', act: press('Show rules') },
  { name: 'cluster', path: 'cluster', narrow: true },
  { name: 'join-tokens', path: 'nodes', act: press('Join tokens…') },
  { name: 'add-node', path: 'nodes', act: press('Add a node') },
  {
    name: 'autolock',
    path: 'cluster',
    act: (page) => page.getByRole('switch', { name: 'Autolock' }).press('Space'),
  },
  { name: 'swarm-settings', path: 'cluster?open=advanced', act: press('Edit the settings…') },
  { name: 'back-up', path: 'backups?open=advanced', act: press('Back up Raft state…') },
  { name: 'leave', path: 'cluster', act: press('Leave swarm…') },
  { name: 'palette', path: 'overview', act: (page) => page.keyboard.press('Control+K') },
  { name: 'not-found', path: 'services/nothing' },
  { name: 'operations', path: 'nodes', act: onNode('demo-node4', startDrain), narrow: true },
  { name: 'project', path: 'deploy', act: deploySample, narrow: true },
  { name: 'stack-deploy', path: 'stacks/shop/edit', act: deployUpdate, narrow: true },
]

/** Takes all screenshots, or only the named one. Continues after a failure and returns the failure messages. */
export const captureDemo = (session: DesktopSession, camera: Camera, only?: string): Promise<string[]> =>
  withWindow(session, async (open) => await captureAll(await open('/'), camera, only), ['--demo'])

async function openOutages(page: Page): Promise<void> {
  await page
    .getByRole('row', { name: /shop\.example\.test/ })
    .getByText('Up', { exact: true })
    .click()
  await page.getByText('Responds with 500').waitFor()
}

async function captureAll(page: Page, camera: Camera, only: string | undefined): Promise<string[]> {
  const failed: string[] = []
  await page.waitForURL(/\/c\/[^/]+\/overview/)
  const id = /\/c\/([^/]+)/.exec(page.url())?.[1] ?? ''
  await seedActivity(new Screen(page, id))
  const unknownHost = await startUnknownHost()
  try {
    const all = [...screenshots, { name: 'first-contact', path: '/', act: openHostKeyDialog(unknownHost) }]
    for (const { name, path, act, narrow = false } of all) {
      if ((only !== undefined && only !== name) || !camera.wants(name)) continue
      await reset(page, path.startsWith('/') ? path : `/c/${id}/${path}`)
      try {
        await act?.(page)
        await waitForRender(page)
        await camera.take(page, name, { narrow })
      } catch (error) {
        failed.push(`${name}: ${errorMessage(error)}`)
      }
    }
  } finally {
    unknownHost.close()
  }
  return failed
}

/** Loads a page from scratch, and discards what was typed there for an earlier screenshot. */
async function reset(page: Page, path: string): Promise<void> {
  await page.evaluate((hash) => history.replaceState(history.state, '', `#${hash}`), path)
  await page.reload()
  await waitForRender(page)
  const discard = page.getByRole('button', { name: 'Discard draft' })
  if (!(await discard.isVisible())) return
  await discard.click()
  // Reload again to remove the notification.
  await page.reload()
  await waitForRender(page)
}

/** Scales a service, so that the Activity page and the operations tray are not empty. */
async function seedActivity(screen: Screen): Promise<void> {
  const dialog = new ActionDialog(screen.page)
  await screen.goTo('services/shop_web')
  await screen.button('Scale…').click()
  await dialog.field('Replicas').fill('8')
  await dialog.confirm('Scale shop_web to 8')
}
