// Creates, deploys and removes a stack in the UI. Each step is verified with the Docker CLI.
import { execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from '../../fixtures/cluster.ts'
import { ActionDialog } from '../../pages/actionDialog.ts'
import { StackScreen } from '../../pages/stackScreen.ts'

const web = (tag: string) => `registry.lab:5000/web:${tag}`
/** Allows time for pulling images and for starting and stopping tasks. */
const longTimeout = { timeout: 90_000 }

/**
 * Shortens the stop grace period and the update monitor period. The sample images ignore SIGTERM, so they
 * always use the whole grace period.
 */
const fastUpdateYaml = `    stop_grace_period: 1s
    deploy:
      update_config:
        monitor: 1s
      rollback_config:
        monitor: 1s
`
const file = (tag: string, more = '') => `version: '3.8'
services:
  web:
    image: ${web(tag)}
${fastUpdateYaml}      replicas: 2
${more}`
const withCache = `  cache:
    image: ${web('1.0')}
    volumes:
      - data:/data
${fastUpdateYaml}      placement:
        constraints:
          - node.hostname == node1
volumes:
  data: {}
`

test('writes, fixes, deploys, updates and rolls back a stack, then removes it with its volume', async ({
  cluster,
  docker,
}) => {
  test.setTimeout(300_000)
  const screen = await cluster.open('deploy')
  const stack = new StackScreen(screen)
  const dialog = new ActionDialog(screen.page)

  // Clicking an error jumps to its line.
  await screen.button(/^Compose file/).click()
  await stack.name.fill('shop')
  await stack.write(file('1.0', withCache).replace('image:', 'imagee:'))
  await expect(stack.problems.locator('[data-severity=error]').first()).toBeVisible()
  await stack.problems
    .locator('[data-severity=error]')
    .filter({ hasText: 'imagee' })
    .getByRole('button')
    .click()
  await expect(stack.line).toHaveText('4')
  await expect(stack.code).toBeFocused()
  await stack.write(file('1.0', withCache))
  await stack.expectValid()

  // Showing the deployment plan must not create anything in the swarm.
  await stack.plan()
  await expect(stack.summary).toContainText(/2 services.*3 tasks/)
  await expect(stack.item('web')).toBeVisible()
  expect(await docker.list('service', 'ls')).toEqual([])
  await stack.deploy('shop')
  await expect(stack.outcome).toHaveAttribute('data-state', 'converged', longTimeout)
  const spec = (await docker.inspect('service', 'shop_web')).Spec
  expect(spec.Labels['com.docker.stack.namespace']).toBe('shop')
  expect(spec.TaskTemplate.ContainerSpec.Image).toContain(`${web('1.0')}@sha256:`)
  expect(await docker.tasks('shop_web')).toHaveLength(2)

  // The plan for an update shows only the differences, with Compose field names.
  await screen.button('Edit files').click()
  await expect(stack.code).toContainText(web('1.0'))
  await stack.write(file('2.0', withCache).replace('replicas: 2', 'replicas: 3'))
  await stack.expectValid()
  await stack.plan()
  await stack.expand('web')
  await expect(stack.field('shop_web', 'image')).toContainText('2.0')
  await expect(stack.field('shop_web', 'replicas')).toContainText('3')
  await stack.showUnchanged()
  await expect(stack.item('cache')).toContainText('cache')
  await stack.deploy('shop')
  await expect(stack.outcome).toHaveAttribute('data-state', 'converged', longTimeout)
  expect((await docker.inspect('service', 'shop_web')).Spec.Mode.Replicated.Replicas).toBe(3)

  // Scale the service outside Swarmdeck. The next deployment plan must report this as a manual change.
  await docker('node1', 'service', 'scale', '--detach', 'shop_web=1')
  await screen.goTo('stacks/shop')
  await screen.main.getByRole('link', { name: 'Review and deploy' }).click()
  await stack.expand('web')
  await expect(stack.field('shop_web', 'replicas')).toContainText('changed manually')

  // Rolling back to the first revision shows a plan first.
  await screen.goTo('stacks/shop/history')
  await expect(stack.revision(2)).toContainText('Live')
  await stack.revision(2).getByRole('button', { name: 'Compare revision 2' }).click()
  const comparison = screen.region('Comparison')
  await expect(comparison.getByRole('region', { name: 'shop_web' })).toContainText('2 of')
  await expect(comparison.getByRole('row').filter({ hasText: 'replicas' })).toContainText('23')
  await comparison.getByText('Changes made').click()
  await expect(comparison.getByRole('row').filter({ hasText: 'data' })).toContainText('Create')
  await stack.revision(1).getByRole('link', { name: 'Roll back to 1…' }).click()
  await stack.expand('web')
  await expect(stack.field('shop_web', 'image')).toContainText('1.0')
  await expect(stack.field('shop_web', 'replicas')).toContainText('changed manually')
  await stack.showUnchanged()
  await stack.item('data').click()
  await expect(screen.region('shop_data')).toContainText('node1')
  await screen.button('Roll back to revision 1').click()
  await expect(stack.outcome).toHaveAttribute('data-state', 'converged', longTimeout)
  await screen.goTo('stacks/shop/history')
  await expect(stack.revision(3)).toContainText('Live', longTimeout)
  expect((await docker.inspect('service', 'shop_web')).Spec.TaskTemplate.ContainerSpec.Image).toContain(
    web('1.0'),
  )
  expect((await docker.inspect('service', 'shop_web')).Spec.Mode.Replicated.Replicas).toBe(2)

  // A service that was removed from the file keeps running unless pruning is selected.
  await screen.goTo('stacks/shop/edit')
  await expect(stack.code).toContainText('cache')
  await stack.write(file('1.0'))
  await stack.expectValid()
  await stack.plan()
  await expect(stack.summary).toContainText('No changes')
  await stack.prune.check()
  await expect(stack.summary).toContainText('1 service')
  await stack.deploy('shop')
  await expect(stack.outcome).toHaveAttribute('data-state', 'converged', longTimeout)
  expect((await docker.list('service', 'ls')).map(({ Name }) => Name)).toEqual(['shop_web'])

  // Removing a stack deletes a volume only if the user selects that volume.
  expect(await docker('node1', 'volume', 'ls', '-q')).toContain('shop_data')
  await screen.goTo('stacks/shop')
  await screen.chooseAction('Remove…')
  await dialog.root.getByRole('checkbox', { name: 'shop_data on node1' }).check()
  await dialog.typedName.fill('shop')
  await dialog.confirm('Remove shop')
  await screen.operations.expectDone('Removing shop')
  expect(await docker.list('service', 'ls')).toEqual([])
  expect(await docker('node1', 'volume', 'ls', '-q')).not.toContain('shop_data')
})

test('edits a stack that the Docker CLI deployed', { tag: '@core' }, async ({ cluster, docker, swarm }) => {
  test.setTimeout(240_000)
  const text = file('1.0').replaceAll("'", `'\\''`)
  await swarm.exec('node1', 'sh', '-c', `printf '%s' '${text}' | docker stack deploy -c - blog`)
  const screen = await cluster.open('stacks/blog/edit')
  const stack = new StackScreen(screen)
  await expect(stack.code).toContainText(web('1.0'))
  await stack.expectValid()
  await stack.plan()
  await expect(stack.summary).toContainText('No changes')
  await screen.button('Edit files').click()
  await stack.write(file('1.0').replace('replicas: 2', 'replicas: 1'))
  await stack.expectValid()
  await stack.plan()
  await expect(stack.summary).toContainText('1 service')
  await stack.deploy('blog')
  await expect(stack.outcome).toHaveAttribute('data-state', 'converged', longTimeout)
  expect((await docker.inspect('service', 'blog_web')).Spec.Mode.Replicated.Replicas).toBe(1)
})

test('the editor suggests names from the swarm and compares the files with the running stack', async ({
  cluster,
  docker,
}) => {
  test.setTimeout(240_000)
  await docker('node1', 'network', 'create', '--driver', 'overlay', 'proxy')
  const screen = await cluster.open('deploy')
  const stack = new StackScreen(screen)

  // When the user picks an existing network from the suggestions, the editor also declares it as external.
  await screen.button(/^Compose file/).click()
  await stack.name.fill('wiki')
  await stack.write(`${file('1.0').replace('replicas: 2', 'replicas: 1')}    networks:\n      - `)
  await screen.page.keyboard.press('ControlOrMeta+Space')
  await screen.page.getByRole('option', { name: /^proxy/ }).click()
  await expect(stack.code).toContainText('external: true')
  await stack.expectValid()
  await stack.plan()
  await stack.deploy('wiki')
  await expect(stack.outcome).toHaveAttribute('data-state', 'converged', longTimeout)
  const { Id } = await docker.inspect('network', 'proxy')
  expect((await docker.inspect('service', 'wiki_web')).Spec.TaskTemplate.Networks).toMatchObject([
    { Target: Id },
  ])

  // Manual changes appear on the stack's page and in the editor's comparison.
  await docker('node1', 'service', 'scale', '--detach', 'wiki_web=3')
  await screen.goTo('stacks/wiki')
  await expect(screen.main.getByRole('status', { name: 'Changed manually' })).toContainText(
    /replicas.*web.*3.*1/,
  )
  await screen.goTo('stacks/wiki/edit')
  await screen.button('Compare').click()
  await expect(screen.main.getByRole('textbox', { name: 'wiki as it runs' })).toContainText('replicas: 3')
  await expect(
    screen.main.getByRole('textbox', { name: 'wiki after deploying these files' }),
  ).not.toContainText('replicas: 3')
})

test('deploys a stack and its referenced files from a Git branch', async ({ cluster, docker, swarmdeck }) => {
  test.setTimeout(240_000)
  const repository = join(swarmdeck.home, 'wiki')
  const git = (...args: string[]) =>
    execFileSync('git', ['-C', repository, '-c', 'user.name=t', '-c', 'user.email=t@example.com', ...args])
  mkdirSync(join(repository, 'deploy'), { recursive: true })
  git('init', '-q', '-b', 'main')
  writeFileSync(join(repository, 'README.md'), 'A wiki')
  git('add', '.')
  git('commit', '-qm', 'Begin')
  git('checkout', '-qb', 'live')
  writeFileSync(join(repository, 'deploy', 'motd.txt'), 'hello')
  writeFileSync(
    join(repository, 'deploy', 'docker-compose.yml'),
    `${file('1.0', '    configs: [motd]\n')}configs:\n  motd: { file: ./motd.txt }\n`,
  )
  git('add', '.')
  git('commit', '-qm', 'Add what to deploy')
  git('checkout', '-q', 'main')

  const screen = await cluster.open('deploy')
  const stack = new StackScreen(screen)
  await screen.button(/^Git repository/).click()
  const form = screen.main.getByRole('form', { name: 'Git repository' })
  await form.getByRole('textbox', { name: 'Repository', exact: true }).fill(repository)
  await form.getByRole('textbox', { name: 'Path in the repository' }).fill('deploy')
  await form.getByRole('button', { name: 'Read repository' }).click()
  await expect(form.getByRole('alert')).toContainText('deploy')
  await form.getByRole('textbox', { name: 'Branch, tag or commit' }).fill('live')
  await form.getByRole('button', { name: 'Read repository' }).click()
  await expect(stack.name).toHaveValue('wiki')
  await expect(stack.files).toContainText('motd.txt')
  await stack.expectValid()
  await stack.plan()
  await screen.main.getByRole('checkbox', { name: 'Auto-deploy this branch' }).click()
  await stack.deploy('wiki')
  await expect(stack.outcome).toHaveAttribute('data-state', 'converged', longTimeout)
  expect(await docker('node1', 'config', 'inspect', '--pretty', 'wiki_motd')).toContain('hello')
  await screen.main.getByRole('link', { name: 'Open wiki' }).click()
  await expect(screen.main.getByRole('switch', { name: 'Auto-deploy this branch' })).toBeChecked()

  // The page has already checked for new commits. Deploy must check again.
  await screen.main.getByRole('switch', { name: 'Auto-deploy this branch' }).click()
  await expect(screen.main.getByRole('switch', { name: 'Auto-deploy this branch' })).not.toBeChecked()
  // By now, the repository belongs to the user that runs the app.
  const trusted = ['-c', `safe.directory=${repository}`]
  git(...trusted, 'checkout', '-q', 'live')
  writeFileSync(join(repository, 'deploy', 'motd.txt'), 'goodbye')
  git(...trusted, 'commit', '-qam', 'Say goodbye')
  await screen.main.getByRole('link', { name: 'Deploy', exact: true }).click()
  await expect(stack.summary).toBeVisible()
  await stack.deploy('wiki')
  await expect(stack.outcome).toHaveAttribute('data-state', 'converged', longTimeout)
  expect(await docker('node1', 'config', 'inspect', '--pretty', 'wiki_motd_v2')).toContain('goodbye')
})
