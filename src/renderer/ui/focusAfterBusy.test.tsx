import { expect, test } from 'vitest'
import { returnFocusAfterBusy } from './focusAfterBusy.ts'

const told = () => new Promise((resolve) => setTimeout(resolve, 0))

test('a button regains focus after loading unless the focus has moved', async () => {
  const save = document.body.appendChild(document.createElement('button'))
  const other = document.body.appendChild(document.createElement('button'))
  const end = returnFocusAfterBusy(document)
  const beBusy = async (meanwhile: () => void) => {
    save.focus()
    save.disabled = true
    await told()
    // Browsers blur a disabled element.
    save.blur()
    meanwhile()
    save.disabled = false
    await told()
  }
  await beBusy(() => {})
  expect(document.activeElement).toBe(save)
  await beBusy(() => other.focus())
  expect(document.activeElement).toBe(other)
  end()
})
