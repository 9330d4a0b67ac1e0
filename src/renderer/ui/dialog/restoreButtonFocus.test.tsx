import { expect, test } from 'vitest'
import { returnFocusAfterBusy } from './restoreButtonFocus.ts'

const nextTick = () => new Promise((resolve) => setTimeout(resolve, 0))

test('a button regains focus after loading unless the focus has moved', async () => {
  const save = document.body.appendChild(document.createElement('button'))
  const other = document.body.appendChild(document.createElement('button'))
  const end = returnFocusAfterBusy(document)
  const simulateLoading = async (meanwhile: () => void) => {
    save.focus()
    save.disabled = true
    await nextTick()
    // Browsers blur a disabled element.
    save.blur()
    meanwhile()
    save.disabled = false
    await nextTick()
  }
  await simulateLoading(() => {})
  expect(document.activeElement).toBe(save)
  await simulateLoading(() => other.focus())
  expect(document.activeElement).toBe(other)
  end()
})
