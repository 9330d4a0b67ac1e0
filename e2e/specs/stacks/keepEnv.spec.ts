// A colleague opens a clone that has a sample .env, and lacks an env file.
import { join } from 'node:path'
import { writeFiles } from '#testing/stacks/writeFiles.ts'
import { expect, test } from '../../fixtures/cluster.ts'
import { StackScreen } from '../../pages/stackScreen.ts'

const toComposeFile = (tag: string, more = '') => `services:
  web:
    image: nginx:${tag}
    restart: always
    env_file: app.env
    environment: [MODE=$MODE, ${more}]
`

test('a clone is deployed with the deployed variables', async ({ demo, swarmdeck, desktopIfAny }) => {
  test.skip(desktopIfAny === null, 'only Electron has the folder picker')
  test.setTimeout(300_000)
  const { page, main } = demo
  const stack = new StackScreen(demo)
  const checkbox = main.getByRole('checkbox', { name: 'Keep the deployed variables' })
  const open = async (parent: string, files: Record<string, string>) => {
    const folder = join(swarmdeck.home, parent, 'notes')
    writeFiles(folder, files)
    const app = await desktopIfAny?.launch()
    await app?.evaluate(({ dialog }, path) => {
      dialog.showOpenDialog = () => Promise.resolve({ canceled: false, filePaths: [path] })
    }, folder)
    await page.getByRole('banner').getByText('Deploy', { exact: true }).click()
    await demo.button(/^Folder/).click()
    await expect(demo.region('Variables')).toBeVisible()
  }
  const deploy = async () => {
    await stack.deploy('notes')
    await expect(stack.outcome).toHaveAttribute('data-state', 'converged', { timeout: 90_000 })
  }
  await open('owner', { 'compose.yaml': toComposeFile('1.27'), '.env': 'MODE=live', 'app.env': 'LEVEL=info' })
  await expect(checkbox).toBeHidden()
  await stack.plan()
  await deploy()

  await open('colleague', { 'compose.yaml': toComposeFile('1.28', 'NEW=$NEW'), '.env': 'MODE=sample' })
  const problems = demo.region('Problems')
  await expect(problems).toContainText('app.env was not found')
  await checkbox.check()
  await expect(problems).toContainText('have no default: NEW')
  await demo.region('Variables').getByLabel('NEW', { exact: true }).fill('set')
  await expect(problems).toContainText('none')
  await stack.plan()
  await expect(stack.item('web')).toContainText('1.27 → 1.28')
  await expect(stack.item('web')).not.toContainText(/MODE|LEVEL/)

  await checkbox.click()
  await expect(main).toContainText('Cannot create a plan')
  await checkbox.click()
  await deploy()

  await demo.goTo('stacks/notes')
  await expect(demo.region('Version')).toContainText('keep the live variables')
  await main.getByRole('link', { name: 'Edit variables' }).click()
  await expect(checkbox).toBeChecked()
  await demo.goTo('stacks/notes')
  await main.getByRole('link', { name: 'Deploy', exact: true }).click()
  await expect(stack.summary).toContainText('No changes')
  await expect(checkbox).toBeChecked()
})
