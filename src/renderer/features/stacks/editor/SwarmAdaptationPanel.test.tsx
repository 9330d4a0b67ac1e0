// Tests moving a volume to a network share, either a saved share or one that the user enters.
import { screen, waitFor } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it } from 'vitest'
import { accessibilityFindings, renderCluster } from '../../../../testing/renderer/renderCluster.tsx'
import { source } from '../../../../testing/renderer/stackFixtures.ts'
import { SwarmAdaptationPanel } from './SwarmAdaptationPanel.tsx'

const adaptation = {
  id: 'volumes.db.driver',
  service: null,
  key: 'volumes',
  effect: 'asked',
  title: 'The volume db',
  reason: '',
  hint: '',
  on: true,
  switchable: true,
  ways: [
    { id: 'share:1', label: 'The saved share team' },
    { id: 'nfs', label: 'An NFS share' },
  ],
  place: null,
}
const noop = (): void => {}

it('links to the share test for a manually entered share, but not for a saved one', async () => {
  let way = 'share:1'
  const view = renderCluster(
    <SwarmAdaptationPanel stack="shop" source={source('')} onApply={noop} onShow={noop} onClose={noop} />,
    {
      answers: {
        'stacks.adapt': () => ({
          adaptations: [{ ...adaptation, way, text: way === 'nfs' ? '' : null }],
          source: source(''),
          problems: [],
          name: null,
        }),
      },
    },
  )
  const choice = await screen.findByRole('combobox', { name: 'Method: The volume db' })
  expect(choice).toHaveValue('The saved share team')
  expect(screen.queryByRole('link', { name: 'Test the share on the nodes' })).toBeNull()
  way = 'nfs'
  await userEvent.click(choice)
  await userEvent.click(await screen.findByRole('option', { name: 'An NFS share' }))
  await userEvent.type(await screen.findByLabelText('Value: The volume db'), 'nas:/db')
  expect(screen.getByRole('link', { name: 'Test the share on the nodes' })).toHaveAttribute(
    'href',
    '/c/c1/storage/%2Bnew?share=nas%3A%2Fdb',
  )
  expect(await accessibilityFindings()).toEqual([])
  await waitFor(() =>
    expect(view.inputsOf('stacks.adapt').at(-1)).toMatchObject({
      choices: { 'volumes.db.driver': { way: 'nfs', text: 'nas:/db' } },
    }),
  )
})
