// The form for editing a service, on the demo swarm.
import { expect, test } from '../../fixtures/cluster.ts'

test('editing a service changes only the edited settings', async ({ demo: screen }) => {
  const { page } = screen
  await screen.goTo('services/shop_web')
  await expect(screen.button('Edit')).toBeEnabled()
  await page.keyboard.press('e')
  const form = page.getByRole('form', { name: 'Settings of shop_web' })
  const field = (name: string) => form.getByRole('textbox', { name, exact: true })
  const outcome = form.getByRole('complementary', { name: 'Preview' })

  // Retyping the original value does not count as a change.
  const image = await field('Image').inputValue()
  await field('Image').fill(image.replace(/:.*/, ':4.11.3'))
  await expect(form.getByRole('button', { name: 'Undo the change to Image' })).toBeVisible()
  await field('Image').fill(image)
  await expect(form.getByRole('button', { name: 'Undo the change to Image' })).toBeHidden()

  await field('Memory limit').fill('lots')
  await field('Memory limit').press('Control+Enter')
  await expect(field('Memory limit')).toHaveAttribute('aria-invalid', 'true')
  await field('Memory limit').fill('1 GiB')
  await field('API_URL').fill('http://api:4000')
  await expect(outcome).toContainText(/2 fields.*6 tasks/)
  await expect(outcome).toContainText(/saved.*revision of shop/)
  await expect(form.getByRole('group', { name: 'Docker command' })).toContainText(
    'docker service update --limit-memory 1g --env-add API_URL=http://api:4000 shop_web',
  )

  // Another user scales the service while the form is open.
  await field('Replicas').fill('4')
  const [other] = await Promise.all([
    page.context().waitForEvent('page'),
    page.evaluate(() => void window.open(location.href.replace(/\/edit$/, ''))),
  ])
  await other.getByRole('button', { name: 'Scale…', exact: true }).click()
  await other.getByRole('dialog').getByRole('textbox', { name: 'Replicas' }).fill('5')
  await other.getByRole('dialog').getByRole('button', { name: 'Scale shop_web to 5' }).click()
  await expect(form.getByRole('alert').filter({ hasText: 'Keep mine' })).toContainText('5')
  await form.getByRole('button', { name: 'Keep mine' }).click()
  await expect(form.getByRole('alert')).toHaveCount(0)

  await screen.go('Services')
  await expect(form).toBeHidden()
  await page.goBack()
  await expect(form.getByRole('status', { name: 'Draft' })).toContainText('restored')
  await expect(outcome).toContainText('3 fields')
  await field('API_URL').press('Control+Enter')
  await expect(screen.title).toHaveText('shop_web')
  await screen.operations.expectDone('Updating shop_web')
  await expect(screen.fact('Replicas')).toHaveText('4/4')
  await screen.tab('Settings').click()
  for (const text of ['1 GiB', 'API_URL=http://api:4000', 'NODE_ENV=production']) {
    await expect(screen.main.getByRole('tabpanel')).toContainText(text)
  }

  // The address of the former Spec tab opens the JSON view.
  await screen.goTo('services/shop_web/spec')
  await expect(screen.region('Spec of shop_web')).toContainText('API_URL=http://api:4000')
  await screen.main.getByRole('switch', { name: 'JSON' }).press('Space')
  await expect(screen.region('Settings')).toBeVisible()
})
