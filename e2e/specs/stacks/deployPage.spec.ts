import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from '../../fixtures/cluster.ts'
import { StackScreen } from '../../pages/stackScreen.ts'

const PASSWORD = 'correct-horse-battery'

test('the Deploy page opens the right form for each kind of input', async ({ demo, swarmdeck }) => {
  test.setTimeout(180_000)
  const { page, main } = demo
  const stack = new StackScreen(demo)
  const textbox = (name: string) => main.getByRole('textbox', { name, exact: true })
  const paste = async (text: string) => {
    await demo.goTo('deploy')
    await expect(textbox('Search or paste')).toBeFocused()
    await expect(demo.region('Templates')).toBeVisible()
    await page.keyboard.insertText(text)
  }
  const expectNoPassword = async () =>
    expect(
      await page.evaluate(() => JSON.stringify([location.href, history.state, localStorage, sessionStorage])),
    ).not.toContain(PASSWORD)

  await test.step('a word is both a search and an image', async () => {
    await paste('nginx')
    await expect(demo.region('Templates').getByRole('link')).toHaveText([/Web and database/])
    await page.keyboard.press('Enter')
    await expect(textbox('Image')).toHaveValue('nginx')
    await expect(main).not.toContainText('restored')

    await paste('gitea')
    await page.keyboard.press('Enter')
    await expect(textbox('Name')).toBeFocused()
    await page.keyboard.press('Escape')
    await expect(main.getByRole('link', { name: 'Gitea' })).toBeFocused()
  })

  await test.step('the note about access follows the form', async () => {
    await textbox('Search or paste').fill('vaultwarden')
    await main.getByRole('link', { name: 'Vaultwarden' }).click()
    const note = page.getByRole('note', { name: 'Setup instructions' })
    await expect(note).not.toHaveAttribute('data-open')
    await page.getByLabel('Who can sign up').first().click()
    await page.getByText('Anyone who can reach the site').click()
    await expect(note).toHaveAttribute('data-open')
    await demo.button('Close').click()
  })

  await test.step('a Git URL', async () => {
    const url = `https://ada:${PASSWORD}@127.0.0.1:1/acme/shop.git`
    await textbox('Search or paste').fill(url)
    await demo.button(/^Git repository/).click()
    await expect(textbox('Repository')).toHaveValue(url)
    await expect(main.getByRole('alert')).not.toContainText(PASSWORD)
    await expectNoPassword()
  })

  await test.step('pasting replaces the example file', async () => {
    await demo.goTo('stacks/+new')
    await demo.button(/^Compose file/).click()
    await expect(stack.code).toBeFocused()
    await page.keyboard.insertText('services: {}')
    await expect(stack.code).toHaveText('services: {}')
  })

  await test.step('a dropped folder', async () => {
    const folder = join(swarmdeck.home, 'wiki')
    mkdirSync(folder)
    writeFileSync(join(folder, 'compose.yaml'), 'services: { dropped: { image: nginx } }')
    await paste('')
    await stack.drop(folder)
    await expect(stack.name).toHaveValue('wiki')
    await expect(demo.region('Services')).toContainText('dropped')
    await demo.button('Deploy as an app instead').click()
    await expect(textbox('Repository')).toHaveValue(folder)
    await main.getByRole('link', { name: 'Deploy the project instead' }).click()
    await expect(demo.region('Services')).toContainText('dropped')
  })

  await test.step('a folder without a Compose file', async () => {
    const folder = join(swarmdeck.home, 'site')
    mkdirSync(folder)
    writeFileSync(join(folder, 'index.html'), 'Hello')
    writeFileSync(join(folder, 'pnpm-lock.yaml'), 'lockfileVersion: 9')
    await paste(folder)
    await page.keyboard.press('Enter')
    await expect(demo.button('Create site')).toBeVisible()
    await expect(main).not.toContainText('Compose project')
  })

  await test.step('a Compose file', async () => {
    await paste('services:\n  pasted:\n    image: nginx')
    await page.keyboard.press('Enter')
    await expect(stack.name).toBeFocused()
    await demo.button('Use files as written').click()
    await expect(stack.code.locator('.cm-line')).toHaveText(['services:', 'pasted:', 'image: nginx'])
  })

  const skipped = main.getByRole('list', { name: 'Not converted' })
  await test.step('a command', async () => {
    await paste(`docker run -d --name notes \\\n  --privileged -e TOKEN=${PASSWORD} \\\n  nginx:1.27`)
    await page.keyboard.press('Enter')
    await expect(stack.code).toContainText(PASSWORD)
    await expect(skipped).toContainText('--privileged')
    await expectNoPassword()
  })

  await test.step('a new window finds the draft and deploys it', async () => {
    await demo.goTo('stacks')
    await main.getByRole('link', { name: 'notes' }).click()
    await expect(main).toContainText(/draft (saved|kept)/)
    await page.evaluate(() => (location.hash = '/'))
    await page.reload()
    await demo.region('Drafts').getByRole('link', { name: 'New stack' }).click()
    await stack.plan()
    await expect(skipped).toContainText('--privileged')
    await stack.deploy('notes')
    await expect(stack.outcome).toHaveAttribute('data-state', 'converged', { timeout: 60_000 })
  })
})

test('a template can be deployed with the keyboard', async ({ demo }) => {
  const { page, main } = demo
  await demo.goTo('deploy')
  await main.getByRole('link').getByText('Miniflux', { exact: true }).click()
  const node = main.getByRole('combobox', { name: 'Storage node' })
  await node.click()
  await page.keyboard.press('Escape')
  await expect(page.getByRole('listbox')).toBeHidden()
  await expect(node).toBeFocused()

  const content = page.locator('#content > [tabindex]')
  await demo.button('Edit as compose file').click()
  await expect(main.getByRole('heading', { name: 'New stack' })).toBeVisible()
  await demo.button('Review and deploy').press('Space')
  const deploy = main.getByRole('button', { name: /^Deploy/ })
  await expect(deploy).toBeEnabled()
  await expect(content).toBeFocused()
  await deploy.press('Space')
  await expect(page).toHaveURL(/step=deploy/)
  await expect(content).toBeFocused()
})
