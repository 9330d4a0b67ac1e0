import { screen } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { useState } from 'react'
import { expect, it } from 'vitest'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { KeyValueEditor, type KeyValue } from './KeyValueEditor.tsx'

function Editor({ initial }: { readonly initial: readonly KeyValue[] }) {
  const [pairs, setPairs] = useState(initial)
  return <KeyValueEditor noun="variable" pairs={pairs} onChange={setPairs} />
}

const getInput = (row: number) => screen.getByLabelText<HTMLInputElement>(`Value of variable ${row}`)
const URL_WITH_PASSWORD = 'postgres://shop:hunter2@db/shop'

it('masks the values that may be secret, by name or by content', () => {
  const env = { DATABASE_PASSWORD: 'hunter2', DATABASE_URL: URL_WITH_PASSWORD, PORT: '80', USE_AUTH: 'true' }
  renderCluster(<Editor initial={Object.entries(env).map(([key, value]) => ({ key, value }))} />)
  expect([1, 2, 3, 4].map((row) => getInput(row).type)).toEqual(['password', 'password', 'text', 'text'])
})

it('masks a new secret once the user has finished typing it', async () => {
  renderCluster(<Editor initial={[{ key: 'URL', value: '' }]} />)
  await userEvent.type(getInput(1), URL_WITH_PASSWORD)
  await userEvent.tab()
  expect(getInput(1)).toHaveValue(URL_WITH_PASSWORD)
  expect(getInput(1).type).toBe('password')
  expect(screen.getByRole('button', { name: 'Remove variable URL' })).toHaveFocus()
})
