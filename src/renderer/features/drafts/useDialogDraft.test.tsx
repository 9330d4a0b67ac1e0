import { fireEvent, screen, waitFor } from '@testing-library/react'
import { expect, it } from 'vitest'
import { fakeDrafts } from '#testing/renderer/fakeDrafts.ts'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { useFormState } from '#ui/form/useFormState.ts'
import { useDialogDraft } from './useDialogDraft.tsx'

const id = { connectionId: 'c1', form: 'appSettings', subject: 's1' } as const

function Dialog(initial: { readonly env: string; readonly port: string }) {
  const form = useFormState({ initial })
  const { notice } = useDialogDraft(id, form, { close: () => {} })
  return (
    <>
      {notice}
      <input aria-label="Variables" {...form.text('env')} />
      <input aria-label="Port" {...form.text('port')} />
    </>
  )
}

it('restores only the edited fields, and warns if one of them has changed since', async () => {
  const { answers, get } = fakeDrafts()
  const first = renderCluster(<Dialog env="A=1" port="80" />, { answers })
  fireEvent.change(screen.getByLabelText('Variables'), { target: { value: 'A=mine' } })
  await waitFor(() => expect(get(id)).not.toBeNull())
  first.unmount()

  const second = renderCluster(<Dialog env="A=1" port="81" />, { answers })
  await screen.findByText('Your draft was restored.')
  expect(screen.getByLabelText('Variables')).toHaveValue('A=mine')
  expect(screen.getByLabelText('Port')).toHaveValue('81')
  expect(screen.queryByText(/changed after you started/)).toBeNull()
  second.unmount()

  renderCluster(<Dialog env="A=theirs" port="81" />, { answers })
  expect(await screen.findByText(/changed after you started/)).toBeVisible()
  fireEvent.click(screen.getByText('Discard draft'))
  expect(screen.getByLabelText('Variables')).toHaveValue('A=theirs')
  await waitFor(() => expect(get(id)).toBeNull())
})
