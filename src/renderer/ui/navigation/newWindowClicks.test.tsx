import { fireEvent, render, screen } from '@testing-library/react'
import { beforeEach, expect, it, vi } from 'vitest'
import { handleNewWindowClicks } from './newWindowClicks.ts'

beforeEach(() => handleNewWindowClicks())

function renderRow() {
  const opened: string[] = []
  vi.spyOn(window, 'open').mockImplementation((url) => {
    opened.push(new URL(url!).hash)
    return null
  })
  const onClick = vi.fn()
  render(
    <div data-href="/c/c1/services/web" onClick={onClick}>
      <span>web</span>
      <button type="button">Restart</button>
    </div>,
  )
  return { opened, onClick }
}

it.each([
  ['Ctrl-click', 'click', { ctrlKey: true }],
  ['Cmd-click', 'click', { metaKey: true }],
  ['middle click', 'auxclick', { button: 1 }],
])('%s opens a new window and leaves this window alone', (_name, type, init) => {
  const { opened, onClick } = renderRow()
  fireEvent(screen.getByText('web'), new MouseEvent(type, { bubbles: true, ...init }))
  expect(opened).toEqual(['#/c/c1/services/web'])
  expect(onClick).not.toHaveBeenCalled()
})

it('ignores plain clicks, right clicks and controls inside the element', () => {
  const { opened, onClick } = renderRow()
  fireEvent.click(screen.getByText('web'))
  fireEvent(screen.getByText('web'), new MouseEvent('auxclick', { bubbles: true, button: 2 }))
  fireEvent.click(screen.getByText('Restart'), { ctrlKey: true })
  expect(opened).toEqual([])
  expect(onClick).toHaveBeenCalledTimes(2)
})
