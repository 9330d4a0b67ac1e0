import { screen } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it } from 'vitest'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { AlwaysOnPanel } from './AlwaysOnPanel.tsx'
import { HostNotice } from '#ui/notice/HostNotice.tsx'

it('prefills the address that the swarm names, without connecting to it', async () => {
  const status = { state: 'notAttached', name: 'node1', address: 'node1.invalid:2222', reason: null }
  const view = renderCluster(
    <>
      <HostNotice subject="rules" />
      <AlwaysOnPanel />
    </>,
    {
      answers: { 'alwaysOn.status': () => [status], 'alwaysOn.get': () => null },
    },
  )
  await userEvent.click(await screen.findByText('Connect…'))
  await screen.findByDisplayValue('node1.invalid')
  await userEvent.click(screen.getByText('Cancel'))
  expect(screen.queryByDisplayValue('node1.invalid')).toBeNull()
  expect(view.inputsOf('alwaysOn.attach')).toEqual([])
})
