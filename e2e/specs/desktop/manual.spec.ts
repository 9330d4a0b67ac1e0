import { expect, test } from '../../fixtures/swarmdeck.ts'
import { NativeUi } from '../../pages/nativeUi.ts'
import { Welcome } from '../../pages/welcome.ts'

test('the manual opens at the topic of the page, and can be searched', async ({ desktop }) => {
  const app = await desktop.launch()
  const page = await desktop.open()
  const native = await NativeUi.attach(app)
  await expect(page.getByRole('button', { name: 'Open the demo swarm' })).toBeVisible()
  const opened = app.waitForEvent('window')
  await native.clickMenuItem('Manual')
  const manual = await opened
  const title = manual.getByRole('heading', { level: 1 })
  await expect(title).toHaveText('Getting started')
  await manual.close()

  const screen = await new Welcome(page).openDemo()
  await screen.goTo('secrets')
  const reopened = app.waitForEvent('window')
  await page.keyboard.press('F1')
  const topic = await reopened
  await expect(topic.getByRole('heading', { name: 'Secrets and configs' })).toBeInViewport()

  // Another section of the same page replaces the search results, although the page does not load again.
  await topic.getByRole('searchbox').fill('drain')
  await screen.goTo('services/new')
  await page.keyboard.press('F1')
  await expect(topic.getByRole('heading', { name: 'Create a service' })).toBeInViewport()
  await topic.getByRole('heading', { level: 1 }).click()

  await topic.keyboard.press('/')
  await topic.keyboard.type('slack')
  await expect(topic.getByRole('region', { name: 'Search results' }).locator('mark').first()).toHaveText(
    'Slack',
  )
  await topic.keyboard.press('Enter')
  await expect(topic).toHaveURL(/\/guides-monitor\.html#get-alerts/)
  await expect(topic.getByRole('article')).toBeVisible()
})
