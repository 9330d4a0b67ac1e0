// Interactions that prepare a demo page for its screenshot.
import type { Page } from '@playwright/test'
import { Operations } from '../../e2e/pages/operations.ts'

export const press = (name: string | RegExp) => (page: Page) =>
  page.getByRole('main').getByRole('button', { name }).first().click()

/** @param menu the name of the button that opens the menu */
export const chooseFromMenu = (menu: RegExp, item: RegExp) => async (page: Page) => {
  await page.getByRole('main').getByRole('button', { name: menu }).click()
  await page.getByRole('menuitem', { name: item }).click()
}

/** Selects forced removal, because Swarmdeck cannot connect to a demo node to run `docker swarm leave`. */
export async function removeByForce(page: Page): Promise<void> {
  await chooseFromMenu(/^More actions for/, /^Remove/)(page)
  await page.getByRole('dialog').getByRole('checkbox', { name: 'Remove it by force' }).check()
}

export async function selectThree(page: Page): Promise<void> {
  for (const name of ['auth_keycloak', 'shop_api', 'shop_web']) {
    await page
      .getByRole('row', { name: new RegExp(name) })
      .getByRole('checkbox')
      .check()
  }
}

export async function searchLog(page: Page): Promise<void> {
  const search = page.getByLabel('Search in these lines')
  await search.fill('cart')
  await search.press('Enter')
}

export async function testShare(page: Page): Promise<void> {
  await page.getByRole('link', { name: 'New NFS volume' }).first().click()
  await page.getByRole('textbox', { name: 'Server' }).fill('nas.example.test')
  await page.getByRole('textbox', { name: 'Export' }).fill('/srv/swarm')
  await page.getByRole('textbox', { name: 'Volume name' }).fill('site')
  await press('Test on every node')(page)
  await page.getByText('The share works').first().waitFor({ timeout: 60_000 })
}

export async function fillForm(page: Page): Promise<void> {
  await page.getByLabel('Name', { exact: true }).fill('shop_banner')
  await page.getByLabel('Image', { exact: true }).fill('registry.example.com/shop/banner:1.2.0')
  await page.getByLabel('Replicas', { exact: true }).last().fill('3')
  await page.getByRole('button', { name: 'Add port' }).click()
  await page.getByLabel('Container port').first().fill('8080')
  for (const name of ['Placement', 'Resources']) await press(name)(page)
  await page.getByRole('button', { name: 'Add constraint' }).click()
  await page.getByRole('combobox', { name: 'Constraint 1' }).fill('node.labels.disk==ssd')
  await page.keyboard.press('Escape')
  await page.getByLabel('CPU limit').fill('0.5')
}

/** Changes three settings and waits for the preview. */
export async function editSettings(page: Page): Promise<void> {
  await page.getByRole('textbox', { name: 'Image', exact: true }).fill('registry.example.com/shop/web:4.11.3')
  await page.getByRole('textbox', { name: 'API_URL', exact: true }).fill('http://api:4000')
  await page.getByRole('textbox', { name: 'Memory limit', exact: true }).fill('1 GiB')
  await page.getByText(/^3 fields will change/).waitFor()
}

/** Drains the current node and expands the operations list while the drain is running. */
export async function startDrain(page: Page): Promise<void> {
  await press('Drain')(page)
  const dialog = page.getByRole('dialog')
  await dialog.getByRole('switch', { name: /^Start a second task first/ }).press('Space')
  await page.waitForTimeout(1500)
  await dialog.getByRole('button', { name: /^Drain / }).click()
  await dialog.waitFor({ state: 'hidden' })
  await new Operations(page).expand()
}

const moveToLine = async (page: Page, lines: number): Promise<void> => {
  await page.getByRole('main').locator('.cm-content').first().click()
  await page.keyboard.press('ControlOrMeta+Home')
  for (let line = 0; line < lines; line += 1) await page.keyboard.press('ArrowDown')
  await page.keyboard.press('End')
}

/** Adds an unknown key to the first service in the editor. */
export async function typeUnknownKey(page: Page): Promise<void> {
  await moveToLine(page, 3)
  await page.keyboard.insertText('\n    restarts: always')
  await page.getByRole('region', { name: 'Problems' }).locator('[data-severity=error]').first().waitFor()
}

/** Replaces text in the editor's first line that contains it. */
async function replaceInEditor(page: Page, text: string, replacement: string): Promise<void> {
  const line = page.getByRole('main').locator('.cm-line', { hasText: text }).first()
  const edited = (await line.innerText()).trim().replace(text, replacement)
  await line.click()
  await page.keyboard.press('End')
  await page.keyboard.press('Shift+Home')
  await page.keyboard.insertText(edited)
}

/** Changes a service, adds another and opens the plan with their fields. */
export async function planUpdate(page: Page): Promise<void> {
  await replaceInEditor(page, 'api:2.31.4', 'api:2.31.5')
  await replaceInEditor(page, 'info', 'warn')
  await replaceInEditor(page, 'replicas: 4', 'replicas: 6')
  await moveToLine(page, 2)
  await page.keyboard.insertText(
    '\n  banner:\n    image: registry.example.com/shop/banner:1.2.0\n    deploy:\n      replicas: 2',
  )
  await press('Review and deploy')(page)
  await page.getByRole('status', { name: 'Plan summary' }).waitFor({ timeout: 60_000 })
  for (const name of ['api', 'banner']) await press(new RegExp(`^\\w+ service ${name}`))(page)
}

/** Returns while the deploy is still in progress. */
export async function deployUpdate(page: Page): Promise<void> {
  await planUpdate(page)
  await press('Deploy shop')(page)
  await page.locator('[data-state][role=status]').waitFor()
}

/** Deploys the sample project with a domain, and opens its page. */
export async function deploySample(page: Page): Promise<void> {
  await press('Open the sample project')(page)
  await page.getByRole('textbox', { name: 'Domain' }).fill('guestbook.example.com')
  await press('Review and deploy')(page)
  await press('Deploy guestbook')(page)
  await page.locator('[data-state=converged][role=status]').waitFor({ timeout: 90_000 })
  await page.getByRole('link', { name: 'Open guestbook', exact: true }).click()
  await page.getByText('Live ·').waitFor()
  await page.getByText(/No healthy tasks|Checking/).waitFor({ state: 'hidden' })
}
