import { screen, waitFor, within } from '@testing-library/react'
import userEvent from '@testing-library/user-event'
import { Route, Routes, Navigate } from 'react-router'
import { expect, it } from 'vitest'
import { toAppRecordLabel } from '#shared/apps/appStateLabels.ts'
import { AppError } from '#shared/errors.ts'
import { service } from '#testing/renderer/apiFixtures.ts'
import { accessibilityFindings, renderCluster, type FakeHandlers } from '#testing/renderer/renderCluster.tsx'
import { preview } from '#testing/renderer/previewFixture.ts'
import { AppPage } from './AppPage.tsx'

const at = '2026-01-01T10:00:00.000Z'
const commitOf = (digit: string, subject: string) => ({ commit: digit.repeat(40), subject, by: 'mia', at })
const version = (digit: string) => ({ image: `shop:${digit}`, commit: digit.repeat(12), at })
const source = { url: 'https://git.lab/shop.git', ref: 'main', path: '' }
const labels = toAppRecordLabel({
  source,
  type: 'nodejs',
  port: 3000,
  versions: [version('b'), version('a')],
})
const offers = {
  commits: [commitOf('c', 'Round prices'), commitOf('b', 'Print labels'), commitOf('a', 'Fix focus')],
  refs: { head: 'main', branches: ['main'], tags: ['v1.2'] },
}
const plan = {
  type: 'nodejs',
  title: 'Nuxt',
  version: '24',
  port: 3000,
  build: '',
  start: '',
  takes: [],
  dockerfile: 'FROM node:24\n',
  because: 'package.json',
  variables: [],
}

async function open(answers: FakeHandlers = {}) {
  const page = renderCluster(
    <Routes>
      <Route path="/apps/:app" element={<AppPage />} />
      <Route path="*" element={<Navigate to="/apps/shop" />} />
    </Routes>,
    {
      snapshot: { services: [service({ id: 'shop', name: 'shop', image: 'shop:b', labels })] },
      answers: {
        'apps.offers': () => offers,
        'apps.look': ({ ref }: { readonly ref: string }) => ({
          ...(offers.commits.find(({ commit }) => commit === ref) ?? commitOf('d', 'Version 1.2')),
          plan,
          context: `files of ${ref}`,
          files: 1,
          bytes: 1,
        }),
        'actions.preview': ({ action }: { readonly action: { readonly kind: string } }) =>
          preview({ title: '', confirm: action.kind === 'app.switch' ? 'Switch shop' : 'Deploy shop' }),
        ...answers,
      },
    },
  )
  await userEvent.click(screen.getByRole('button', { name: 'Deploy a commit…' }))
  const dialog = within(await screen.findByRole('dialog', { name: 'Deploy a commit of shop' }))
  return { page, dialog, field: dialog.getByRole('combobox', { name: 'Commit, tag or branch' }) }
}

it('switches to an already built commit, and builds any other commit or tag', async () => {
  const { page, dialog, field } = await open()
  const rows = await dialog.findAllByRole('option')
  expect(rows.map((row) => /Live|Built/.exec(row.textContent)?.[0])).toEqual([undefined, 'Live', 'Built'])
  expect(await accessibilityFindings()).toEqual([])

  await userEvent.type(field, 'focus{Enter}')
  expect(await dialog.findByRole('button', { name: 'Switch shop' })).toBeEnabled()
  expect(page.inputsOf('apps.look')).toEqual([])

  await userEvent.clear(field)
  await userEvent.type(field, 'v1{Enter}')
  await waitFor(() => expect(dialog.getByRole('button', { name: 'Deploy shop' })).toBeEnabled())
  await userEvent.keyboard('{Enter}')
  await waitFor(() =>
    expect(page.inputsOf('actions.run')).toMatchObject([
      { action: { kind: 'app.deploy', source, commit: 'd'.repeat(40), context: 'files of v1.2' } },
    ]),
  )
})

it('asks for repository credentials and accepts an unlisted commit', async () => {
  const { page, dialog, field } = await open({
    'apps.offers': () => {
      throw new AppError('git.loginNeeded', 'The repository is private or does not exist.')
    },
  })
  expect(await dialog.findByRole('form', { name: 'Credentials for git.lab' })).toBeVisible()
  await userEvent.type(field, 'abc1234{Enter}')
  await waitFor(() => expect(page.inputsOf('apps.look')).toMatchObject([{ ref: 'abc1234' }]))
})
