import { expect, it } from 'vitest'
import { applicationMenuTemplate } from './menu.ts'

const action = (): void => {}
const actions = {
  runInPage: action,
  newWindow: action,
  showManual: action,
  openLog: action,
  copyDiagnostics: action,
  checkForUpdates: action,
}
const itemsOf = (platform: NodeJS.Platform) =>
  applicationMenuTemplate(platform, actions).flatMap(({ label, role, submenu }) =>
    Array.isArray(submenu) ? submenu.map((item) => ({ ...item, menu: label ?? role })) : [],
  )

it('offers the same commands on every platform, each with its own shortcut', () => {
  const commands = (platform: NodeJS.Platform) =>
    itemsOf(platform)
      .flatMap(({ label, role }) => (label === undefined || role === 'hide' ? [] : [label]))
      .sort()
  for (const platform of ['darwin', 'win32'] as const) {
    expect(commands(platform)).toEqual(commands('linux'))
    const shortcuts = itemsOf(platform).flatMap(({ accelerator }) => accelerator ?? [])
    expect(new Set(shortcuts).size).toBe(shortcuts.length)
  }
})

it('uses macOS shortcuts, because Option+Arrow is reserved for moving the cursor there', () => {
  const items = itemsOf('darwin')
  const appMenu = items.filter(({ menu }) => menu === 'Swarmdeck').flatMap(({ label }) => label ?? [])
  expect(appMenu).toEqual([
    'About Swarmdeck',
    'Check for Updates…',
    'Settings…',
    'Hide Swarmdeck',
    'Quit Swarmdeck',
  ])
  expect(items.filter(({ accelerator }) => accelerator?.includes('Alt'))).toEqual([])
})
