// The folder or branch is the source of its project, and one button reads it.
import { execFileSync } from 'node:child_process'
import { chownSync, mkdirSync, renameSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from '../../fixtures/cluster.ts'
import { countClicks } from '../../pages/countClicks.ts'
import { StackScreen } from '../../pages/stackScreen.ts'

const toComposeFile = (tag: string) => `services:
  web:
    image: nginx:${tag}
    restart: always
    ports: ['8099:80']
    environment:
      LEVEL: info
      GREETING: \${GREETING:-hello}
    depends_on: [db]
  db:
    image: redis:7
    restart: always
    volumes: ['data:/data']
volumes:
  data:
`

test('a folder is deployed in four clicks, and its next version in two', async ({
  demo,
  swarmdeck,
  desktopIfAny,
}) => {
  test.skip(desktopIfAny === null, 'only Electron has the folder picker')
  test.setTimeout(300_000)
  const { page, main } = demo
  const stack = new StackScreen(demo)
  const folder = join(swarmdeck.home, 'notes')
  mkdirSync(folder)
  writeFileSync(join(folder, 'compose.yaml'), toComposeFile('1.27'))
  const app = await desktopIfAny?.launch()
  await app?.evaluate(({ dialog }, path) => {
    dialog.showOpenDialog = () => Promise.resolve({ canceled: false, filePaths: [path] })
  }, folder)
  const clicks = await countClicks(page)
  const deploy = async () => {
    await stack.deploy('notes')
    await expect(stack.outcome).toHaveAttribute('data-state', 'converged', { timeout: 90_000 })
  }
  const openPlan = async () => {
    await demo.goTo('stacks/notes')
    await main.getByRole('link', { name: 'Deploy', exact: true }).click()
  }
  const lostEdits = main.locator('[data-code="plan.editsUndone"]')

  await page.getByRole('banner').getByText('Deploy', { exact: true }).click()
  await demo.button(/^Folder/).click()
  await expect(demo.region('Services')).toContainText('nginx:1.27, waits for db, publishes 8099')
  await stack.plan()
  await deploy()
  expect(await clicks()).toBe(4)

  await test.step('a new version', async () => {
    writeFileSync(join(folder, 'compose.yaml'), toComposeFile('1.28'))
    await openPlan()
    await expect(stack.item('web')).toContainText('1.27 → 1.28')
    await expect(demo.region('Storage node')).toBeHidden()
    await expect(lostEdits).toBeHidden()
    await deploy()
    expect(await clicks()).toBe(6)
  })

  await test.step('an edit in the stack editor is announced as temporary, and named when it is undone', async () => {
    await openPlan()
    await demo.button('Edit files').click()
    await expect(main).toContainText('The next deploy from the folder undoes your edits')
    await stack.code.getByText('LEVEL').click()
    await page.keyboard.press('End')
    await page.keyboard.insertText('rmative')
    await stack.plan()
    await deploy()
    await openPlan()
    await expect(demo.region('Before you deploy').getByRole('listitem')).toHaveText([/web: variable LEVEL/])
    await demo.button('Change choices').click()
    await expect(main.getByRole('complementary', { name: 'Changes for Swarm' })).toBeVisible()
  })

  await test.step('a missing folder', async () => {
    renameSync(folder, `${folder}-moved`)
    await openPlan()
    await expect(main.getByRole('alert')).toContainText(`deployed notes from ${folder}`)
    await main.getByRole('link', { name: 'Use the saved files' }).click()
    await expect(stack.summary).toContainText('No changes')
  })
})

test('Deploy builds the newest commit of a project from Git', async ({ demo, swarmdeck }) => {
  test.setTimeout(300_000)
  const { page, main } = demo
  const stack = new StackScreen(demo)
  const cwd = join(swarmdeck.home, 'blog')
  mkdirSync(cwd)
  // The app may run as another user, whose Git trusts only its own repositories.
  const { uid, gid } = statSync(swarmdeck.home)
  chownSync(cwd, uid, gid)
  const commit = (subject: string) => {
    writeFileSync(join(cwd, 'index.html'), subject)
    const script = 'git init && git add . && git -c user.name=mia -c user.email=mia@lab commit -m "$0"'
    execFileSync('sh', ['-c', script, subject], {
      cwd,
      uid,
      gid,
      env: { ...process.env, HOME: cwd },
      stdio: 'pipe',
    })
  }
  const deploy = async () => {
    await expect(stack.summary).toContainText('1 image will be built')
    await stack.deploy('blog')
    await expect(stack.outcome).toHaveAttribute('data-state', 'converged', { timeout: 90_000 })
    await main.getByRole('link', { name: 'Open blog' }).click()
  }
  writeFileSync(join(cwd, 'Dockerfile'), 'FROM nginx:1.27\nCOPY index.html /\n')
  writeFileSync(
    join(cwd, 'compose.yaml'),
    `services: { web: { build: ., restart: always, ports: ['8098:80'], volumes: ['media:/media'] } }\nvolumes: { media: }`,
  )
  commit('First post')

  await demo.goTo('deploy')
  await main.getByRole('textbox', { name: 'Search or paste' }).fill(cwd)
  await demo.button(/^Git repository/).click()
  await expect(demo.region('Services')).toContainText('built from the project’s folder')
  await stack.plan()
  await deploy()

  commit('Second post')
  await main.getByRole('link', { name: 'Deploy', exact: true }).click()
  await expect(main.getByRole('checkbox', { name: 'Rebuild with fresh base images' })).toBeVisible()
  await demo.button('Change choices').click()
  await expect(demo.region('Services')).toContainText('web')
  await stack.plan()
  await deploy()
  await expect(main).toContainText('Second post')
  await expect(page.getByText('Draft discarded')).toBeHidden()

  await test.step('a note’s button makes a choice, which the next deploy keeps', async () => {
    commit('Third post')
    await main.getByRole('link', { name: 'Deploy', exact: true }).click()
    await main.getByText('Details', { exact: true }).click()
    await expect(main.locator('[data-code="plan.downtime"]')).toContainText('a writable mount')
    await demo.button('Let the tasks of web overlap').click()
    await expect(demo.button('Remove the check of web')).toBeVisible()
    await expect(demo.region('Changes')).toContainText('start-first')
    await deploy()
    commit('Fourth post')
    await main.getByRole('link', { name: 'Deploy', exact: true }).click()
    await expect(stack.summary).toContainText('1 image will be built')
    await expect(demo.region('Changes')).toContainText('start-first')
  })
})

test('a folder replaces a stack of another origin only on request', async ({
  demo,
  swarmdeck,
  desktopIfAny,
}) => {
  test.skip(desktopIfAny === null, 'only Electron has the folder picker')
  const folder = join(swarmdeck.home, 'shop')
  mkdirSync(folder)
  writeFileSync(join(folder, 'compose.yaml'), toComposeFile('1.27'))
  const app = await desktopIfAny?.launch()
  await app?.evaluate(({ dialog }, path) => {
    dialog.showOpenDialog = () => Promise.resolve({ canceled: false, filePaths: [path] })
  }, folder)
  await demo.page.getByRole('banner').getByText('Deploy', { exact: true }).click()
  await demo.button(/^Folder/).click()
  await demo.button('Review and deploy').click()
  await expect(demo.main.locator('[data-code="engine.conflict"]')).toBeVisible()
  await demo.button('Plan the replacement').click()
  await expect(new StackScreen(demo).item('web')).toContainText('image web → nginx')
})
