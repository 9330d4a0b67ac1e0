// Deploys folders of code and uploads, and settles their questions in the window.
import { chmodSync } from 'node:fs'
import { join } from 'node:path'
import { siteCompose, siteFiles } from '#testing/compose/siteProject.ts'
import { expect, test } from '../../fixtures/cluster.ts'
import { writeFiles } from '#testing/stacks/writeFiles.ts'
import { StackScreen } from '../../pages/stackScreen.ts'

const longTimeout = { timeout: 120_000 }

test(
  'a mounted folder gets updates after a choice, and a conflict has buttons',
  { tag: '@lab' },
  async ({ cluster, lab, swarmdeck }) => {
    test.setTimeout(600_000)
    const folder = join(swarmdeck.home, 'site')
    const files = siteFiles('8080')
    // The window takes a file with `deploy` for a stack file.
    writeFiles(folder, { ...files, 'compose.yaml': siteCompose('8080').replace(/ *deploy:.*/, '') })
    chmodSync(join(folder, 'www/cgi-bin/site'), 0o755)
    const addresses = (['node1', 'node2', 'node3'] as const).map((node) => lab.address(node))
    const request = (query = '') =>
      Promise.any(
        addresses.map(async (each) => (await fetch(`http://${each}:8080/cgi-bin/site?${query}`)).text()),
      )
    const screen = await cluster.open('deploy')
    const { main, page } = screen
    const stack = new StackScreen(screen)
    const finding = (code: string) => main.locator(`[data-code="${code}"]`)
    const expectDone = () => expect(stack.outcome).toHaveAttribute('data-state', 'converged', longTimeout)

    await main.getByRole('textbox', { name: 'Search or paste' }).fill(folder)
    await screen.button(/^Folder/).click()
    await stack.plan()
    await stack.deploy('site')
    await expectDone()
    await request('upload=cat.jpg')

    writeFiles(folder, { 'www/index.html': 'index 1\n' })
    await screen.goTo('stacks/site')
    await main.getByRole('link', { name: 'Deploy', exact: true }).click()
    await expect(finding('plan.volumeStale')).toHaveAttribute('data-severity', 'error', longTimeout)
    await screen.button('Change choices').click()
    await main.getByRole('combobox', { name: 'Method: The volume of ./www gets its files once' }).click()
    await page.getByRole('option', { name: 'Update its tracked files in each deploy' }).click()
    await stack.plan()
    await expect(finding('plan.fileConflict')).toContainText('www/index.html', longTimeout)
    await screen.button('Use the project’s version').click()
    await expect(finding('plan.fileReplaced')).toBeVisible(longTimeout)
    await stack.deploy('site')
    await expectDone()
    expect(await request()).toMatch(/index 1.*cat\.jpg/s)

    writeFiles(folder, { 'www/index.html': 'index 2\n', 'www/new.html': 'new\n' })
    await screen.goTo('stacks/site')
    await main.getByRole('link', { name: 'Deploy', exact: true }).click()
    await expect(main).toContainText('index.html and new.html will be updated', longTimeout)
    await stack.deploy('site')
    await expectDone()

    await request('edit=index.html')
    await screen.goTo('stacks/site/history')
    await stack.revision(2).getByRole('link', { name: 'Roll back to 2…' }).click()
    await expect(finding('plan.fileConflict')).toBeVisible(longTimeout)
    await screen.button('Keep the volume’s version').click()
    await expect(finding('plan.fileConflict')).toBeHidden(longTimeout)
    await screen.button('Roll back to revision 2').click()
    await expectDone()
    const rolledBack = await request()
    expect(rolledBack).toMatch(/edited by the app.*index 2.*cat\.jpg/s)
    expect(rolledBack).not.toContain('new.html')
  },
)

test(
  'the files below a left-out mount move to a volume with one choice',
  { tag: '@lab' },
  async ({ cluster, lab, swarmdeck }) => {
    test.setTimeout(600_000)
    const folder = join(swarmdeck.home, 'notes')
    const upload = 'busybox mkdir -p /app/uploads; echo cat >/app/uploads/cat.jpg'
    writeFiles(folder, {
      'compose.yaml':
        "services: { web: { build: ., volumes: ['.:/app'], restart: always, stop_grace_period: 0s } }",
      Dockerfile: 'FROM registry.lab:5000/web:1.0\nCOPY . /app\n',
      'main.py': 'one',
    })
    const screen = await cluster.open('deploy')
    const { main } = screen
    const stack = new StackScreen(screen)
    const inTask = async (script: string) => {
      const outputs = (['node1', 'node2', 'node3'] as const).map((node) =>
        lab.exec(
          node,
          'sh',
          '-c',
          'for id in $(docker ps -qf name=notes_web); do docker exec $id sh -c "$0"; done',
          script,
        ),
      )
      return (await Promise.all(outputs)).join('').trim()
    }
    await main.getByRole('textbox', { name: 'Search or paste' }).fill(folder)
    await screen.button(/^Folder/).click()
    await stack.plan()
    await stack.deploy('notes')
    await expect(stack.outcome).toHaveAttribute('data-state', 'converged', longTimeout)
    await inTask(upload)

    await swarmdeck.restart()
    const reopened = await cluster.open()
    await expect(reopened.main).toContainText('/app/uploads/cat.jpg', longTimeout)
    const plan = new StackScreen(reopened)
    writeFiles(folder, { 'main.py': 'two' })
    await reopened.goTo('stacks/notes')
    await reopened.main.getByRole('link', { name: 'Deploy', exact: true }).click()
    await expect(reopened.main.locator('[data-code="plan.containerFiles"]')).toContainText(
      'Folders to keep',
      longTimeout,
    )
    await reopened.button('Keep /app/uploads').click()
    await expect(reopened.region('Before you deploy')).toContainText('copied to notes_uploads', longTimeout)
    await plan.deploy('notes')
    await expect(plan.outcome).toHaveAttribute('data-state', 'converged', longTimeout)
    expect(await inTask('echo $(cat /app/uploads/cat.jpg /app/main.py)')).toBe('cat two')
  },
)
