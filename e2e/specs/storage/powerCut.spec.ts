// A service that is deployed with the defaults keeps its data through a crash and a power cut. One from the Docker
// CLI does not, and is returned to its data.
import { trustHosts } from '../../fixtures/connect.ts'
import { waitUntilRunning } from '../../fixtures/docker.ts'
import { expect, test } from '../../fixtures/webhook.ts'
import { ActionDialog } from '../../pages/actionDialog.ts'
import { Cluster } from '../../pages/cluster.ts'
import { StackScreen } from '../../pages/stackScreen.ts'

const SLOW = { timeout: 240_000 }
const IMAGE = 'registry.lab:5000/web:1.0'
const NODES = ['node1', 'node2', 'node3'] as const

test.use({ hosts: { hosts: 3, managers: 1 } })

test('a service stays with its data', { tag: '@lab' }, async ({ swarmdeck, machines, cli, webhook }) => {
  test.setTimeout(1_200_000)
  const locate = async (service: string) => {
    const [task] = await cli.tasks(service)
    const node = NODES.find((each) => each === task?.['Node']) ?? 'node1'
    return { node, container: `${service}.1.${task?.['ID']}` }
  }
  const runIn = async (service: string, script: string) => {
    const { node, container } = await locate(service)
    return cli(node, 'exec', container, 'sh', '-c', script)
  }
  const expectOutput = (service: string, script: string, output: string) =>
    expect(async () => expect(await runIn(service, script)).toBe(output)).toPass(SLOW)
  const expectNotes = () => expectOutput('notes_notes', 'cat /config/file /data/file', 'saved\nsaved')

  trustHosts(swarmdeck, machines, ...NODES)
  const cluster = new Cluster(
    swarmdeck,
    await swarmdeck.save({ name: 'lab', endpoint: machines.ssh('node1') }),
  )
  let screen = await cluster.open()
  const findProblem = (service: string) =>
    screen.main.getByRole('listitem').filter({ hasText: `${service} started on` })

  await test.step('paste a command, and accept every default', async () => {
    const stack = new StackScreen(screen)
    await screen.goTo('deploy')
    await screen.main
      .getByRole('textbox', { name: 'Search or paste' })
      .fill(`docker run -d --name notes -v /srv/notes/config:/config -v notes:/data ${IMAGE}`)
    await screen.page.keyboard.press('Enter')
    await stack.plan()
    await expect(screen.region('Storage node')).toBeVisible()
    await expect(screen.main).toContainText('/srv/notes/config')
    await stack.deploy('notes')
    await expect(stack.outcome).toHaveAttribute('data-state', 'converged', SLOW)
    await runIn('notes_notes', 'echo saved | tee /config/file /data/file')
  })
  const { node: storageNode, container } = await locate('notes_notes')
  const pin = `node.hostname==${storageNode}`
  for (const [name, volume] of Object.entries({ wiki: 'pages', blog: 'posts' })) {
    await cli.run(name, IMAGE, `--mount=source=${volume},target=/data`, `--constraint=${pin}`)
    await waitUntilRunning(cli, name)
    await cli('node1', 'service', 'update', '--quiet', `--constraint-rm=${pin}`, name)
  }
  await runIn('wiki', 'echo first >/data/file')

  await test.step('a crash', async () => {
    await cli(storageNode, 'kill', container)
    await expectNotes()
  })

  await test.step('a power cut, after which the storage node returns last', async () => {
    await swarmdeck.restart()
    for (const node of NODES) await machines.lab('kill', node)
    for (const node of NODES) if (node !== storageNode) await machines.lab('start', node)
    for (const name of ['wiki', 'blog']) await expectOutput(name, 'ls /data', '')
    await runIn('wiki', 'echo second >/data/file')
    await machines.lab('start', storageNode)
    await expectNotes()
  })

  await test.step('the service from the Docker CLI raises an alert, and returns', async () => {
    const { node } = await locate('wiki')
    screen = await cluster.open('automation/alerts')
    await screen.button('Add…').last().click()
    await screen.dialog.getByText('Webhook', { exact: true }).click()
    await screen.dialog.getByLabel('Address').fill(webhook.url)
    await new ActionDialog(screen.page).confirm('Add')
    await screen.goTo('overview')
    const text = `wiki started on ${node} without its data`
    await expect.poll(() => webhook.messages.join(), SLOW).toContain(text)
    await findProblem('wiki')
      .getByRole('button', { name: `Return to ${storageNode}…` })
      .click()
    await new ActionDialog(screen.page).confirm('Return wiki')
    await expectOutput('wiki', 'cat /data/file', 'first')
    expect(await machines.exec(node, 'cat', '/var/lib/docker/volumes/pages/_data/file')).toBe('second\n')
    await expect.poll(() => webhook.messages.at(-1), SLOW).toMatch(new RegExp(`Resolved.*${text}`))
    expect(webhook.messages.join()).not.toContain('notes_notes started')
  })

  await test.step('another service stays on its new node, without a restart', async () => {
    const before = await locate('blog')
    await findProblem('blog')
      .getByRole('button', { name: /^Details/ })
      .click()
    await findProblem('blog')
      .getByRole('button', { name: `Stay on ${before.node}…` })
      .click()
    await expect(screen.dialog).toContainText('No tasks will restart.')
    await new ActionDialog(screen.page).confirm('Pin blog')
    await expect(findProblem('blog')).toBeHidden(SLOW)
    expect(await locate('blog')).toEqual(before)
    await cli(storageNode, 'volume', 'inspect', 'posts')
  })
})
