// Finds a variable, and changes a stack whose file Swarmdeck does not have.
import { expect, type Inherited } from '../fixtures/inherited.ts'
import { ActionDialog } from '../pages/actionDialog.ts'

const PASSWORD = 'correct $horse'

const toStackFile = (services: number) =>
  `services:\n${Array.from(
    { length: services },
    (_, index) => `  s${index}:
    image: registry.lab:5000/web:1.0
    stop_grace_period: 1s
    environment: { SMTP_HOST: mail-old, SMTP_PASSWORD: '${PASSWORD.replace('$', '$$$$')}' }
    deploy: { replicas: ${index === 0 ? 1 : 0}, endpoint_mode: dnsrr }
`,
  ).join('')}`

export async function changeInheritedStack({ sh, open }: Inherited): Promise<void> {
  for (const stack of ['mail', 'news']) sh('node1', `docker stack deploy -d -c - ${stack}`, toStackFile(5))
  const screen = await open('stacks/mail')
  const { page } = screen
  const dialog = new ActionDialog(page)

  const search = page.getByRole('textbox', { name: 'Search or run a command' })
  const results = page.getByRole('dialog').getByText('SMTP_HOST=mail-old')
  await expect(screen.title).toContainText('mail')
  await page.keyboard.press('Control+k')
  for (const query of ['SMTP_HOST', 'mail-old']) {
    await search.fill(query)
    await expect(results).toHaveCount(10)
  }
  await search.fill('horse')
  await expect(page.getByRole('dialog')).not.toContainText('SMTP_')
  await page.keyboard.press('Escape')

  await screen.chooseAction('Export as stack file…')
  const exported = await dialog.root.getByLabel('docker-compose.yml').innerText()
  await dialog.button('Close').last().click()
  expect(exported).not.toContain('horse')
  const deployExport = 'docker stack deploy -d -c - mail 2>&1'
  expect(() => sh('node1', deployExport, exported)).toThrow()
  const listTasks = () => sh('node1', 'docker service ps -q mail_s0')
  const tasks = listTasks()
  sh('node1', `SMTP_PASSWORD='${PASSWORD}' ${deployExport}`, exported)

  const scale = async () => {
    await screen.goTo('services/mail_s0')
    await screen.button('Scale…').click()
    await dialog.root.getByRole('textbox', { name: 'Replicas' }).fill('2')
  }
  await scale()
  await expect(dialog.root.getByRole('group', { name: 'Lines for the stack file' })).toContainText(
    /services:\s+s0:\s+deploy:\s+replicas: 2/,
  )
  await dialog.button('Adopt this stack…').click()
  await expect(page.getByText('The file has variables for SMTP_PASSWORD')).toBeVisible()
  await dialog.button('Adopt mail').click()
  await screen.operations.expectDone('Adopting mail')
  expect(listTasks()).toBe(tasks)
  await page.keyboard.press('Escape')

  await scale()
  await expect(dialog.root).not.toContainText('Adopt')
  await dialog.confirm('Scale mail_s0 to 2')
  await screen.operations.expectDone('Scaling mail_s0')
  await screen.goTo('stacks/mail/history')
  await expect(screen.main).toContainText(/replicas/i)
}
