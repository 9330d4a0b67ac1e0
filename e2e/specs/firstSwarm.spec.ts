// Counts the clicks from three new servers to a backed-up template. Then recovers from a lost node.
import { globSync, mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { pinnedImage } from '#shared/imageTags.ts'
import { backupManifest } from '#shared/storage/backup.ts'
import { expectSettled } from '#testing/settled/expectSettled.ts'
import { expect, test } from '../fixtures/machines.ts'
import { connectToWindow } from '../fixtures/settled.ts'
import { pushToMirror, REGISTRY, enableMirror } from '../lab/dockerHubMirror.ts'
import type { FreshLab } from '../lab/freshLab.ts'
import { ActionDialog } from '../pages/actionDialog.ts'
import { setUpBackups } from '../pages/backups.ts'
import { Screen } from '../pages/cluster.ts'
import { countClicks } from '../pages/countClicks.ts'
import { waitUntilLoaded } from '../pages/demoRoutes.ts'
import { NodeScreen } from '../pages/nodeScreen.ts'
import { SetupPages } from '../pages/setupPages.ts'
import { StackScreen } from '../pages/stackScreen.ts'

const NODES = ['node1', 'node2', 'node3']
/** Alert rules are evaluated every 5 seconds. */
const ALERT_DELAY_MS = 15_000
/** The footer, the cards and the connection's icon omit the cause. The spec checks the row on Overview. */
const NO_IPVS_PATTERN = /ip_vs|: 1 problem: published ports of shop_web|^(1 )?problem$/i
const SLOW = { timeout: 300_000 }

async function mirrorDockerHub(machines: FreshLab): Promise<void> {
  await machines.lab('databases', 'newer')
  const substitutes = { nginx: 'web:1.0', busybox: 'web:1.0', postgres: 'postgres:17' } as const
  for (const name of ['nginx', 'busybox', 'postgres'] as const)
    await pushToMirror(machines, 'node1', `${REGISTRY}/${substitutes[name]}`, pinnedImage(name))
  await enableMirror(machines, NODES)
}

test.use({ hosts: { hosts: 3, system: 'server' } })

test(
  'a first stack takes at most 18 clicks, ends without a warning, and survives its storage node',
  { tag: '@lab' },
  async ({ machines, swarmdeck, cli }, info) => {
    test.setTimeout(1_800_000)
    await mirrorDockerHub(machines)
    const folder = join(swarmdeck.home, 'backups')
    mkdirSync(folder)
    const page = await swarmdeck.open()
    const clicks = await countClicks(page)
    const warnings = page.locator(':is([data-status=warn], [data-status=bad], [role=alert]):visible')
    const expectNoWarning = async (place: string) => {
      await waitUntilLoaded(page)
      const texts = await warnings.evaluateAll((all) =>
        all.map((each) => each.parentElement?.innerText || (each.closest('a')?.textContent ?? '')),
      )
      // The lab shares this computer's kernel. If that kernel has no IPVS, the warnings about it are correct.
      expect
        .soft(
          texts.filter((text) => !NO_IPVS_PATTERN.test(text)),
          `warnings on ${place}`,
        )
        .toEqual([])
    }

    await test.step('create the swarm', async () => {
      const setup = new SetupPages(page)
      await setup.open()
      await setup.check(...NODES.map((node) => `ssh -i ${machines.key} admin@${machines.address(node)}`))
      await setup.compareKeys(3)
      await setup.run()
      await setup.expectReady()
      expect(await cli('node1', 'node', 'ls', '--filter', 'role=manager', '--format', '{{.Status}}')).toBe(
        'Ready\nReady\nReady',
      )
    })
    const screen = await Screen.ofOverview(page)

    await test.step('deploy a stack', async () => {
      const stack = new StackScreen(screen)
      await screen.main.getByRole('link', { name: 'Deploy your first stack' }).click()
      await stack.planTemplate('Web and database', 'shop')
      await expectNoWarning('the plan')
      await stack.deploy('shop')
      await expect(stack.outcome).toHaveAttribute('data-state', 'converged', { timeout: 400_000 })
      expect(await cli('node1', 'service', 'ls', '--format', '{{.Name}} {{.Replicas}}')).toBe(
        'shop_db 1/1\nshop_web 2/2',
      )
    })

    const findDatabaseNode = (manager: 'node1' | 'node2') =>
      cli(manager, 'service', 'ps', 'shop_db', '--filter', 'desired-state=running', '--format', '{{.Node}}')
    const query = (node: string, sql: string) =>
      machines.exec(node, 'sh', '-c', `docker exec $(docker ps -qf name=shop_db) psql -U app -Atc '${sql}'`)
    const storageNode = await findDatabaseNode('node1')
    await query(storageNode, 'create table orders as select generate_series(1, 900)')

    const beforeBackups = await clicks()
    await test.step('back it up', () =>
      setUpBackups(screen, { folder, passphrase: 'correct horse battery staple' }))
    const total = await clicks()
    info.annotations.push({
      type: 'clicks',
      description: `${total}, of which ${total - beforeBackups} for backups`,
    })
    expect.soft(total - beforeBackups).toBeLessThanOrEqual(7)
    expect.soft(total).toBeLessThanOrEqual(18)

    await test.step('the backup is encrypted, tested, complete and scheduled', async () => {
      await screen.operations.expectDone('Backing up all data')
      const read = (pattern: string): unknown[] =>
        globSync(join(folder, pattern)).map((path) => JSON.parse(readFileSync(path, 'utf8')))
      const backups = read('*/shop_db/*.json').map((each) => backupManifest.parse(each))
      expect.soft(backups).toMatchObject([{ encrypted: true, tested: { passed: true } }])
      expect
        .soft(read('_definitions/**/*.json'))
        .toMatchObject([
          { secretValues: true, needsSecrets: false, missingCount: 0, ruleId: backups[0]?.ruleId },
        ])
      await screen
        .region('Backup status')
        .getByRole('link', { name: /^Next backup/ })
        .click()
      await expect
        .soft(screen.main.getByRole('row', { name: /Back up all data.*daily at 03:00/ }))
        .toContainText('Active')
    })

    await page.waitForTimeout(ALERT_DELAY_MS)
    for (const route of [
      'overview',
      'nodes',
      'services',
      'stacks/shop',
      'storage',
      'backups',
      'automation',
      'cluster',
      'automation/alerts',
    ]) {
      await screen.goTo(route)
      if (route === 'cluster')
        await expect(screen.main).toContainText('Restricted on all nodes', { timeout: 90_000 })
      await expectNoWarning(route)
      await expect.soft(screen.main).not.toContainText(/no (data )?backup/i)
    }
    await expect(screen.region('History')).toBeHidden()
    await screen.goTo('overview')
    await expect(screen.region('Stacks and apps')).toContainText('shop')
    await expect(screen.main.getByRole('heading', { level: 1 })).toHaveText(/^(No problems|1 problem)$/)
    const problems = screen.main.getByRole('list', { name: 'Current problems' }).getByRole('listitem')
    await expect(problems.filter({ hasNotText: NO_IPVS_PATTERN })).toHaveCount(0)
    const target = await connectToWindow(page, machines)
    const except = (['problem', 'alert'] as const).map((check) => ({ check, text: NO_IPVS_PATTERN }))
    await expectSettled(target, { except })

    const dialog = new ActionDialog(page)
    const survivor = storageNode === 'node1' ? 'node2' : 'node1'
    await test.step('lose the storage node, and recover', async () => {
      await machines.lab('kill', storageNode)
      await problems.getByRole('button', { name: 'Recover…' }).click(SLOW)
      await dialog.button('Restore everything…').click()
      await dialog.button('Restore').click(SLOW)
      await expect(dialog.root).toBeHidden(SLOW)
      await screen.operations.expectDone('Restoring everything', SLOW.timeout)
      await screen.goTo(`nodes/${storageNode}`)
      await new NodeScreen(screen, storageNode).choose('Remove…')
      await dialog.typedName.fill(storageNode, SLOW)
      await dialog.confirm(`Remove ${storageNode}`)
      await screen.operations.expectDone(`Removing ${storageNode}`, SLOW.timeout)
      // If the connection used the removed manager, it takes a few seconds to save another one.
      await expect(page.getByRole('status').filter({ hasText: 'connected through' })).toBeHidden({
        timeout: 60_000,
      })
    })

    await test.step('redeploy', async () => {
      const stack = new StackScreen(screen)
      await screen.goTo('stacks/shop')
      await screen.main.getByRole('link', { name: 'Review and deploy' }).click()
      await expect(stack.summary).toBeVisible(SLOW)
      await expectNoWarning('the plan after the recovery')
      await screen.main.getByRole('button', { name: /^Deploy/ }).click()
      await expect(stack.outcome).toHaveAttribute('data-state', 'converged', SLOW)
    })
    expect(await query(await findDatabaseNode(survivor), 'select count(*) from orders')).toContain('900')
    await expectSettled(target, { except, staleAdvice: /restore the backup/i, timeoutMs: 120_000 })
  },
)
