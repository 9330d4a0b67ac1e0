import { MantineProvider } from '@mantine/core'
import { ModalsProvider } from '@mantine/modals'
import { act, render, screen, waitFor } from '@testing-library/react'
import { expect, it } from 'vitest'
import { openDialog, type DialogControl } from './openDialog.tsx'

it('a dialog closes on back navigation unless it is locked', async () => {
  render(
    <MantineProvider env="test">
      <ModalsProvider>page</ModalsProvider>
    </MantineProvider>,
  )
  const controls: DialogControl[] = []
  act(() =>
    openDialog('Address of shop', (control) => {
      controls.push(control)
      return 'fields'
    }),
  )
  expect(await screen.findByText('fields')).toBeTruthy()
  act(() => controls[0]?.setLocked(true))
  act(() => void window.dispatchEvent(new PopStateEvent('popstate')))
  expect(screen.queryByText('fields')).toBeTruthy()
  act(() => controls[0]?.setLocked(false))
  act(() => void window.dispatchEvent(new PopStateEvent('popstate')))
  await waitFor(() => expect(screen.queryByText('fields')).toBeNull())
})
