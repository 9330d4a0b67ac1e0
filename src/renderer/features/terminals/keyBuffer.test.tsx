import { render, screen } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it, vi } from 'vitest'
import { startBufferingKeys, takeBufferedKeys } from './keyBuffer.ts'

it('buffers keystrokes in order, except for keystrokes typed into a form field', async () => {
  const user = userEvent.setup()
  const onPage = vi.fn()
  render(
    <div role="presentation" onKeyDown={(event) => void onPage(event.key)}>
      <button type="button">Terminal</button>
      <input aria-label="Search" />
    </div>,
  )
  await user.click(screen.getByRole('textbox'))
  startBufferingKeys()
  await user.keyboard('ls')
  await user.click(screen.getByRole('button'))
  await user.keyboard(' -l{Enter}')
  expect(onPage).not.toHaveBeenCalled()
  await user.type(screen.getByRole('textbox'), 'web')
  expect(screen.getByRole('textbox')).toHaveValue('web')
  expect(takeBufferedKeys()).toBe('ls -l\r')
  onPage.mockClear()
  await user.keyboard('x')
  expect(onPage).toHaveBeenCalledWith('x')
  expect(takeBufferedKeys()).toBe('')
})
