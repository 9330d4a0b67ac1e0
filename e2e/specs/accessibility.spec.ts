// Runs axe twice on every page and dialog. One run uses light mode and a typical window size. The other uses
// dark mode and the smallest size. Other combinations are skipped, because violations rarely depend on both
// color and size. Also checks that no screen has more than one filled button.
import type { Page } from '@playwright/test'
import axe from 'axe-core'
import { expect, test } from '../fixtures/swarmdeck.ts'
import { findFilledButtons } from '../pages/filledButtons.ts'
import { Welcome } from '../pages/welcome.ts'
import { StackScreen } from '../pages/stackScreen.ts'

const windows = [
  { width: 1440, height: 900, colorScheme: 'light' },
  { width: 1024, height: 700, colorScheme: 'dark' },
] as const

/** Returns one short line for each axe violation. */
async function findViolations(page: Page, label: string): Promise<string[]> {
  // Wait for animations, because a dialog that is fading in fails the contrast check.
  await page.evaluate(() =>
    Promise.all(document.getAnimations().map((each) => each.finished.catch(() => null))),
  )
  // To save time, load axe only once and transfer only the violations from the page.
  if (!(await page.evaluate(() => 'axe' in window))) await page.evaluate(axe.source)
  const violations = await page.evaluate<axe.Result[]>(
    "axe.run({ resultTypes: ['violations'] }).then((results) => results.violations)",
  )
  return violations.flatMap(({ id, help, nodes }) =>
    nodes.map((node) => `${label}: ${id}: ${help}: ${node.target.join(' ')}: ${node.html.slice(0, 160)}`),
  )
}

for (const { colorScheme, ...size } of windows) {
  test(`has no accessibility violations at ${size.width}x${size.height} in ${colorScheme} mode`, async ({
    swarmdeck,
  }) => {
    // The test runs about fifty scans. Each can take several seconds on a busy computer.
    test.setTimeout(900_000)
    const page = await swarmdeck.open()
    await page.setViewportSize(size)
    await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' })
    const found: string[] = []
    const scan = async (label: string) => {
      found.push(...(await findViolations(page, label)))
      const filled = await findFilledButtons(page)
      if (filled.length > 1) found.push(`${label}: several filled buttons: ${filled.join(', ')}`)
    }

    await expect(page.getByRole('button', { name: 'Open the demo swarm' })).toBeVisible()
    await scan('welcome, empty')
    await page.getByRole('main').getByRole('button', { name: 'Add by address' }).click()
    await expect(page.getByRole('dialog')).toBeVisible()
    await scan('add by address')
    await page.keyboard.press('Escape')
    const screen = await new Welcome(page).openDemo()
    await expect(screen.region('Nodes')).toBeVisible()
    await scan('overview')
    await screen.goTo('topology')
    await expect(screen.main.getByRole('option', { name: /^shop_api/ })).toBeVisible()
    await scan('topology')
    await screen.goTo('metrics')
    await expect(screen.main.getByRole('slider').first()).toBeVisible()
    await scan('metrics')

    for (const route of [
      'nodes',
      'nodes/network-test',
      'services',
      'stacks',
      'apps',
      'sites',
      'networks',
      'images',
    ] as const) {
      await screen.goTo(route)
      await expect(screen.main.getByRole('grid').getByRole('row').nth(1)).toBeVisible()
      await scan(route)
      expect(await findFilledButtons(page), route).toEqual(['Deploy'])
    }
    await screen.goTo('sites')
    await screen.table('Sites').row('shop.example.test').getByText('Up', { exact: true }).click()
    await expect(screen.table('Outages').rows.first()).toBeVisible()
    await scan('outages')
    await screen.goTo('apps/shop_web')
    await expect(screen.main.getByRole('log')).toContainText('npm run build')
    await scan('app')
    await screen.goTo('storage')
    await expect(screen.table('Volumes').rows.first()).toBeVisible()
    await scan('storage')
    await screen.table('Volumes').rows.first().getByRole('link').first().click()
    await expect(screen.main.getByRole('region', { name: 'On nodes', exact: true })).toBeVisible()
    await scan('volume')
    await screen.goTo('services/auth_db/files')
    await screen.button('config.yml').click()
    await screen.main.getByRole('textbox', { name: 'Content of /config.yml' }).waitFor()
    await scan('file editor')
    await screen.goTo('storage/+new')
    await page.getByRole('textbox', { name: 'Server' }).fill('127.0.0.1')
    await page.getByRole('textbox', { name: 'Export' }).fill('/srv/site')
    await expect(screen.region('Test the share')).toBeVisible()
    await scan('new volume')
    await screen.goTo('backups')
    await expect(screen.table('Backups').rows.first()).toBeVisible()
    await screen.main.getByText('Advanced', { exact: true }).click()
    await scan('backups')
    for (const button of ['Back up Raft state…', 'Restore Raft state…']) {
      await screen.button(button).click()
      await expect(screen.dialog.getByRole('button', { name: 'Cancel' })).toBeVisible()
      await scan(button)
      await screen.page.keyboard.press('Escape')
      await expect(screen.dialog).toBeHidden()
    }
    await screen.goTo('storage/+shares')
    await expect(screen.main).toContainText('nas.example.test')
    await scan('shares')
    await screen.goTo('secrets')
    await expect(screen.table('Secrets & configs').rows.first()).toBeVisible()
    await scan('secrets')
    await screen.button('New secret…').click()
    await expect(screen.dialog).toBeVisible()
    await scan('create secret')
    await page.keyboard.press('Escape')
    await expect(screen.dialog).toBeHidden()
    await screen.goTo('secrets/config/monitoring_prometheus-yml')
    await expect(screen.main.getByRole('region', { name: 'Content', exact: true })).toContainText(
      'scrape_interval',
    )
    await scan('config')
    await screen.goTo('networks/ingress')
    await expect(screen.region('Addresses and options')).toBeVisible()
    await scan('network')
    await screen.goTo('nodes')
    const nodes = screen.table('Nodes')
    await nodes.rows.nth(1).getByRole('checkbox').click()
    await nodes.bulkAction('Drain…').click()
    await expect(screen.dialog.getByText('Details', { exact: true })).toBeVisible()
    await scan('drain')
    await page.keyboard.press('Escape')
    await expect(screen.dialog).toBeHidden()
    await nodes.rows.first().getByRole('link').first().click()
    await expect(screen.tab('Details')).toBeVisible()
    await scan('node')
    await screen.tab('Details').click()
    await expect(screen.region('Connection to this node')).toBeVisible()
    await scan('node details')
    await screen.button('Set custom route…').click()
    await expect(screen.dialog.getByRole('button', { name: 'Test and save' })).toBeVisible()
    await scan('custom node connection')
    await page.keyboard.press('Escape')
    await expect(screen.dialog).toBeHidden()
    for (const action of ['Promote', 'Remove…']) {
      await screen.goTo('nodes')
      const worker = nodes.rows.filter({ hasText: 'Worker' }).first()
      await worker.getByRole('button', { name: /^Actions for / }).click()
      await page.getByRole('menuitem', { name: action }).click()
      // Demo nodes cannot be reached over SSH, so the dialog shows an error and offers forced removal.
      await expect(
        screen.dialog.getByText('Details', { exact: true }).or(screen.dialog.getByRole('alert')).first(),
      ).toBeVisible()
      await scan(action)
      await page.keyboard.press('Escape')
      await expect(screen.dialog).toBeHidden()
    }

    await screen.goTo('stacks')
    await screen.table('Stacks').rows.first().getByRole('link').first().click()
    await expect(screen.main.getByRole('grid').getByRole('row').nth(1)).toBeVisible()
    await scan('stack')
    await screen.goTo('stacks/shop/history')
    await expect(new StackScreen(screen).revision(1)).toBeVisible()
    await scan('history of a stack')
    await screen.goTo('deploy')
    await expect(screen.button(/^Compose file/)).toBeVisible()
    await scan('deploy')
    await screen.goTo('stacks/shop/edit')
    const code = new StackScreen(screen)
    await expect(code.code).toContainText('services')
    await code.expectValid()
    await scan('files of a stack')
    await code.plan()
    await scan('plan of a stack')
    await screen.button('Edit files').click()
    await code.write('services:\n  web:\n    imagee: nginx\n')
    await expect(code.problems.locator('[data-severity=error]').first()).toBeVisible()
    await scan('files of a stack, with an error')
    await screen.button('Translate').click()
    await expect(screen.main.getByRole('complementary', { name: 'Changes for Swarm' })).toBeVisible()
    await scan('translation of a project')

    await screen.goTo('services?sort=updated')
    const services = screen.table('Services')
    await services.rows.first().getByRole('checkbox').click()
    await scan('services, one selected')
    await services.rows.first().getByRole('link').first().click()
    await expect(screen.button('Scale…')).toBeVisible()
    await scan('service')
    for (const [button, field] of [
      ['Scale…', 'Replicas'],
      ['Change image…', 'Image'],
    ] as const) {
      if (await screen.button(button).isDisabled()) continue
      await screen.button(button).click()
      await screen.dialog.getByRole('textbox', { name: field }).fill('-1')
      await scan(button)
      await page.keyboard.press('Escape')
      await expect(screen.dialog).toBeHidden()
    }
    for (const tab of ['Logs', 'Settings', 'History']) {
      await screen.tab(tab).click()
      await expect(screen.main.getByRole('tabpanel', { name: tab })).not.toBeEmpty()
      await scan(`service, ${tab}`)
    }
    await screen.button('Restart…').click()
    await screen.dialog.getByRole('button', { name: /^Restart / }).click()
    await expect(screen.dialog).toBeHidden()
    await screen.operations.expand()
    await scan('operations')
    await screen.operations.collapse()

    await screen.goTo('services/shop_web/tasks/1')
    for (const tab of ['Logs', 'Terminal', 'Processes', 'Files', 'Metrics', 'History', 'Inspect']) {
      await screen.tab(tab).click()
      await expect(screen.main.getByRole('tabpanel', { name: tab })).not.toBeEmpty()
      await expect(screen.main.getByRole('status', { name: /^(Reading|Loading)/ })).toHaveCount(0)
      await scan(`task, ${tab}`)
    }

    await screen.goTo('services/new')
    const form = page.getByRole('form', { name: 'New service' })
    await expect(form).toBeVisible()
    await scan('new service')
    const folded = form.getByRole('heading').getByRole('button', { expanded: false })
    while ((await folded.count()) > 0) await folded.first().click()
    for (const noun of ['port', 'variable', 'mount', 'label', 'constraint']) {
      await form.getByRole('button', { name: `Add ${noun}`, exact: true }).click()
    }
    await form.getByRole('button', { name: 'Create service' }).click()
    await scan('new service, invalid')
    await screen.goTo('services/shop_web/edit')
    const settings = page.getByRole('form', { name: 'Settings of shop_web' })
    await settings.getByRole('textbox', { name: 'Memory limit' }).fill('1 GiB')
    await expect(settings.getByRole('list', { name: 'Changes' })).toBeVisible()
    await scan('edit a service')
    await settings.getByRole('button', { name: 'Undo all' }).click()

    await screen.goTo('activity')
    await expect(screen.main.getByRole('listitem').first()).toBeVisible()
    await scan('activity')

    await screen.goTo('automation')
    await screen.main.getByRole('grid').getByText('Clear expired sessions').click()
    await expect(screen.region('Runs of Clear expired sessions')).toContainText(/exit code 0/i)
    await scan('automation, runs')
    await screen.button('Edit…').click()
    await expect(
      screen.dialog.getByRole('list', { name: 'Next run times' }).getByRole('listitem'),
    ).toHaveCount(3)
    await scan('edit a rule')
    await screen.dialog.getByRole('button', { name: 'Add action…' }).click()
    await scan('add an action to a rule')
    await page.keyboard.press('Escape')
    await screen.dialog.getByRole('button', { name: 'Cancel' }).click()
    await expect(screen.dialog).toBeHidden()

    await screen.goTo('cluster?open=advanced')
    await expect(screen.region('Raft and scheduling').getByText('Snapshot interval')).toBeVisible()
    await scan('cluster')
    for (const button of ['Rotate the CA…', 'Edit the settings…', 'Leave swarm…', 'Add a node…']) {
      await screen.button(button).click()
      await expect(screen.dialog.getByRole('button', { name: 'Cancel' })).toBeVisible()
      await scan(button)
      await page.keyboard.press('Escape')
      await expect(screen.dialog).toBeHidden()
    }
    await screen.goTo('cluster/recovery')
    await expect(screen.main.getByRole('button', { name: 'Check again' })).toBeVisible()
    await scan('recovery')

    await page.keyboard.press('Control+k')
    await page.getByRole('dialog').getByRole('textbox').fill('scale')
    await scan('palette')
    await page.keyboard.press('Escape')

    await page.evaluate(() => (location.hash = '/settings'))
    await expect(screen.main.getByText('Data folder')).toBeVisible()
    await scan('settings')
    await page.evaluate(() => (location.hash = '/'))
    await expect(screen.main.getByRole('listitem').first()).toBeVisible()
    await scan('welcome')
    await screen.goTo('nowhere')
    await scan('no such page')

    expect(found.join('\n')).toBe('')
  })
}
