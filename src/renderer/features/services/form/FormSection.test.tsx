import { render, screen } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { useMemo } from 'react'
import { expect, it } from 'vitest'
import { FormPageContext, newServicePageState, type FormPageState } from './formPageContext.ts'
import { FormSection } from './FormSection.tsx'
import { emptyForm } from './formValues.ts'

function Section(state: Partial<FormPageState>) {
  const value = useMemo(() => ({ ...newServicePageState, ...state }), [state])
  return (
    <FormPageContext value={value}>
      <FormSection title="Logging" fields={['logDriver']}>
        Fields
      </FormSection>
    </FormPageContext>
  )
}
const filled = { values: { ...emptyForm, logDriver: 'local' } }

it.each([
  ['a value', filled],
  ['an error', { invalidPaths: ['logDriver'] }],
])('expands for %s, and stays expanded after it is gone', (_, state) => {
  const { rerender } = render(<Section />)
  expect(screen.queryByText('Fields')).toBeNull()
  rerender(<Section {...state} />)
  expect(screen.getByText('Fields')).toBeVisible()
  rerender(<Section />)
  expect(screen.getByText('Fields')).toBeVisible()
})

it('collapses with the keyboard, even if it has values', async () => {
  render(<Section {...filled} />)
  await userEvent.keyboard('{Tab}{Enter}')
  expect(screen.queryByText('Fields')).toBeNull()
})
