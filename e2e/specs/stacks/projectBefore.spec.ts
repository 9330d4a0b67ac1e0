// Sets, shows and removes the command that runs before each release of a project.
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from '../../fixtures/cluster.ts'
import { StackScreen } from '../../pages/stackScreen.ts'

const composeFile = `services:
  web: { image: "nginx:1.27", ports: ["8099:80"] }
  worker: { image: "nginx:1.27", restart: always }
  db: { image: "postgres:17", environment: [POSTGRES_PASSWORD=secret] , volumes: ["rows:/var/lib/postgresql/data"] }
volumes: { rows: }`

test('a project’s page leads to its command before each release', async ({
  demo,
  swarmdeck,
  desktopIfAny,
}) => {
  test.skip(desktopIfAny === null, 'only Electron has the folder picker')
  test.setTimeout(300_000)
  const stack = new StackScreen(demo)
  const folder = join(swarmdeck.home, 'notes')
  mkdirSync(folder)
  writeFileSync(join(folder, 'compose.yaml'), composeFile)
  const app = await desktopIfAny?.launch()
  await app?.evaluate(({ dialog }, path) => {
    dialog.showOpenDialog = () => Promise.resolve({ canceled: false, filePaths: [path] })
  }, folder)
  const [panel, version] = [demo.region('Command before each release'), demo.region('Version')]
  const field = panel.getByRole('textbox', { name: 'web' })
  const deploy = async () => {
    await stack.deploy('notes')
    await expect(stack.outcome).toHaveAttribute('data-state', 'converged', { timeout: 120_000 })
    await demo.goTo('stacks/notes')
  }

  await demo.page.getByRole('banner').getByText('Deploy', { exact: true }).click()
  await demo.button(/^Folder/).click()
  await expect(panel.getByRole('textbox')).toHaveCount(2)
  await field.fill('./manage.py "migrate')
  await expect(field).toHaveAccessibleDescription(/closing quote/)
  await field.fill('./manage.py migrate')
  await expect(demo.region('Services')).toContainText('runs once, waits for db')
  await stack.plan()
  await expect(stack.item('web-before')).toContainText('before the release of web')
  await deploy()
  await expect(version).toContainText('Before each release of web: ./manage.py migrate')

  await version.getByRole('link', { name: 'Edit command' }).click()
  await expect(field).toHaveValue('./manage.py migrate')
  await field.clear()
  await stack.plan()
  await expect(stack.item('web-before')).toContainText('Remove')
  await deploy()
  await expect(version.getByRole('link', { name: 'Run a command before each release' })).toBeVisible()
})
