import { Checkbox, MantineProvider, TextInput } from '@mantine/core'
import { act, cleanup, render, renderHook, screen } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { createPortal } from 'react-dom'
import { afterEach, expect, it, vi } from 'vitest'
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import { DialogForm } from './DialogForm.tsx'
import { useFormState, type SubmitHandler } from './useFormState.ts'
import { mapErrorToFields, validate } from './validation.ts'

afterEach(cleanup)

const schema = z.object({ name: z.string().trim().min(3, 'Too short.'), isPublic: z.boolean() })

interface ExampleProps {
  readonly send: SubmitHandler<unknown>
  readonly showErrors?: 'always' | 'afterSubmit' | 'onSubmit'
}

function Example({ send, showErrors = 'always' }: ExampleProps) {
  const form = useFormState({
    initial: { name: '', isPublic: false },
    validate: (values) => validate(schema, values),
    showErrors,
    quietIfEmpty: ['name'],
    toFieldErrors: mapErrorToFields('name'),
  })
  return (
    <MantineProvider env="test">
      <DialogForm form={form} onSubmit={send} onCancel={() => {}} submitLabel="Save">
        <TextInput label="Name" {...form.text('name')} />
        <Checkbox label="Public" {...form.checkbox('isPublic')} />
      </DialogForm>
    </MantineProvider>
  )
}

const nameField = () => screen.getByLabelText<HTMLInputElement>('Name')
const isMarked = () => nameField().getAttribute('aria-invalid') === 'true'

it('sends the parsed values once on Enter, and aborts the request on unmount', async () => {
  const send = vi.fn<SubmitHandler<unknown>>(() => new Promise(() => {}))
  const { unmount } = render(<Example send={send} />)
  await userEvent.click(screen.getByLabelText('Public'))
  await userEvent.type(nameField(), ' web {Enter}')
  await userEvent.click(screen.getByRole('button', { name: 'Save' }))
  expect(send).toHaveBeenCalledOnce()
  const [data, signal] = send.mock.calls[0]!
  expect(data).toEqual({ name: 'web', isPublic: true })
  expect(signal.aborted).toBe(false)
  unmount()
  expect(signal.aborted).toBe(true)
})

it.each([
  ['always', [false, true, true, true, false, true]],
  ['afterSubmit', [false, false, true, true, false, true]],
  ['onSubmit', [false, false, true, true, false, false]],
] as const)('marks an invalid field with showErrors %s', async (showErrors, expected) => {
  const send = vi.fn()
  render(<Example send={send} showErrors={showErrors} />)
  const marked = [isMarked()]
  for (const key of ['w', '{Enter}', 'e', 'b', '{Backspace}']) {
    await userEvent.type(nameField(), key)
    marked.push(isMarked())
  }
  expect(marked).toEqual(expected)
  expect(send).not.toHaveBeenCalled()
})

it('shows a request error next to its field or in a notice, and keeps the entered values', async () => {
  const send = vi
    .fn()
    .mockRejectedValueOnce(new AppError('input.invalid', 'Taken.', { field: 'name' }))
    .mockRejectedValueOnce(new AppError('input.invalid', 'Unknown cluster.', { field: 'connectionId' }))
  render(<Example send={send} />)
  await userEvent.type(nameField(), 'web{Enter}')
  await screen.findByText('Taken.')
  expect(isMarked()).toBe(true)
  await userEvent.type(nameField(), '2')
  expect(screen.queryByText('Taken.')).toBeNull()
  await userEvent.keyboard('{Enter}')
  expect((await screen.findByRole('alert')).textContent).toContain('Unknown cluster.')
  expect(isMarked()).toBe(false)
  expect(nameField().value).toBe('web2')
})

it('does not submit the outer form when a dialog inside it is submitted', async () => {
  const [outer, send] = [vi.fn(), vi.fn()]
  render(<form onSubmit={outer}>{createPortal(<Example send={send} />, document.body)}</form>)
  await userEvent.type(nameField(), 'web{Enter}')
  expect(send).toHaveBeenCalledOnce()
  expect(outer).not.toHaveBeenCalled()
})

it('uses the latest suggested value until the user edits that field', () => {
  const { result, rerender } = renderHook(
    (host: string) => useFormState({ initial: { host: '', port: 22 }, suggested: { host } }),
    { initialProps: 'node1' },
  )
  act(() => result.current.set({ port: 2222 }))
  rerender('node2')
  expect(result.current.values).toEqual({ host: 'node2', port: 2222 })
  act(() => result.current.set({ host: '' }))
  rerender('node3')
  expect(result.current.values.host).toBe('')
})

it('is no longer dirty after a change is reverted', () => {
  const { result } = renderHook(() => useFormState({ initial: { tags: ['a'] } }))
  act(() => result.current.set({ tags: [] }))
  expect(result.current.isDirty).toBe(true)
  act(() => result.current.set({ tags: ['a'] }))
  expect(result.current.isDirty).toBe(false)
})

it('reports a nested error for its parent fields too, and prefers custom checks over schema errors', () => {
  const list = z.object({ tags: z.array(z.string().min(1, 'Empty.')) })
  expect(validate(list, { tags: ['a', ''] }).errors).toEqual({ tags: 'Empty.', 'tags.1': 'Empty.' })
  expect(validate(list, { tags: [''] }, { tags: 'Taken.' }).errors?.['tags']).toBe('Taken.')
  expect(validate(list, { tags: [] }, { tags: 'Taken.' }).data).toBeUndefined()
  expect(validate(list, { tags: [] }, { tags: false }).data).toEqual({ tags: [] })
})
