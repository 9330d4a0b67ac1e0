import type { Page } from '@playwright/test'

/** Returns the labels of the buttons that look filled, in the top modal dialog or else in the window. */
export const findFilledButtons = (page: Page): Promise<string[]> =>
  page.evaluate(() => {
    const probe = document.body.appendChild(document.createElement('div'))
    const fills = new Set(
      ['accent', 'accent-hover', 'bad', 'bad-hover'].map((role) => {
        const swatch = probe.appendChild(document.createElement('div'))
        swatch.style.background = `var(--sd-${role})`
        return getComputedStyle(swatch).backgroundColor
      }),
    )
    probe.remove()
    const screen = [...document.querySelectorAll('[aria-modal=true]')].at(-1) ?? document.body
    return [...screen.querySelectorAll('.mantine-Button-root')]
      .filter((button) => button.checkVisibility() && fills.has(getComputedStyle(button).backgroundColor))
      .map((button) => button.textContent.trim())
      // The arrow of a split button has no text.
      .filter((label) => label !== '')
  })
