// If someone else edits the labels at the same time, the label editor must send only the user's own changes.
import { screen, waitFor } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { expect, it } from 'vitest'
import { node } from '#testing/renderer/apiFixtures.ts'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { NodeLabels } from './NodeLabels.tsx'

const editorWith = (labels: Record<string, string>) => <NodeLabels node={node({ id: 'n4', labels })} />
const valueOf = (line: number) => screen.getByRole('textbox', { name: `Value of label ${line}` })
const keys = () =>
  screen.getAllByRole('textbox', { name: /^Key of label/ }).map((each) => each.getAttribute('value'))

it('also sends the original labels, so that labels added by someone else are not lost', async () => {
  const view = renderCluster(editorWith({ zone: 'a' }))
  await userEvent.type(valueOf(1), 'b')
  view.rerender(editorWith({ zone: 'a', added: '1' }))
  expect(valueOf(1)).toHaveValue('ab')
  await userEvent.click(screen.getByRole('button', { name: 'Save labels…' }))
  await waitFor(() =>
    expect(view.inputsOf('actions.preview')).toEqual([
      {
        connectionId: 'c1',
        action: { kind: 'node.labels', node: 'n4', labels: { zone: 'ab' }, from: { zone: 'a' } },
      },
    ]),
  )
})

it('discards the draft once the node’s labels include the user’s changes', async () => {
  const view = renderCluster(editorWith({ zone: 'a' }))
  await userEvent.type(valueOf(1), 'b')
  expect(screen.getByRole('button', { name: 'Undo changes' })).toBeVisible()
  view.rerender(editorWith({ zone: 'ab', added: '1' }))
  expect(keys()).toEqual(['added', 'zone'])
  expect(screen.queryByRole('button', { name: 'Undo changes' })).toBeNull()
  view.rerender(editorWith({ zone: 'c' }))
  expect(valueOf(1)).toHaveValue('c')
})
